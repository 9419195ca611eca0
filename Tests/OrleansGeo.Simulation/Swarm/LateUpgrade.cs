using OrleansGeo.Protocol;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// The cluster has the previous version, as during an upgrade, and gets the newest one under load. Until then the nodes send the older
/// messages, because the reports of their builds are lost.
/// </summary>
internal sealed class LateUpgrade : SwarmFeature
{
    private bool _isUpgraded;

    public override double Chance => 0.6;

    // These features check promises that only the newest version keeps.
    public override SimRunOptions? Configure(SimRunOptions options) =>
        options.Features.Any(static one => one
            is DroppingDatabases or RestrictedValues or SuperRegions or RoomBookings or AdvisoryBookings)
            ? null
            : options with { FirstVersion = ClusterVersions.Newest - 1 };

    public override void BeforeStart() => AlsoLose((_, message) => message is VersionReport && !_isUpgraded);

    public override async Task RunAsync()
    {
        await DelayAsync(1, 15_000);
        if (Running.FirstOrDefault(static node => node.System.Version == ClusterVersions.Newest) is { } early)
        {
            Fail($"{early.Id} has the newest version before all nodes have reported it");
        }

        _isUpgraded = true;
    }
}
