using OrleansGeo.Reports;

namespace OrleansGeo.Schema.Tenants;

/// <summary>
/// Reads the rows of a tenant at one timestamp, page by page and depth first. It finds followers by the index on their parent's key, and
/// only in the region of their parent. Its state is a short stack of searches, so another node can continue it.
/// </summary>
internal sealed class TenantWalk(GatewayServices core, RowServices rows, Tenant tenant, HlcTimestamp at)
{
    private const int ParentsPerScan = 128;
    private const int PageRows = 1_000;
    private const int PageBytes = 4 << 20;
    private const int SpanRowsMin = 16;

    private readonly FixedReadTimestamp _pin = new(at, false, $"at;ts={at}", 0, core.Host.Clock.WallMillis);

    /// <summary>True if followers that were written at the timestamp itself are left out, with their own followers.</summary>
    public bool SkipsNewRows { get; init; }

    /// <summary>The searches that are left. The last one is next.</summary>
    public List<FollowerScan> Pending { get; } = [];

    /// <summary>Returns a timestamp at or above all acknowledged writes of a tenant. If it exists, only its region is asked.</summary>
    public static async Task<(HlcTimestamp At, GeoError? Error)> LatestAsync(
        GatewayServices core, RowServices rows, RequestState scope, Tenant tenant)
    {
        var root = tenant.Tables.Root;
        var found = await rows.Reads.ReadAsync(scope, new(root.Database, root.Spec.Name), tenant.Root.Key, ReadBound.Strong);
        if (found.Error is { Kind: not GeoErrorKind.NotFound } unread)
        {
            return (default, unread);
        }

        var region = RowLayout.Of(root).Regions is { } regions ? found.Value?.Row[regions.Name].AsString() : null;
        var partitions = tenant.Tables.All.SelectMany(static table => table.Partitions).Where(one => (region ?? one.Region) == one.Region);
        tenant.Tables.AddTo(scope);
        return await SpansByRange.LatestAsync(core, scope, partitions.Select(static one => TableKeys.Span(one.Id, TableKeys.PrimaryIndex)));
    }

    /// <summary>Reads the whole tenant. The callback gets each page, and may end the walk with an error.</summary>
    public async Task<GeoError?> ReadAllAsync(RequestState scope, Func<TableDescriptor, List<FoundValue>, GeoError?> take)
    {
        for (var page = await FirstAsync(scope); ; page = await NextAsync(scope))
        {
            var error = page.Error ?? take(page.Table, page.Rows);
            if (error is not null || Pending.Count == 0)
            {
                return error;
            }

            if (scope.IsOver)
            {
                return GatewayServices.Deadline("the rows of the tenant were not read in time");
            }

            // Replicas of this node answer at once. Without a pause, all pages would be one piece of work.
            await Task.Yield();
        }
    }

    /// <summary>Reads the first row. Followers without a foreign key are sought also if it is missing.</summary>
    public async Task<RowsOfTable> FirstAsync(RequestState scope)
    {
        var (table, near) = (tenant.Tables.Root, tenant.Root.In(core.Host.Self.Region));
        tenant.Tables.AddTo(scope);
        var (found, error) = await FindAsync(scope, [.. tenant.Root.Places.Where(place => place == near)]);
        if (found.Count == 0 && error is null)
        {
            (found, error) = await FindAsync(scope, [.. tenant.Root.Places.Where(place => place != near)]);
        }

        AddScans(table, found);
        foreach (var key in tenant.Tables.KeysTo(table).Where(key => found.Count == 0 && FollowingKeys.MayHaveOrphans(key.Child.Spec)))
        {
            Pending.AddRange(key.Child.Partitions.Select(partition => new FollowerScan(partition.Id, [tenant.Root.Key], null)));
        }

        return new(table, found, error);
    }

