namespace OrleansGeo.Placement;

/// <summary>A range as one of its voters knows it.</summary>
/// <param name="Range">The range.</param>
/// <param name="Weight">The cost of leading the range: 1, and more for the processor time of its writes and requests.</param>
/// <param name="Leader">The leader of the range.</param>
/// <param name="Heirs">The nodes that could lead it equally well: the other voters in the leader's region.</param>
internal readonly record struct WeighedRange(RangeId Range, double Weight, NodeId Leader, ImmutableArray<NodeId> Heirs);

/// <summary>
/// Decides which leases a node transfers to nodes of its region that lead clearly less. The node compares itself with each of them,
/// counting only the ranges that both hold, because both know these. Only the requests of another node are known for all its ranges
/// together. It transfers a third of the difference, because other nodes may choose the same target at the same time. If each lease weighs
/// more than that, it transfers one that weighs about half of the difference. A node that leads less than the average keeps its leases.
/// Otherwise it could pass on a lease that it has just received.
/// </summary>
internal static class LeaseBalance
{
    private const double DifferenceMin = 4;
    private const int MovesMax = 32;

    // Above a half, because loads vary. A node that gets this much more than a half of the difference does not return the lease.
    private const double LargeMove = 0.55;

    /// <summary>The lease transfers to make now.</summary>
    /// <param name="self">This node.</param>
    /// <param name="ranges">Its ranges.</param>
    /// <param name="requests">The weight of the requests that other nodes receive for the ranges that they lead.</param>
    public static ImmutableArray<(RangeId Range, NodeId To)> Moves(
        NodeId self, IReadOnlyList<WeighedRange> ranges, IReadOnlyDictionary<NodeId, double> requests)
    {
        var (own, theirs) = (new SortedDictionary<NodeId, double>(), new Dictionary<NodeId, double>());
        foreach (var range in ranges)
        {
            if (range.Leader != self)
            {
                theirs[range.Leader] = theirs.GetValueOrDefault(range.Leader) + range.Weight;
                continue;
            }

            foreach (var heir in range.Heirs)
            {
                own[heir] = own.GetValueOrDefault(heir) + range.Weight;
            }
        }

        NodeId[] others = [.. own.Keys.Union(theirs.Keys)];
        foreach (var other in others)
        {
            theirs[other] = theirs.GetValueOrDefault(other) + requests.GetValueOrDefault(other);
        }

        var mine = ranges.Sum(range => range.Leader == self ? range.Weight : 0);
        if (mine * (others.Length + 1) <= mine + theirs.Values.Sum())
        {
            return [];
        }

        var (to, most) = (NodeId.None, 0.0);
        foreach (var (heir, weight) in own)
        {
            var difference = weight - theirs.GetValueOrDefault(heir);
            if (difference > most && difference >= Math.Max(DifferenceMin, weight / 3))
            {
                (to, most) = (heir, difference);
            }
        }

        var movable = ranges.Where(range => range.Leader == self && range.Heirs.Contains(to));
        return !to.IsSome ? []
            : Choose(movable, to, most / 3) is { IsEmpty: false } several ? several
            : ChooseOne(movable, to, most * LargeMove);
    }

    private static ImmutableArray<(RangeId Range, NodeId To)> ChooseOne(IEnumerable<WeighedRange> movable, NodeId to, double weightMax) =>
    [
        .. movable.Where(range => range.Weight <= weightMax).OrderByDescending(static range => range.Weight)
            .Take(1).Select(heaviest => (heaviest.Range, to)),
    ];

    private static ImmutableArray<(RangeId Range, NodeId To)> Choose(IEnumerable<WeighedRange> movable, NodeId to, double left)
    {
        var moves = ImmutableArray.CreateBuilder<(RangeId Range, NodeId To)>();
        foreach (var range in movable)
        {
            if (range.Weight <= left && moves.Count < MovesMax)
            {
                moves.Add((range.Range, to));
                left -= range.Weight;
            }
        }

        return moves.ToImmutable();
    }
}
