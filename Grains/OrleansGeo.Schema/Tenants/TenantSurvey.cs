using System.Globalization;
using OrleansGeo.Reports;

namespace OrleansGeo.Schema.Tenants;

/// <summary>Makes the <see cref="TenantReport"/> of one tenant.</summary>
internal sealed class TenantSurvey(GatewayServices core, RowServices rows, RequestState scope, Tenant tenant)
{
    private const string Rows = "rows";
    private const string OldVersions = "old-versions";
    private const string Log = "log";

    private static readonly TimeSpan s_regionTimeout = TimeSpan.FromSeconds(5);

    private readonly Dictionary<long, TenantTable> _tables =
        tenant.Tables.All.ToDictionary(static table => table.Id, static table => new TenantTable(table.Spec.Name, 0, 0));

    private readonly HashSet<string> _regions = new(StringComparer.Ordinal);
    private readonly List<string> _unchecked = [];
    private string? _home;

    public static string TimeOf(HlcTimestamp at) =>
        DateTimeOffset.FromUnixTimeMilliseconds(at.WallMillis).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    public async Task<GeoResult<TenantReport>> RunAsync(BackupListing listBackups)
    {
        var (at, error) = await TenantWalk.LatestAsync(core, rows, scope, tenant);
        error ??= await new TenantWalk(core, rows, tenant, at).ReadAllAsync(scope, Count)
            ?? await core.RequireVersionAsync(scope, ClusterVersion.Fourth, "the report of a tenant", null);
        var former = new HashSet<string>(StringComparer.Ordinal);
        error ??= await FindFormerRegionsAsync(at, former);

        var root = tenant.Tables.Root;
        error ??= _regions.Count + former.Count + _unchecked.Count > 0 ? null
            : new(GeoErrorKind.NotFound, "tenant-not-found", $"{root.Spec.Name} has no row, follower or old version with this key", "key");
        if (error is not null)
        {
            return scope.Fail<TenantReport>(error);
        }

        var (backups, missing) = await listBackups(scope, root.Database);
        return scope.Ok(
            new TenantReport(
                core.View.ClusterId, root.Database, root.Spec.Name, [.. tenant.Root.Key.Select(DatumText.Format)], _home, at.ToString(),
                TimeOf(at), [.. tenant.Tables.All.Select(table => _tables[table.Id])], ListNodes(former), backups,
                [.. _unchecked, .. missing]),
            "strong", at);
    }

    private GeoError? Count(TableDescriptor table, List<FoundValue> page)
    {
        var sum = _tables[table.Id];
        _tables[table.Id] =
            sum with { Rows = sum.Rows + page.Count, Bytes = sum.Bytes + page.Sum(static row => (long)row.Key.Length + row.Value!.Length) };
        _regions.UnionWith(page.Select(row => table.HomeOf(row.Key)!));
        _home ??= table.Id == tenant.Tables.Root.Id && page is [var root] ? table.HomeOf(root.Key) : null;
        return null;
    }

    // A tenant that has moved or was deleted has left versions of its row, and so of its followers.
    private async Task<GeoError?> FindFormerRegionsAsync(HlcTimestamp at, HashSet<string> regions)
    {
        foreach (var place in tenant.Root.Places)
        {
            var part = scope.Fork(s_regionTimeout);
            var error = await part.FinishAsync(AddIfStoredAsync(part, place, at, regions));
            scope.Join([part]);
            if (error?.Kind is GeoErrorKind.QuorumUnavailable or GeoErrorKind.RegionUnavailable or GeoErrorKind.DeadlineExceeded)
            {
                _unchecked.Add($"the region {tenant.Tables.Root.HomeOf(place)} did not answer, so its nodes may have old versions");
            }
            else if (error is not null)
            {
                return error;
            }
        }

        return null;
    }

    private async Task<GeoError?> AddIfStoredAsync(RequestState part, Key place, HlcTimestamp at, HashSet<string> regions)
    {
        for (var round = 0; !part.IsOver; round++)
        {
            var end = await core.AskAsync(part, place, new RangeOperation.ReadHistory(KeySpan.Of(place), null, at, HistoryKind.All));
            if (end.Outcome is RangeOutcome.History history)
            {
                regions.UnionWith(history.Versions.IsEmpty ? [] : [tenant.Tables.Root.HomeOf(place)!]);
            }

            if (end.Outcome is not RangeOutcome.TooFresh)
            {
                return end.Outcome is RangeOutcome.History ? null : end.Error ?? CatalogReader.Unexpected(end.Outcome);
            }

            await core.BackOffAsync(part, round);
        }

        return GatewayServices.Deadline("the old versions of the tenant were not read in time");
    }

    // Index entries can be in any range of a partition, so all its ranges count.
    private ImmutableArray<TenantNode> ListNodes(HashSet<string> former)
    {
        var partitions = tenant.Tables.All.SelectMany(static table => table.Partitions)
            .Where(one => _regions.Contains(one.Region) || former.Contains(one.Region))
            .ToDictionary(static one => one.Id, one => _regions.Contains(one.Region) ? Rows : OldVersions);
        var holders = core.View.RangesByStart.Values.Where(range => partitions.ContainsKey(range.PartitionId))
            .SelectMany(range => range.Configuration.Members()
                .Select(node => (Node: node, Has: range.Configuration.IsWitness(node) ? Log : partitions[range.PartitionId])))
            .ToLookup(static one => one.Node, static one => one.Has);
        return
        [
            .. core.View.Nodes.Values.Where(node => holders.Contains(node.Id)).Select(node =>
                new TenantNode(node.Name, node.Region, node.Zone, ((string[])[Rows, OldVersions, Log]).First(holders[node.Id].Contains))),
        ];
    }
}
