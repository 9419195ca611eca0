using OrleansGeo.Protocol;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// The cluster has the version of the previous release, as during an upgrade, and gets the newest one under load. Until then the nodes
/// send the older messages, because the reports of their builds are lost.
/// </summary>
internal sealed class LateUpgrade : SwarmFeature
{
    private const string Upgrades = "upgrades under load";

    private bool _isUpgraded;

    public override double Chance => 0.6;

    public override IEnumerable<string> Events => [Upgrades];

    public override SimRunOptions Configure(SimRunOptions options)
    {
        // The kept seeds were found with this draw, and with fewer features in some runs.
        var hasFewFeatures = !options.Features.Any(ForbidsFewFeatures) && Prng.Chance(0.15);
        return options with
        {
            FirstVersion = ClusterVersions.Minimum,
            Features = hasFewFeatures ? [.. options.Features.Where(NeedsNoSql)] : options.Features,
        };
    }

    public override void BeforeStart() => AlsoLose((_, message) => message is VersionReport && !_isUpgraded);

    public override async Task RunAsync()
    {
        await DelayAsync(1, 15_000);
        if (Running.FirstOrDefault(static node => node.System.Version == ClusterVersions.Newest) is { } early)
        {
            Fail($"{early.Id} has the newest version before all nodes have reported it");
        }

        _isUpgraded = true;
        while (!Run.IsOver && Cluster.View.Version < ClusterVersions.Newest)
        {
            await DelayAsync(200, 200);
        }

        Run.World.Count(Upgrades, Run.IsOver ? 0 : 1);
    }

    // A node that is lost holds the version back until it counts as dead, which takes longer than a run.
    public override string? FirstUnsettled() =>
        Cluster.View.Version < ClusterVersions.Newest && !Run.Options.Features.Any(static one => one is LeavingNode or LostDisk)
            ? "the cluster does not have the newest version"
            : null;

    private static bool ForbidsFewFeatures(SwarmFeature feature) =>
        feature is DroppingDatabases or RestrictedValues or SuperRegions or RoomBookings or AdvisoryBookings;

    private static bool NeedsNoSql(SwarmFeature feature) =>
        feature is TransactionClients or GlobalTables or TablesByRow or Witnesses or ChangeFeed or ShortRetention or RegionChanges
            or IndexChanges or ColumnChanges or RangeChanges or Merges or SplitsByLoad or CarriedRequests or OvertakenMessages
            or FailingReplicas or DeadNodes or JoiningNodes or LongOutages or HalvedLogs or LargeRows;
}
