using OrleansGeo.Placement;

namespace OrleansGeo.Tests.Unit.Placement;

/// <summary>Replicas and leases spread over the nodes of a region and then stay.</summary>
public sealed class BalanceTests(ITestOutputHelper output)
{
    private static readonly Dictionary<NodeId, double> s_noRequests = [];

    [Theory]
    [InlineData(3, 1, 40)]
    [InlineData(3, 2, 60)]
    [InlineData(5, 1, 300)]
    [InlineData(3, 3, 1000)]
    public void Replicas_spread_over_new_nodes_and_then_stay(int zones, int joined, int ranges)
    {
        // At first one node in each zone has all replicas. Then other nodes join. Each move is based on outdated counts.
        var prng = new Prng((ulong)ranges);
        var held = Enumerable.Range(0, ranges).Select(_ => Enumerable.Range(1, zones).OrderBy(_ => prng.NextUInt64()).Take(3)
            .Select(node => new NodeId(node)).Order().ToImmutableArray()).ToArray();
        var (moves, roundsWithoutMoves) = (0, 0);
        for (var round = 0; roundsWithoutMoves < 5; round++)
        {
            Assert.True(round < 400, "the moves do not end");
            var nodes = Nodes(zones, joined, held);
            var moved = 0;
            for (var i = 0; i < ranges && moved < 12; i++)
            {
                var range = (i + (round * 97)) % ranges;
                var replicas = new ReplicaSet(held[range], [], []);
                if (ReplicaBalance.IsUneven(nodes) && ReplicaBalance.MoveOf(new(range + 2), replicas, nodes) is { } move)
                {
                    held[range] = [.. held[range].Remove(move.From).Add(move.To).Order()];
                    Assert.Equal(3, held[range].Select(node => nodes.First(other => other.Id == node).Zone).Distinct().Count());
                    moved++;
                }
            }

            moves += moved;
            roundsWithoutMoves = moved == 0 ? roundsWithoutMoves + 1 : 0;
        }

        var counts = Nodes(zones, joined, held).Select(node => node.Replicas).ToArray();
        var least = 3 * ranges * joined / (joined + 1);
        output.WriteLine($"{moves} moves for {least}: {string.Join(' ', counts)}");
        Assert.InRange(moves, least * 0.7, (least * 1.4) + 12);
        Assert.True(counts.Max() - counts.Min() <= Math.Max(8, counts.Max() * 0.4), string.Join(' ', counts));
    }

    [Theory]
    [InlineData(3, 30)]
    [InlineData(5, 400)]
    public void Leases_of_one_node_spread_and_then_stay(int nodes, int ranges)
    {
        NodeId[] all = [.. Enumerable.Range(1, nodes).Select(i => new NodeId(i))];
        var leaders = Enumerable.Repeat(all[0], ranges).ToArray();
        var (moves, roundsWithoutMoves) = (0, 0);
        for (var round = 0; roundsWithoutMoves < 3; round++)
        {
            Assert.True(round < 1_000, "the lease transfers do not end");
            var seen = leaders.Select((leader, i) => new WeighedRange(new(i), 1, leader, [.. all.Where(node => node != leader)])).ToArray();
            var moved = all.SelectMany(node => LeaseBalance.Moves(node, seen, s_noRequests)).ToArray();
            foreach (var (range, to) in moved)
            {
                leaders[range.Value] = to;
            }

            moves += moved.Length;
            roundsWithoutMoves = moved.Length == 0 ? roundsWithoutMoves + 1 : 0;
        }

        var counts = all.Select(node => leaders.Count(leader => leader == node)).ToArray();
        output.WriteLine($"{moves} lease transfers: {string.Join(' ', counts)}");
        Assert.InRange(moves, 1, ranges * 1.2);
        Assert.True(counts.Max() - counts.Min() <= Math.Max(4, counts.Max() / 2), string.Join(' ', counts));
    }

    [Fact]
    public void Busy_ranges_weigh_more_and_do_not_move_back_and_forth()
    {
        NodeId[] all = [new(1), new(2)];
        WeighedRange Range(int id, double weight, NodeId leader) => new(new(id), weight, leader, [.. all.Where(node => node != leader)]);

        // The busy range stays, and the others move away.
        WeighedRange[] busy = [Range(1, 100, all[0]), .. Enumerable.Range(2, 5).Select(id => Range(id, 1, all[0]))];
        Assert.Equal([2, 3, 4, 5, 6], LeaseBalance.Moves(all[0], busy, s_noRequests).Select(move => move.Range.Value));
        Assert.Empty(LeaseBalance.Moves(all[0], busy[..1], s_noRequests));
        Assert.Empty(LeaseBalance.Moves(all[1], busy, s_noRequests));
    }

    [Theory]
    [InlineData(2, 100)]
    [InlineData(3, 100)]
    [InlineData(2, 0)]
    [InlineData(3, 0)]
    public void Halves_of_a_busy_range_spread_over_the_nodes_and_then_stay(int splits, int requestsPart)
    {
        // Followers know the entries of each range, but only the sum of a leader's requests. Each measurement differs a little.
        var prng = new Prng(7);
        NodeId[] all = [new(1), new(2), new(3)];
        List<(double Load, NodeId Leader)> ranges = [(1_000, all[0])];
        for (var split = 1; split <= splits; split++)
        {
            ranges = [.. ranges.SelectMany(range => new[] { (range.Load * 0.48, range.Leader), (range.Load * 0.52, range.Leader) })];
            var (moves, roundsWithoutMoves) = (0, 0);
            for (var round = 0; roundsWithoutMoves < 5; round++)
            {
                Assert.True(round < 50, "the lease transfers do not end");
                var seen = ranges.ConvertAll(range => range with { Load = range.Load * (0.95 + (prng.NextDouble() / 10)) });
                var requests = all.ToDictionary(
                    node => node, node => seen.Sum(range => range.Leader == node ? range.Load * requestsPart / 100 : 0));
                var moved = all.SelectMany(node => LeaseBalance.Moves(
                    node,
                    [.. seen.Select((range, i) => new WeighedRange(
                        new(i),
                        1 + (range.Leader == node ? range.Load : range.Load * (100 - requestsPart) / 100),
                        range.Leader,
                        [.. all.Where(other => other != range.Leader)]))],
                    requests)).ToArray();
                foreach (var (range, to) in moved)
                {
                    ranges[(int)range.Value] = ranges[(int)range.Value] with { Leader = to };
                }

                moves += moved.Length;
                roundsWithoutMoves = moved.Length == 0 ? roundsWithoutMoves + 1 : 0;
            }

            Assert.InRange(moves, split == 1 ? 1 : 0, ranges.Count);
        }

        var loads = all.Select(node => ranges.Sum(range => range.Leader == node ? range.Load : 0)).ToArray();
        output.WriteLine(string.Join(' ', loads));
        Assert.InRange(loads.Max(), 333, 560);
        Assert.InRange(loads.Min(), 200, 333);
    }

    private static ImmutableArray<PlacementNode> Nodes(int zones, int joined, ImmutableArray<NodeId>[] held)
    {
        var counts = held.SelectMany(nodes => nodes).CountBy(node => node).ToDictionary();
        return [.. Enumerable.Range(1, zones * (joined + 1)).Select(i => new PlacementNode(
            new(i), "r", $"z{(i - 1) % zones}", NodeStatus.Live, counts.GetValueOrDefault(new(i))))];
    }
}
