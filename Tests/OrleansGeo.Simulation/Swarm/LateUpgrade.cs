using OrleansGeo.Protocol;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// The cluster has an earlier version, as during an upgrade, and gets the newest one under load. Until then the nodes send the older
/// messages, because the reports of their builds are lost. Every version is drawn from which a rolling upgrade is supported.
/// </summary>
internal sealed class LateUpgrade : SwarmFeature
{
    private bool _isUpgraded;

    public override double Chance => 0.6;

    public override IEnumerable<string> Events =>
        Enum.GetValues<ClusterVersion>().Where(static version => version < ClusterVersions.Newest).Select(UpgradesFrom);

    public override SimRunOptions Configure(SimRunOptions options)
    {
        if (options.Features.Any(NeedsThirdVersion))
        {
            return options with { FirstVersion = ClusterVersion.Third };
        }

        // The first version has no SQL. Nearly every seed draws some, so those features must give way.
        return Prng.Chance(0.15)
            ? options with { FirstVersion = ClusterVersion.Initial, Features = [.. options.Features.Where(WorksInFirstVersion)] }
            : options with { FirstVersion = ClusterVersion.TaggedFields };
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

        Run.World.Count(UpgradesFrom(Run.Options.FirstVersion), Run.IsOver ? 0 : 1);
    }

    // A node that is lost holds the version back until it counts as dead, which takes longer than a run.
    public override string? FirstUnsettled() =>
        Cluster.View.Version < ClusterVersions.Newest && !Run.Options.Features.Any(static one => one is LeavingNode or LostDisk)
            ? "the cluster does not have the newest version"
            : null;

    private static string UpgradesFrom(ClusterVersion version) => $"upgrades under load from version {(int)version}";

    // These features check promises that earlier versions do not keep.
    private static bool NeedsThirdVersion(SwarmFeature feature) =>
        feature is DroppingDatabases or RestrictedValues or SuperRegions or RoomBookings or AdvisoryBookings;

    private static bool WorksInFirstVersion(SwarmFeature feature) =>
        feature is TransactionClients or GlobalTables or TablesByRow or Witnesses or ChangeFeed or ShortRetention or RegionChanges
            or IndexChanges or ColumnChanges or RangeChanges or Merges or SplitsByLoad or CarriedRequests or OvertakenMessages
            or FailingReplicas or DeadNodes or JoiningNodes or LongOutages or HalvedLogs or LargeRows;
}
