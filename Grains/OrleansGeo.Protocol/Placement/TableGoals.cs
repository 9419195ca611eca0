using OrleansGeo.Placement;

namespace OrleansGeo.Protocol;

/// <summary>
/// Decides the survival goal of a table that names none. It is that of the database. But every region reads a global table, and its writes
/// wait for all regions anyway, so it gets the region goal where the cluster can meet that. Pure.
/// </summary>
internal static class TableGoals
{
    /// <summary>The number of regions that the region goal needs without a witness.</summary>
    public const int RegionsForRegionGoal = 3;

    /// <summary>Returns the goal of a table. A global one keeps the region goal while its database has enough regions.</summary>
    public static SurvivalGoal Of(DatabaseSpec database, TableDescriptor table) => table.Spec.Survive
        ?? (table.EffectiveGoal == SurvivalGoal.Region && MayRise(database, table) ? SurvivalGoal.Region : database.Survive);

    /// <summary>Gives a new or moved table the region goal if it is global, and if the nodes of a view are enough for that.</summary>
    /// <remarks>Without a status, all nodes count, because the ranges of a new table are also placed while some are down.</remarks>
    public static TableDescriptor Raise(
        SystemView view, DatabaseSpec database, TableDescriptor table, Func<NodeId, NodeStatus>? statusOf = null)
    {
        if (!MayRise(database, table) || view.Version < ClusterVersion.Fourth)
        {
            return table;
        }

        var raised = table with { EffectiveGoal = SurvivalGoal.Region };
        var nodes = PlacementNodes.Of(view, statusOf ?? (static _ => NodeStatus.Live));
        var placed = ReplicaPlacement.Place(new(nodes, RegionRtts.Unknown, TableNeeds.Of(database, raised, table.HomeRegion)));
        return placed is PlacementResult.Refused || ReplicaPlacement.IsSmall(nodes) ? table : raised;
    }

    private static bool MayRise(DatabaseSpec database, TableDescriptor table) =>
        table.Spec is { Locality: TableLocality.Global { Except: [] }, Survive: null }
        && database.Regions.Length >= RegionsForRegionGoal;
}
