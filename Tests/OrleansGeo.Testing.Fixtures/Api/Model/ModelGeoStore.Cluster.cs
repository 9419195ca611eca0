using OrleansGeo.Descriptions;
using OrleansGeo.Protocol;

namespace OrleansGeo.Tests.Api.Model;

public sealed partial class ModelGeoStore
{
    private static readonly ImmutableArray<NodeInfo> s_nodes =
    [
        new("n1", 1, "us-east1", "us-east1-a", true, false, 0, 0, 1, 1, "http://127.0.0.1:7101", "live"),
        new("n2", 2, "us-west1", "us-west1-a", true, true, 12.5, 66.2, 1, 0, "http://127.0.0.1:7102", "draining"),
        new("n3", 3, "europe-west1", "europe-west1-a", false, false, null, null, 1, 0, null, "dead"),
    ];

    private readonly SortedDictionary<long, RangeInfo> _ranges = [];

    /// <summary>Whether the node that is down, n3, has left the cluster.</summary>
    public bool HasLostNodeLeft { get; set; }

    public Task<GeoResult<ClusterInfo>> GetClusterAsync(RequestOptions options, CancellationToken cancellation) =>
        Do(options, () => Given(new ClusterInfo("c-1", "n1", "us-east1", "us-east1-a", 2, 3, s_regions, "0.1.0")));

    public Task<GeoResult<Listing<NodeInfo>>> ListNodesAsync(RequestOptions options, CancellationToken cancellation) =>
        Do(options, () => Given(new Listing<NodeInfo>(
            HasLostNodeLeft ? s_nodes.SetItem(2, s_nodes[2] with { Standing = "left" }) : s_nodes)));

    public Task<GeoResult<Listing<RangeInfo>>> ListRangesAsync(TableRef? table, RequestOptions options, CancellationToken cancellation) =>
        Do(options, () => table is { } one
            ? WithTable(one, found => Given(new Listing<RangeInfo>([.. _ranges.Values.Where(range => range.Table == NameOf(found.Info))])))
            : Given(new Listing<RangeInfo>([.. _ranges.Values])));

    public Task<GeoResult<Listing<LatencyInfo>>> ListLatenciesAsync(RequestOptions options, CancellationToken cancellation) =>
        Do(options, () => Given(new Listing<LatencyInfo>([new("n1", "us-east1", "n2", "us-west1", 66.2)])));

    public Task<GeoResult<Readiness>> GetReadinessAsync(RequestOptions options, CancellationToken cancellation) =>
        Do(options, () => Given(Ready));

    public Task<GeoResult<RangeInfo>> SplitRangeAsync(
        long range, ImmutableArray<Datum>? at, RequestOptions options, CancellationToken cancellation) =>
        Do(options, () =>
        {
            if (!_ranges.TryGetValue(range, out var left))
            {
                return Refused<RangeInfo>(NoRange(range));
            }

            var key = at is { } given ? string.Join('/', given) : left.Start + "~";
            if (key == left.Start)
            {
                return Refused<RangeInfo>(SchemaRules.Wrong("at", "outside-range", "The range begins there."));
            }

            var right = left with { Id = ++_lastId, Start = key };
            _ranges[right.Id] = right;
            return Given(_ranges[range] = left with { End = key, Generation = left.Generation + 1 });
        });

    public Task<GeoResult<ReplicaVerification>> VerifyReplicasAsync(
        TableRef? table, string? resume, RequestOptions options, CancellationToken cancellation) =>
        Do(options, () => Given(new ReplicaVerification(_ranges.Count, 0, [], null)));

    public Task<GeoResult<RangeInfo>> TransferLeaderAsync(
        long range, string node, RequestOptions options, CancellationToken cancellation) =>
        Do(options, () =>
        {
            if (!_ranges.TryGetValue(range, out var found))
            {
                return Refused<RangeInfo>(NoRange(range));
            }

            return s_nodes.Any(one => one.Name == node)
                ? Given(_ranges[range] = found with { Leaseholder = node, Term = found.Term + 1 })
                : Refused<RangeInfo>(new(GeoErrorKind.NotFound, "unknown-node", $"There is no node {node}.", "node"));
        });

    public Task<GeoResult<NodeInfo>> ChangeNodeAsync(
        string node, NodeLifecycleAction action, bool isWanted, RequestOptions options, CancellationToken cancellation) =>
        Do(options, () =>
        {
            if (s_nodes.FirstOrDefault(one => one.Name == node) is not { } found)
            {
                return Refused<NodeInfo>(new(GeoErrorKind.NotFound, "node-not-found", $"There is no node {node}.", "node"));
            }

            // The model has three nodes in three regions, so no node may leave.
            return action == NodeLifecycleAction.Leave && isWanted
                ? Refused<NodeInfo>(new(GeoErrorKind.Unprocessable, "node-needed", "The other nodes cannot take what it has.", "node"))
                : Given(found with { Draining = isWanted, Standing = isWanted ? "draining" : "live" });
        });

    public Task<GeoResult<NodeInfo>> ChangeRestartPermitAsync(
        string node, bool isWanted, RequestOptions options, CancellationToken cancellation) =>
        Do(options, () => s_nodes.FirstOrDefault(one => one.Name == node) is not { } found
            ? Refused<NodeInfo>(new(GeoErrorKind.NotFound, "node-not-found", $"There is no node {node}.", "node"))
            : isWanted && found.Live ? Refused<NodeInfo>(new(GeoErrorKind.Conflict, "restart-not-safe", "n3 does not answer.", "node"))
            : Given(found));

    private void AddFirstRange(TableDescriptor table)
    {
        var replicas = s_nodes.Select(node => new ReplicaInfo(node.Name, node.Region, node.Zone, "voter", node.Live)).ToImmutableArray();
        var id = ++_lastId;
        _ranges[id] = new(
            id, NameOf(table), "", "max", 1, "n1", 3, replicas, "zone", true, null, 4096, _now.AddMillis(-ClosedLagMs), ClosedLagMs, null)
        {
            Owner = new(RangeOwnerKind.Table, table.Database, table.Spec.Name),
        };
    }

    private void RemoveRanges(TableDescriptor table)
    {
        foreach (var id in _ranges.Where(pair => pair.Value.Table == NameOf(table)).Select(pair => pair.Key).ToArray())
        {
            _ranges.Remove(id);
        }
    }

    private static string NameOf(TableDescriptor table) => $"{table.Database}.{table.Spec.Name}";

    private static GeoError NoRange(long id) => new(GeoErrorKind.NotFound, "unknown-range", $"There is no range {id}.", "id");
}
