using OrleansGeo.Consensus;
using OrleansGeo.Hosting;
using OrleansGeo.Placement;
using OrleansGeo.Protocol;

namespace OrleansGeo.Simulation.ManyRanges;

/// <summary>The size of a <see cref="ManyRangesRun"/>.</summary>
/// <param name="Regions">The number of regions.</param>
/// <param name="NodesPerRegion">The nodes in each region at the end. A fifth of them joins when all ranges exist.</param>
/// <param name="Ranges">The number of ranges.</param>
public sealed record ManyRangesSize(int Regions, int NodesPerRegion, int Ranges);

/// <summary>
/// Many ranges on many nodes. After nodes have joined, leaders must move replicas until no move is left. Then a region is lost, and within
/// five seconds every range must have a leader that serves. Finally the nodes of that region count as dead, and the leaders must replace
/// their replicas until no step is left.
/// <para>
/// <b>Real</b>: the planner and balancer of replicas, store liveness with heartbeats between all nodes, the consensus core of every
/// replica with its elections and leases, and the order of takeover. <b>Simplified</b>: replicas hold no data, and a disk only takes time.
/// Steps of placement take effect at once, before the consensus cores exist. There is no gateway, no directory, no transfer of leases for
/// balance and no loss of messages. Other scenarios run whole nodes, with few ranges.
/// </para>
/// </summary>
internal sealed class ManyRangesRun(SimWorld world, ManyRangesSize size) : ISimulation
{
    /// <summary>The name of the counter of steps that brought placement to rest.</summary>
    public const string Steps = "steps of placement";

    /// <summary>The name of the counter of ranges that lost their leader.</summary>
    public const string Lost = "ranges without a leader";

    /// <summary>The longest time in which all ranges of a lost region must serve again.</summary>
    public const long TakeoverMicrosMax = 5_000_000;

    private const int Zones = 5;
    private const int RoundsMax = 200;
    private const long CheckMicros = 50_000;

    // A database has its home region and the next two.
    private const int RegionsOfDatabase = 3;

    private readonly List<ConsensusNode> _nodes = [];
    private readonly List<RangeDescriptor> _ranges = [];

    /// <summary>The size of the command line: 100 nodes in 10 regions with 100,000 ranges.</summary>
    public static ManyRangesSize Full { get; } = new(10, 10, 100_000);

    /// <summary>The virtual time from the loss of the region until every range served; null before it was measured.</summary>
    public long? TakeoverMicros { get; private set; }

    /// <inheritdoc />
    public string? Execute()
    {
        ImmutableArray<NodeRecord> members = [.. Enumerable.Range(0, size.Regions * size.NodesPerRegion).Select(Member)];
        var topology = new WanTopology([.. members.Select(static node => new WanNode(node.Id, node.Region, node.Zone))], [.. Links()]);
        var rtts = topology.Links.Aggregate(
            RegionRtts.Unknown, static (known, link) => known.With(link.A, link.B, (long)(link.RttMs * 1_000)));
        var needs = Enumerable.Range(0, size.Ranges).Select(NeedsOf).ToArray();
        var joinFrom = size.NodesPerRegion * 4 / 5;
        var placements = new RangePlacements(members, needs, rtts, node => IndexInRegion(node) < joinFrom);
        if (placements.Settle(static _ => true, RoundsMax) is null)
        {
            return "leaders still move replicas long after nodes have joined";
        }

        Start(members, topology, placements);
        if (!UntilAllServe(20_000_000))
        {
            return $"{CountWaiting()} of {size.Ranges} ranges have no leader after their creation";
        }

        var lost = RegionName((int)world.Prng.Below(size.Regions));
        world.Count(Lost, _ranges.Count(range => _nodes.Exists(node => node.Record.Region == lost && node.Serves(range.Id))));
        _nodes.FindAll(node => node.Record.Region == lost).ForEach(static node => node.IsLost = true);
        var began = world.NowMicros;
        if (!UntilAllServe(TakeoverMicrosMax))
        {
            return $"{CountWaiting()} of {size.Ranges} ranges have no leader {TakeoverMicrosMax / 1_000} ms after the loss of {lost}";
        }

        TakeoverMicros = world.NowMicros - began;
        world.Count("ms of takeover", TakeoverMicros.Value / 1_000);
        if (placements.Settle(node => node.Region != lost, RoundsMax) is null)
        {
            return $"leaders still move replicas long after the loss of {lost}";
        }

        world.Count(Steps, placements.Steps);
        return null;
    }

    private void Start(ImmutableArray<NodeRecord> members, WanTopology topology, RangePlacements placements)
    {
        var network = new ConsensusNetwork(world, topology);
        var regions = members.ToDictionary(static node => node.Id, static node => node.Region);
        foreach (var member in members)
        {
            _nodes.Add(new(world, network, member));
            network.Add(_nodes[^1]);
        }

        _nodes.ForEach(node => node.Start(regions.Keys));
        world.RunFor(2_000_000);
        for (var i = 0; i < size.Ranges; i++)
        {
            var placed = placements[i];
            var range = new RangeDescriptor(
                new(i + 2), new(Key.Min, Key.Max), 1, Configuration.Of(placed.Replicas.Voters, placed.Replicas.NonVoters), 1, placed.Goal,
                placed.LeasePreferences);
            _ranges.Add(range);
            var leader = LeaseOrder.FirstChoice(regions, range);
            foreach (var member in range.Configuration.Members())
            {
                _nodes[member.Value - 1].Create(range, leader);
            }
        }
    }

    // All at the same time: a range that served a moment ago may have lost its leader.
    private bool UntilAllServe(long micros)
    {
        var until = world.NowMicros + micros;
        while (!_ranges.TrueForAll(IsServed))
        {
            if (world.NowMicros >= until)
            {
                return false;
            }

            world.RunFor(CheckMicros);
        }

        return true;
    }

    private int CountWaiting() => _ranges.Count(range => !IsServed(range));

    private bool IsServed(RangeDescriptor range)
    {
        foreach (var voter in range.Configuration.Voters)
        {
            if (_nodes[voter.Value - 1].Serves(range.Id))
            {
                return true;
            }
        }

        return false;
    }

    private NodeRecord Member(int index)
    {
        var region = RegionName(index / size.NodesPerRegion);
        return new(new(index + 1), $"n{index + 1}", region, $"{region}-{(char)('a' + (index % size.NodesPerRegion % Zones))}", null);
    }

    private int IndexInRegion(NodeRecord node) => (node.Id.Value - 1) % size.NodesPerRegion;

    private static string RegionName(int region) => $"region-{(char)('a' + region)}";

    // The regions are in a circle, 20 ms from one to the next.
    private IEnumerable<WanLink> Links()
    {
        for (var a = 0; a < size.Regions; a++)
        {
            for (var b = a + 1; b < size.Regions; b++)
            {
                yield return new(RegionName(a), RegionName(b), 20 * Math.Min(b - a, size.Regions - (b - a)));
            }
        }
    }

    private RangeNeeds NeedsOf(int range)
    {
        var home = range % size.Regions;
        ImmutableArray<string> regions = [.. Enumerable.Range(home, RegionsOfDatabase).Select(region => RegionName(region % size.Regions))];
        return new(regions[0], regions, SurvivalGoal.Region);
    }
}
