using OrleansGeo.Placement;

namespace OrleansGeo.Schema.Cluster;

/// <summary>
/// Drains and decommissions nodes for operators. Each change is a record in the system range, which every node sees. The node itself then
/// begins to drain. The leaders of ranges move replicas away from a node that is being decommissioned. The leaseholder of the system range
/// removes the node once it holds nothing and is dead.
/// </summary>
internal sealed class NodeLifecycleChanges(GatewayServices core, CatalogReader catalog, ClusterQueries cluster)
{
    private const int RoundsMax = 16;
    private readonly CatalogCommit _commit = new(core);

    /// <summary>Ends a decision that has nothing to write.</summary>
    public static GeoError Unchanged { get; } = new(GeoErrorKind.AlreadyExists, "wish-known", "the node is in this state already");

    public static GeoError NotFound(string name, NodeRecord? newest = null) => new(
        GeoErrorKind.NotFound,
        "node-not-found",
        newest is null ? $"there is no node {name}" : $"there is no node {name}; its silo runs {newest.Name}",
        "node");

    public async Task<GeoResult<NodeInfo>> ChangeAsync(RequestState scope, string name, NodeLifecycleAction action, bool isWanted)
    {
        if (Find(name) is null && await core.RefreshSystemAsync(scope) is { } late)
        {
            return scope.Fail<NodeInfo>(late);
        }

        if (Find(name) is not { } node)
        {
            return scope.Fail<NodeInfo>(NotFound(name, core.View.NewestNodeOf(name)));
        }

        if (isWanted && Refusal(node, action) is { } refused)
        {
            return scope.Fail<NodeInfo>(refused);
        }

        var (anchor, before) = (SystemKeys.NodeLifecycle(node.Id), Describe(node)!);
        var wanted = new NodeLifecycleRecord(action, core.Host.IncarnationOf(node.Id) ?? default);
        var isUnchanged = false;
        var end = await _commit.RunAsync(
            scope, new(string.Empty, anchor, null, RequestIds.Hash($"{action} {isWanted} {node.Id}")), async () =>
        {
            var (found, error) = await catalog.ReadAsync(scope, anchor);
            if (found is null)
            {
                return (null, error);
            }

            NodeLifecycleRecord? known = found.Values[0].Value is { } bytes ? SystemRecords.DecodeNodeLifecycle(bytes) : null;
            isUnchanged = isWanted ? known == wanted : known?.Action != action;
            return isUnchanged ? (null, Unchanged) : (Plan(anchor, wanted, isWanted, found), null);
        });
        if (end.Error is { } failed && !isUnchanged)
        {
            return scope.Fail<NodeInfo>(failed);
        }

        // The node itself reports that it started or stopped draining. A node whose process is stopping continues to drain.
        var drains = action == NodeLifecycleAction.Drain;
        for (var round = 0; drains && core.Host.IsDraining(node.Id) != isWanted && round < RoundsMax && !scope.IsOver; round++)
        {
            await core.BackOffAsync(scope, round);
        }

        // A node that was dead and had no replicas is removed at once, so there may be no description of it any more.
        return scope.Ok(Describe(node) ?? before with { Replicas = 0, Leaseholders = 0, Standing = "left" });
    }

    private NodeInfo? Describe(NodeRecord node) => cluster.Nodes().Items.FirstOrDefault(known => known.Id == node.Id.Value);

    private static CatalogPlan Plan(Key anchor, NodeLifecycleRecord wanted, bool isWanted, RangeOutcome.Found found)
    {
        var condition = found.Values[0].Value is null ? Precondition.Absent : Precondition.VersionIs(found.Values[0].Version);
        return new([isWanted
            ? new(WriteKind.Put, anchor, SystemRecords.Encode(wanted), condition)
            : new(WriteKind.Delete, anchor, ReadOnlyMemory<byte>.Empty, condition)]);
    }

    // The name of a silo does not stand for its newest node here: a repeated request for a lost node would take out its successor.
    private NodeRecord? Find(string name) =>
        core.View.Nodes.Values.FirstOrDefault(node => string.Equals(node.Name, name, StringComparison.Ordinal));

    private GeoError? Refusal(NodeRecord node, NodeLifecycleAction action)
    {
        if (action == NodeLifecycleAction.Leave)
        {
            // Nothing would be gained by keeping a node that is down.
            return core.Host.IsLive(node.Id) && MissingWithout(node.Id) is { } missing
                ? new(GeoErrorKind.Unprocessable, "node-needed", $"the other nodes cannot replace {node.Name}: {missing}", "node")
                : null;
        }

        return core.View.IsLeaving(node.Id)
                ? new(GeoErrorKind.Unprocessable, "node-leaves", $"node {node.Name} is being decommissioned and leads no ranges", "node")
            : !core.Host.IsLive(node.Id)
                ? new(GeoErrorKind.Unprocessable, "node-not-live", $"node {node.Name} is down and leads no ranges", "node")
            : null;
    }

    // Compare with the present state: a shortage that exists already is no reason to keep the node.
    private string? MissingWithout(NodeId leaving)
    {
        var nodes = PlacementNodes.Of(core.View, core.Host.StatusOf);
        var with = new PlacementCheck(core.View, nodes);
        var without = new PlacementCheck(
            core.View, [.. nodes.Select(node => node.Id == leaving ? node with { Status = NodeStatus.Leaving } : node)]);
        foreach (var (_, range) in core.View.RangesByStart)
        {
            if (range.Configuration.IsMember(leaving) && without.MissingFor(range) is { } missing && missing != with.MissingFor(range))
            {
                return missing;
            }
        }

        return null;
    }
}
