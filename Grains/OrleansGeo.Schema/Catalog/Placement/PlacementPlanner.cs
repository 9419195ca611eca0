using OrleansGeo.Placement;

namespace OrleansGeo.Schema;

/// <summary>Collects the input of placement: the nodes, their load, and their distances from the home region.</summary>
internal sealed class PlacementPlanner(GatewayServices core)
{
    // More replicas than any node has. Placement chooses the nodes with the fewest replicas first.
    private const int LoadOfDownNode = 1 << 30;

    /// <summary>
    /// Places the ranges of a new database or table. Live nodes come first. Where they are too few, nodes that are down get replicas too
    /// and create them when they return, so a new table is placed like the tables that exist. Refused only when the cluster has too few
    /// nodes even with all of them up.
    /// </summary>
    public async Task<(PlacementResult.Placed? Placed, GeoError? Error)> PlaceNewAsync(RequestState scope, RangeNeeds needs, string field)
    {
        var rtts = await core.Distances.WithAsync(scope, needs.HomeRegion);
        return Answer(ReplicaPlacement.PlaceNew(new(Nodes(optimistic: false), rtts, needs), NodesWithDownNodes()), needs, field);
    }

    /// <summary>Returns where the partition of a table that has its home in a region would be placed.</summary>
    public Task<(PlacementResult.Placed? Placed, GeoError? Error)> PlaceAsync(
        RequestState scope, DatabaseSpec database, TableDescriptor table, string home, string field) =>
        PlaceAsync(scope, TableNeeds.Of(database, table, home), field);

    /// <summary>
    /// Returns where ranges with such needs would be placed. A goal may fail only because nodes have just stopped answering. Then this
    /// waits until they return or count as lost, because a pause or a restart is no reason to refuse.
    /// </summary>
    public async Task<(PlacementResult.Placed? Placed, GeoError? Error)> PlaceAsync(RequestState scope, RangeNeeds needs, string field)
    {
        var rtts = await core.Distances.WithAsync(scope, needs.HomeRegion);
        PlacementResult Place(bool optimistic) => ReplicaPlacement.Place(new(Nodes(optimistic), rtts, needs));
        var result = Place(optimistic: false);
        for (var round = 0;
            result is PlacementResult.Refused && Place(optimistic: true) is PlacementResult.Placed && !scope.IsOver;
            round++)
        {
            await core.BackOffAsync(scope, round);
            result = Place(optimistic: false);
        }

        return Answer(result, needs, field);
    }

    private static (PlacementResult.Placed? Placed, GeoError? Error) Answer(PlacementResult result, RangeNeeds needs, string field) =>
        result switch
        {
            PlacementResult.Placed placed => (placed, null),
            PlacementResult.Refused refused => (null, new(
                GeoErrorKind.Unprocessable, refused.Code,
                    $"the goal to survive a {needs.Goal.ToString().ToLowerInvariant()} cannot be met: {refused.Missing}", field)),
            _ => throw new InvariantViolationException("unknown result of placement"),
        };

    // A node that was decommissioned does not return.
    private ImmutableArray<PlacementNode> NodesWithDownNodes() =>
    [
        .. Nodes(optimistic: false).Select(node =>
            node.Status is NodeStatus.Silent or NodeStatus.Dead
                && !core.View.IsLeaving(node.Id)
                ? node with { Status = NodeStatus.Live, Replicas = LoadOfDownNode + node.Replicas }
                : node),
    ];

    // A draining node gets replicas of a new table like a live one, because it will restart. With `optimistic`, a silent node counts as
    // live until it was silent for so long that it counts as lost.
    private ImmutableArray<PlacementNode> Nodes(bool optimistic) => PlacementNodes.Of(
        core.View,
        node => core.Host.StatusOf(node) is var status && (status == NodeStatus.Draining
            || (optimistic && status == NodeStatus.Silent && !core.Availability.IsLongLost(node))) ? NodeStatus.Live : status);
}
