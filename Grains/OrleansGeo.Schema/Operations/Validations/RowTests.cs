namespace OrleansGeo.Schema.Operations;

/// <summary>Reads the rows of a table at one timestamp, and tests them for a <see cref="NewConstraint"/>.</summary>
internal sealed class RowTests(GatewayServices core, FixedTimestampReads reads, RowReads rowReads)
{
    private const int RowsPerPage = 1_000;
    private const int BytesPerPage = 1024 * 1024;

    /// <summary>Returns the values that must be stored again, in the form of their present type.</summary>
    public static List<OutdatedValue> FindOutdated(RowLayout layout, NewConstraint constraint, IEnumerable<FoundValue> rows)
    {
        return [.. rows.Select(Find).OfType<OutdatedValue>()];

        OutdatedValue? Find(FoundValue row)
        {
            var key = RowMapper.KeyOf(row.Key);
            var columns = layout.Decode(key.AsSpan(), row.Key, row.Value);
            return constraint.OutdatedColumnOf(columns) is { } position
                ? new(key, row.Version, layout.Column(position).Name, columns[position])
                : null;
        }
    }

    /// <summary>Returns the first fault of some rows for a constraint that <see cref="NewConstraint.NeedsSql"/>.</summary>
    public static async ValueTask<RowFault?> FindFaultAsync(
        RowLayout layout, NewConstraint constraint, IReadOnlyList<FoundValue> rows, TreeEvaluation sql)
    {
        foreach (var row in rows)
        {
            var key = RowMapper.KeyOf(row.Key);
            if (await constraint.TestAsync(layout.Decode(key.AsSpan(), row.Key, row.Value), sql) is { } fault)
            {
                return Of(key, fault);
            }
        }

        return null;
    }

    /// <summary>
    /// Returns a timestamp above all writes to some tables; null if a range did not answer. The question waits for transactions that wrote
    /// their intents before a fence, and may commit at a later timestamp.
    /// </summary>
    public async Task<HlcTimestamp?> LatestAsync(RequestState scope, IEnumerable<TableDescriptor> tables)
    {
        var answers = new List<RangeOutcome?>();
        var error = await SpansByRange.AskAsync(
            core,
            scope,
            tables.SelectMany(static table => IndexSpans.Rows(table, null)),
            static span => new RangeOperation.LatestTimestamp(span),
            end => answers.Add(end.Outcome));
        return error is null && answers.TrueForAll(static answer => answer is RangeOutcome.Found)
            ? answers.Cast<RangeOutcome.Found>().Select(static found => found.ReadAt).Aggregate(core.Host.Clock, HlcTimestamp.Later)
            : null;
    }

    public FixedReadTimestamp Pin(HlcTimestamp at)
    {
        core.Host.TryObserve(at);
        return new(at, false, $"at;ts={at}", 0, core.Host.Clock.WallMillis);
    }

    /// <summary>Reads the first rows of a span.</summary>
    public Task<CallEnd> ReadPageAsync(RequestState scope, KeySpan span, NewConstraint constraint, FixedReadTimestamp pin)
    {
        var rowsMax = constraint.RewritesValues ? ValueRewrites.ValuesMax
            : constraint.Following is null ? RowsPerPage
            : FollowerGathering.RowsMax;
        return ReadPageAsync(scope, span, pin, rowsMax);
    }

    /// <summary>Does the same for rows that are only read.</summary>
    public Task<CallEnd> ReadPageAsync(RequestState scope, KeySpan span, FixedReadTimestamp pin, int rowsMax = RowsPerPage) =>
        reads.AskAsync(scope, span.Start, false, pin, new RangeOperation.Scan(span, pin.At, false, rowsMax, BytesPerPage));

