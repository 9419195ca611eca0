using OrleansGeo.Placement;

namespace OrleansGeo.Tests.Unit.Placement;

/// <summary>Busy ranges leave overloaded nodes. Node 1 leads them, and nodes 1 and 4, 2 and 5, and 3 and 6 share a zone.</summary>
public sealed class LoadBalanceTests
{
    private const double LoadMin = 100;

    private static readonly ImmutableArray<PlacementNode> s_nodes =
        [.. Enumerable.Range(1, 6).Select(static i => new PlacementNode(new(i), "r", $"z{i % 3}", NodeStatus.Live, 10))];

    [Fact]
    public void Leases_go_to_idle_voters_before_any_replica_moves()
    {
        var (leases, moves) = Plan([400, 0, 0, 400, 400, 400], Ranges(4, leaseLoad: 100));
        Assert.Equal([2], leases.Select(static lease => lease.To.Value));
        Assert.Empty(moves);
    }

    [Fact]
    public void A_follower_moves_within_its_zone_if_all_voters_are_busy()
    {
        var (leases, moves) = Plan([400, 400, 400, 0, 0, 400], Ranges(4, leaseLoad: 100));
        Assert.Empty(leases);
        Assert.Equal([new(new(2), new(5))], moves.Select(static one => one.Move));
    }

    [Fact]
    public void An_overloaded_follower_is_replaced()
    {
        var (leases, moves) = Plan([50, 50, 900, 0, 0, 0], Ranges(10, leaseLoad: 0, replicaLoad: 5));
        Assert.Empty(leases);
        Assert.Equal([new(new(3), new(6))], moves.Select(static one => one.Move).Distinct());
    }

    [Theory]
    [InlineData(400, 1, true)]
    [InlineData(LoadMin, 4, true)]
    [InlineData(400, 4, false)]
    public void Nothing_moves_for_one_range_or_little_load_or_own_calls(double load, int ranges, bool mayLeave)
    {
        var (leases, moves) = Plan([load, 0, 0, 0, 0, 0], Ranges(ranges, load / ranges).Select(one => one with { MayLeave = mayLeave }));
        Assert.Empty(leases);
        Assert.Empty(moves);
    }

    private static IEnumerable<LoadedRange> Ranges(int count, double leaseLoad, double replicaLoad = 0) => Enumerable.Range(1, count)
        .Select(id => new LoadedRange(new(id), leaseLoad, replicaLoad, new([new(1), new(2), new(3)], [], []), [new(2), new(3)], true));

    private static (List<(RangeId Range, NodeId To)> Leases, List<(RangeId Range, ReplicaMove Move)> Moves) Plan(
        double[] loads, IEnumerable<LoadedRange> ranges) => new LoadBalance(
        new(1), s_nodes, s_nodes.ToDictionary(static node => node.Id, node => loads[node.Id.Value - 1]), LoadMin, new(1)).Plan(ranges, []);
}
