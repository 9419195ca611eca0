namespace OrleansGeo.Localities;

/// <summary>Reads the grants and markers for the <see cref="KeyBlockUse"/> of a transaction. It needs their newest versions.</summary>
internal sealed class KeyBlockReads(GatewayServices core, OpenReads reads, RequestState scope, TransactionState transaction)
{
    /// <summary>Test builds only: the commit does not check that the grants on which it relies still hold.</summary>
    public const string BugTrustsGrant = "key-blocks.trusts-grant";

    /// <summary>Test builds only: a grant also counts after a change of its table, such as a new region.</summary>
    public const string BugIgnoresVersion = "key-blocks.ignores-version";

    private string Near => core.Host.Self.Region;

    /// <summary>Limits the inserts among the writes of one table to this region, if it has the grants of their keys.</summary>
    /// <param name="writes">The writes.</param>
    /// <param name="lockRows">Locks the places in this region, or null. A transaction for which that waits may end a grant.</param>
    public async Task<(StepWrite[] Writes, GeoError? Error)> NarrowAsync(
        StepWrite[] writes, Func<StepWrite[], ValueTask<GeoError?>>? lockRows)
    {
        int[] inserts = [.. Enumerable.Range(0, writes.Length).Where(i => IsNewHere(writes[i]))];
        if (inserts.Length == 0 || writes[0].Row.Table.PartitionIn(Near)?.Id is not { } partition)
        {
            return (writes, null);
        }

        var onlyHere = Array.ConvertAll(inserts, i => writes[i] with { Row = writes[i].Row.OnlyIn(Near) });
        if (lockRows is not null && await lockRows(onlyHere) is { } unlocked)
        {
            return (writes, unlocked);
        }

        Key[] keys = [.. onlyHere.Select(write => KeyBlock.Of(write.Row).GrantIn(partition)).Distinct().Order()];
        var (grants, error) = await reads.ReadStoredAsync(scope, transaction, keys, isNewest: true);
        if (grants is null)
        {
            return (writes, error);
        }

        StepWrite[] result = [.. writes];
        foreach (var (position, narrowed) in inserts.Zip(onlyHere).Where(one => Holds(grants, one.Second.Row, partition)))
        {
            transaction.KeyBlocks.Granted.Add((writes[position].Row, partition));
            result[position] = narrowed;
        }

        return (result, null);
    }

    /// <summary>Call it before the commit. Returns null, or the error that prevents it.</summary>
    public async Task<GeoError?> SettleAsync()
    {
        if (await ConfirmGrantsAsync() is { } taken)
        {
            return taken;
        }

        var needed = transaction.KeyBlocks.NeededMarkers(transaction, Near).Select(static one => (one.Key, one.Table, one.Row));
        var (markers, error) = await ReadAsync(needed);
        if (markers is not null)
        {
            transaction.KeyBlocks.Revoke(transaction, Near, markers);
        }

        return error;
    }

    /// <summary>Does the first half of that. Where a grant has ended, it asks the other regions after all.</summary>
    public async Task<GeoError?> ConfirmGrantsAsync()
    {
        var rows = transaction.KeyBlocks.Granted.FindAll(
            one => one.Row.Places.Any(transaction.Writes.ContainsKey) && !PlantedBug.Is(BugTrustsGrant));
        var (grants, error) = await ReadAsync(
            rows.Select(static one => (KeyBlock.Of(one.Row).GrantIn(one.Partition), one.Row.Table, one.Row.Key)));
        if (grants is null)
        {
            return error;
        }

        (var others, error) = await ReadAsync(
            from one in rows
            where !Holds(grants, one.Row, one.Partition)
            from place in one.Row.Places
            where TableKeys.TableOf(place.Span) != one.Partition
            select (place, one.Row.Table, one.Row.Key));
        if (others is null)
        {
            return error;
        }

        if (others.Values.Where(static found => found.Value is not null).MinBy(static found => found.Key) is { } row)
        {
            return OpenTransactionErrors.RowChanged(core.View, transaction, row.Key);
        }

        transaction.KeyBlocks.Granted.Clear();
        return null;
    }

    private static bool Holds(Dictionary<Key, FoundValue> grants, RowLocations row, long partition) =>
        KeyBlock.Decode(grants[KeyBlock.Of(row).GrantIn(partition)]) is { } version
        && (version == row.Table.SchemaVersion || PlantedBug.Is(BugIgnoresVersion));

    // The transaction itself may have the key in another region.
    private bool IsNewHere(StepWrite write) => write.InsertsUnwrittenKey(transaction.Writes) && write.Regional!.Home?.Region == Near;

    private ValueTask<(Dictionary<Key, FoundValue>? Found, GeoError? Error)> ReadAsync(
        IEnumerable<(Key Place, TableDescriptor Table, ImmutableArray<Datum> Row)> keys) => reads.ReadAsync(
            scope, transaction,
            keys.DistinctBy(static one => one.Place).ToDictionary(static one => one.Place, static one => (one.Table.Spec.Name, one.Row)),
            isNewest: true);
}