    /// <summary>Returns the first fault of some rows, or the call that could not read their parents.</summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="layout">The table.</param>
    /// <param name="constraint">The constraint.</param>
    /// <param name="rows">The rows.</param>
    /// <param name="pin">The timestamp at which parents are read.</param>
    /// <param name="pending">Writes that count instead of the stored parents.</param>
    public async Task<(RowFault? Fault, CallEnd? Unread)> FindFaultAsync(
        RequestState scope, RowLayout layout, NewConstraint constraint, IReadOnlyList<FoundValue> rows, FixedReadTimestamp pin,
        WriteBuffer pending)
    {
        var parents = new List<(ImmutableArray<Key> Places, RowFault IfEmpty, ImmutableArray<Datum> Row)>();
        if (await core.Host.ScanBesideAsync(TestRows) is { } own)
        {
            return (own, null);
        }

        var (found, failed) = await ReadParentsAsync(scope, parents.SelectMany(static parent => parent.Places), pin, pending);
        if (found is null)
        {
            return (null, failed);
        }

        var orphans = parents.Where(parent => !parent.Places.Any(found.Contains));
        return (orphans.Select(static parent => Of(parent.Row, parent.IfEmpty)).FirstOrDefault(), null);

        RowFault? TestRows()
        {
            foreach (var row in rows)
            {
                var key = RowMapper.KeyOf(row.Key);
                var columns = layout.Decode(key.AsSpan(), row.Key, row.Value);
                if (constraint.Test(columns) is { } fault)
                {
                    return Of(key, fault);
                }

                parents.AddRange(constraint.ParentsOf(columns, pin.At).Select(parent => (parent.Places, parent.IfEmpty, key)));
            }

            return null;
        }
    }

    /// <summary>Does the same for FOLLOWS. It returns a move for each row whose parent is in another region.</summary>
    public async Task<(List<FollowerMove> Moves, CallEnd? Unread)> FindMisplacedAsync(
        RequestState scope, ForeignKey key, IReadOnlyList<FoundValue> rows, FixedReadTimestamp pin, WriteBuffer pending)
    {
        var elsewhere = await core.Host.ScanBesideAsync(() => rows.SelectMany(PlacesElsewhere).ToList());
        var (found, failed) = await ReadParentsAsync(scope, elsewhere.Select(static one => one.Place), pin, pending);
        return found is null ? ([], failed) : ([.. elsewhere.Where(one => found.Contains(one.Place)).Select(static one => one.Move)], null);

        IEnumerable<(Key Place, FollowerMove Move)> PlacesElsewhere(FoundValue row)
        {
            var (rowKey, home) = (RowMapper.KeyOf(row.Key), key.Child.HomeOf(row.Key));
            var values = key.ParentOf(RowLayout.Of(key.Child).Decode(rowKey.AsSpan(), row.Key, row.Value));
            return from place in values is null ? [] : key.Parent.PlacesOf(values)
                   let region = key.Parent.Table.HomeOf(place)
                   where region != home
                   select (place, new FollowerMove(rowKey, region, Cause: 0));
        }
    }

    // Returns the keys that have a value.
    private async Task<(HashSet<Key>? Found, CallEnd Failed)> ReadParentsAsync(
        RequestState scope, IEnumerable<Key> wanted, FixedReadTimestamp pin, WriteBuffer pending)
    {
        var byWrite = wanted.Distinct().ToLookup(pending.ContainsKey);
        Key[] places = [.. byWrite[false].Order()];
        (Dictionary<Key, FoundValue>? found, CallEnd failed) = ([], default);
        if (places.Length > 0)
        {
            (found, failed) = await rowReads.ReadPinnedAsync(scope, places, pin);
        }

        var written = byWrite[true].Where(place => pending.Find(place)!.Value is not null);
        return (found is null ? null : [.. places.Where(place => found[place].Value is not null), .. written], failed);
    }

    private static RowFault Of(ImmutableArray<Datum> key, RowFault fault) =>
        fault with { Description = $"the row {string.Join('/', key)} {fault.Description}" };
}
