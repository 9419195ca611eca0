using OrleansGeo.Hosting;
using OrleansGeo.Protocol;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Regions and zones are lost one after the other, each for longer than the time until its nodes count as dead. A zone often has a spare
/// node, to which a voter could move. <see cref="GoalWatch"/> checks that the cluster lowers no goal meanwhile.
/// </summary>
internal sealed class LongOutages : SwarmFeature
{
    private const string OfRegions = "long outages of regions";
    private const string OfZones = "long outages of zones";
    private const int JoinerNumber = 8;

    // A node notices that others are dead, and then moves its ranges.
    private const long RepairMsMin = 2_000;

    public override double Chance => 0.15;

    public override IEnumerable<string> Events => [OfRegions, OfZones, GoalWatch.CommitsWithDeadVoter];

    public override SimRunOptions Configure(SimRunOptions options) =>
        options with { TimeUntilDeadMicros = options.TimeUntilDeadMicros ?? Prng.Between(3_000_000, 4_000_000), IsBadlyTimed = true };

    public override async Task SetUpAsync()
    {
        if (!Run.Options.ThreeRegions || Prng.Chance(0.3))
        {
            var place = Pick(Cluster.Network.Topology.Nodes);
            await new NodeJoiner(Run, JoinerNumber).JoinAsync(place.Region, place.Zone);
        }
    }

    public override Task RunAsync() => RepeatAsync(2_000, async () =>
    {
        var place = Pick(Cluster.Network.Topology.Nodes);
        var isOfRegion = Run.Options.ThreeRegions && Prng.Chance(0.7);
        NodeId[] lost =
        [
            .. Cluster.Cluster.Nodes.Values.Select(static node => node.Record)
                .Where(node => node.Region == place.Region && (isOfRegion || node.Zone == place.Zone)).Select(static node => node.Id),
        ];
        var end = Begin(lost);
        var deadMs = Run.Options.TimeUntilDeadMicros!.Value / 1_000;
        await DelayAsync(deadMs + RepairMsMin, deadMs + (2 * RepairMsMin));
        Run.World.Count(isOfRegion ? OfRegions : OfZones, Running.Any(node => lost.All(node.Rebalancer.NodeStatuses.IsDead)) ? 1 : 0);
        end();
        Run.Note($"the outage of {string.Join(',', lost)} ends");
    });

    // Returns the action that ends the outage.
    private Action Begin(NodeId[] lost)
    {
        if (Prng.Chance(0.5))
        {
            Run.Note($"{string.Join(',', lost)} are cut off for long");
            var cut = Cluster.Network.Partition(WanSide.Nodes(lost), CutDirection.Both);
            return () => Cluster.Network.Heal(cut);
        }

        Run.Note($"{string.Join(',', lost)} are down for long");
        Array.ForEach(lost, Cluster.Crash);
        return () => Array.ForEach(lost, Cluster.Restart);
    }
}
