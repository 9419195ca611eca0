namespace OrleansGeo.Localities;

/// <summary>The node in another region that should execute a whole request, and the range by which it was chosen.</summary>
internal readonly record struct RequestHome(NodeId Node, string Region, RangeId Range);

/// <summary>
/// Decides which requests are forwarded, and where. Forwarding is faster if a request may call ranges several times in a row, and their
/// leases are in one other region. One range of each table stands for the others, whose leases prefer the same region. A request for a
/// regional-by-row table depends on the region of the called node. Only SQL sends that region, so only its requests are forwarded.
/// </summary>
internal sealed class RequestHomes(GatewayServices core)
{
    /// <summary>An upsert with generated defaults stays here. Another node could not tell them from its given values.</summary>
    public RequestHome? OfWrite(TableDescriptor table, RowWrite write) =>
        RowLayout.Of(table).IsReadBefore(write) && write is not { Kind: WriteKind.Upsert, Sent: not null } ? Of(table, write.Key) : null;

    public RequestHome? OfRead(TableDescriptor table, ImmutableArray<ImmutableArray<Datum>> keys, ReadBound bound) =>
        bound is ReadBound.StrongRead && keys.Length is > 1 and <= GeoLimits.PageRowsMax && Of(table, keys[0]) is { } home
        && keys.Any(key => RangeOf(table, key)?.Id != home.Range) ? home : null;

    // Later pages are read at the timestamp of the first, which a replica in this region can serve.
    public RequestHome? OfScan(TableDescriptor table, ScanRequest scan, ReadBound bound) =>
        bound is ReadBound.StrongRead && scan.PageToken is null ? Of(table, scan.Prefix) : null;

    /// <summary>Global tables are read in every region, so reading them does not keep a transaction here.</summary>
    public RequestHome? OfTransaction(TransactionRequest request, IReadOnlyDictionary<string, TableDescriptor> tables)
    {
        if (request.Reads.IsEmpty && request.Conditions.IsEmpty && !PlannedRequest.IsFor(request, tables))
        {
            return null;
        }

        var read = request.Conditions.Select(static one => (one.Table, one.Key))
            .Concat(request.Reads.Select(static one => (one.Table, one.Key)))
            .Where(row => tables[row.Table].Spec.Locality is not TableLocality.Global);
        RequestHome? first = null;
        foreach (var (table, key) in request.Writes.Select(static one => (one.Table, one.Write.Key)).Concat(read)
            .DistinctBy(static row => row.Table))
        {
            if (Of(tables[table], key) is not { } home || (first ??= home).Region != home.Region)
            {
                return null;
            }
        }

        return first;
    }

    /// <summary>The same for a strong read of whole tables.</summary>
    public RequestHome? OfTables(ImmutableArray<TableDescriptor> tables)
    {
        RequestHome? first = null;
        foreach (var table in tables)
        {
            if (table.Spec.Locality is not TableLocality.Global
                && (Of(table, []) is not { } home || (first ??= home).Region != home.Region))
            {
                return null;
            }
        }

        return first;
    }

    /// <summary>Returns the home of stored keys of any tables, if all their ranges have the same.</summary>
    public RequestHome? OfKeys(IEnumerable<Key> stored)
    {
        RequestHome? first = null;
        foreach (var range in stored.Select(key => core.Router.Find(core.View, key)).Distinct())
        {
            if (Of(range) is not { } home || (first ??= home).Region != home.Region)
            {
                return null;
            }
        }

        return first;
    }

    private RequestHome? Of(TableDescriptor table, ImmutableArray<Datum> key) =>
        table.Spec.Locality is TableLocality.Regional ? Of(RangeOf(table, key)) : null;

    private RequestHome? Of(RangeDescriptor? range)
    {
        if (range is null)
        {
            return null;
        }

        var node = core.LeaseholderHint(range.Id) is { IsSome: true } known ? known : LeaseholderGuess.Of(core, range);
        return core.RegionOf(node) is { } region && region != core.Host.Self.Region && core.Host.IsLive(node)
            && !core.Host.IsDraining(node) && core.Availability.KnownLoss(range) is null ? new(node, region, range.Id) : null;
    }

    // Without a whole key, as for a scan or a key that is yet to be generated, the first range stands for the table.
    private RangeDescriptor? RangeOf(TableDescriptor table, ImmutableArray<Datum> key) => core.Router.Find(
        core.View, !key.IsEmpty && RowMapper.TryKey(table, key, out var stored) is null ? stored : RowLayout.Of(table).FirstKey);
}