    /// <summary>Executes the next of the <see cref="Pending"/> searches.</summary>
    public async Task<RowsOfTable> NextAsync(RequestState scope)
    {
        var scan = Pending[^1];
        Pending.RemoveAt(Pending.Count - 1);
        tenant.Tables.AddTo(scope);
        if (tenant.Tables.Keys.Find(one => one.Child.HomeOf(scan.Partition) is not null) is not { } key
            || scan.Parents.IsEmpty || scan.Parents.Any(parent => parent.Length != key.Columns.Length))
        {
            return new(tenant.Tables.Root, [], new(GeoErrorKind.Conflict, "table-changed", "the tables of the tenant have changed"));
        }

        var (stored, error) = await ScanAsync(scope, key, scan);
        var parents = scan.Parents.Select(static parent => RowReferences.NameOf(parent.AsSpan())).ToHashSet();
        var found = stored.FindAll(row => at >= key.Child.FilledAt && !(SkipsNewRows && row.Version == at)
            && TenantTables.ParentKeyOf(key, row) is { } parent
            && parents.Contains(RowReferences.NameOf(parent.AsSpan())));
        AddScans(key.Child, found);
        return new(key.Child, found, error);
    }

    /// <summary>Adds the searches for the followers of some rows.</summary>
    public void AddScans(TableDescriptor table, List<FoundValue> parents)
    {
        foreach (var key in tenant.Tables.KeysTo(table).Reverse())
        {
            // Before the record was written, the existing rows may not have moved yet.
            var isWithParent = key.Spec.Valid && core.View.TableOf(key.Child.Id)?.Version <= at;
            var count = key.FindIndex(at).Prefix.Length == 0 ? int.MaxValue : ParentsPerScan;
            foreach (var partition in key.Child.Partitions)
            {
                var near = parents.Where(row => !isWithParent || table.HomeOf(row.Key) == partition.Region);
                Pending.AddRange(near.Select(static row => RowMapper.KeyOf(row.Key)).Chunk(count).Reverse()
                    .Select(some => new FollowerScan(partition.Id, [.. some], null)));
            }
        }
    }

    /// <summary>Returns those of some stored rows that exist.</summary>
    public async Task<(List<FoundValue> Rows, GeoError? Error)> FindAsync(RequestState scope, Key[] places)
    {
        if (places.Length == 0)
        {
            return ([], null);
        }

        var (found, failed) = await rows.Reads.ReadPinnedAsync(scope, [.. places.Distinct().Order()], _pin);
        return found is null
            ? ([], ErrorOf(failed))
            : ([.. places.Select(place => found[place]).Where(static row => row.Value is not null)], null);
    }

    private static GeoError ErrorOf(CallEnd end) => end.Error ?? CatalogReader.Unexpected(end.Outcome);

    // The result may have rows of other parents. A span that is not read to its end becomes a search of its own.
    private async Task<(List<FoundValue> Rows, GeoError? Error)> ScanAsync(RequestState scope, ForeignKey key, FollowerScan scan)
    {
        var (index, prefix) = key.FindIndex(at);
        var parentKey = RowLayout.Of(key.Parent.Table).KeyPositions;
        int[] values =
            [.. prefix.TakeWhile(column => !key.MayBePadded[column]).Select(column => Array.IndexOf(parentKey, key.ParentColumns[column]))];
        var groups = scan.Parents.GroupBy(parent => StartOf(Array.ConvertAll(values, position => parent[position]))).ToArray();
        var (rowsMax, bytesMax) = (Math.Max(SpanRowsMin, PageRows / groups.Length), PageBytes / groups.Length);
        var ends = await scope.InParallelAsync(groups, (fork, group) =>
        {
            var span = new KeySpan(scan.From is { } from && from > group.Key ? from : group.Key, group.Key.PrefixEnd);
            return rows.FixedReads.ScanAsync(fork, new(span, at, Descending: false, rowsMax, bytesMax));
        });
        var found = new List<FoundValue>();
        foreach (var (group, end) in groups.Zip(ends))
        {
            if (end.Outcome is not RangeOutcome.Scanned scanned)
            {
                return ([], ErrorOf(end));
            }

            found.AddRange(scanned.Rows);
            Pending.AddRange(scanned.Resume is { IsEmpty: false } rest ? [new(scan.Partition, [.. group], rest.Start)] : []);
        }

        if (index is null)
        {
            return (found, null);
        }

        return await FindAsync(scope, [.. found.Select(entry => index.RowOf(entry.Key, entry.Value))]);

        Key StartOf(Datum[] first) => index?.KeyWith(scan.Partition, first) ?? TableKeys.Row(scan.Partition, TableKeys.PrimaryIndex, first);
    }
}

/// <summary>Some stored rows of a table, or the reason why they were not read.</summary>
internal readonly record struct RowsOfTable(TableDescriptor Table, List<FoundValue> Rows, GeoError? Error);
