namespace OrleansGeo.Placement;

/// <summary>A busy range, as its leader knows it.</summary>
/// <param name="Range">The range.</param>
/// <param name="LeaseLoad">The load that only its leader has.</param>
/// <param name="ReplicaLoad">The load that each of its replicas has.</param>
/// <param name="Replicas">Its replicas.</param>
/// <param name="Heirs">The other voters in the leader's region.</param>
/// <param name="MayLeave">False if its requests come from the leader's own node, which would have more work without the lease.</param>
internal sealed record LoadedRange(
    RangeId Range, double LeaseLoad, double ReplicaLoad, ReplicaSet Replicas, ImmutableArray<NodeId> Heirs, bool MayLeave);

/// <summary>
/// Takes load from the nodes of a region that have clearly more than the average. Leases alone cannot, because the halves of a split have
/// the same replicas. An overloaded leader passes a lease to a voter with little load. If there is none, it replaces a follower by such a
/// node, which gets the lease in a later round. Any leader also replaces an overloaded follower. Many leaders decide at once from the same
/// loads, so each draws its targets.
/// </summary>
/// <param name="self">The node that decides.</param>
/// <param name="nodes">The nodes of its region.</param>
/// <param name="loads">The loads of those that accept replicas. They change as if the planned moves were made.</param>
/// <param name="loadMin">A node with less load is not overloaded.</param>
/// <param name="prng">Draws the targets.</param>
internal sealed class LoadBalance(
    NodeId self, ImmutableArray<PlacementNode> nodes, Dictionary<NodeId, double> loads, double loadMin, Prng prng)
{
    private const double AboveAverage = 1.2;

    // After a move, its target has at most this share of the load that its source had. So the target does not return it.
    private const double TargetShare = 0.9;

    // A range with less than this share of the least overload is not worth a move.
    private const double NotableShare = 1.0 / 32;

    private readonly double _average = nodes.Sum(node => loads.GetValueOrDefault(node.Id)) / Math.Max(1, loads.Count);

    public bool IsOverloaded(NodeId node) => loads.GetValueOrDefault(node) > Math.Max(loadMin, _average * AboveAverage);

    /// <summary>True if a node has so much load that a further busy replica could make it overloaded.</summary>
    public bool IsNearOverload(NodeId node) => loads.GetValueOrDefault(node) > Math.Max(loadMin / AboveAverage, _average);

    public bool IsNotable(double load) => load >= loadMin * NotableShare;

    /// <summary>Returns the transfers of leases and the moves of replicas to make now.</summary>
    /// <param name="ranges">The busy ranges that this node leads.</param>
    /// <param name="transfers">The transfers that it makes anyway.</param>
    public (List<(RangeId Range, NodeId To)> Leases, List<(RangeId Range, ReplicaMove Move)> Moves) Plan(
        IEnumerable<LoadedRange> ranges, IEnumerable<(RangeId Range, NodeId To)> transfers)
    {
        var (leases, moves) = (new List<(RangeId, NodeId)>(), new List<(RangeId, ReplicaMove)>());
        var leaving = transfers.ToDictionary();
        var ordered = ranges.OrderByDescending(range => (leaving.ContainsKey(range.Range), range.LeaseLoad, range.Range));
        foreach (var range in ordered)
        {
            var relieves = range.MayLeave && IsNotable(range.LeaseLoad) && IsOverloaded(self);
            if (leaving.TryGetValue(range.Range, out var heir))
            {
                Shift(self, heir, range.LeaseLoad);
            }
            else if (relieves && HeirFor(range) is { IsSome: true } to)
            {
                leases.Add((range.Range, to));
                Shift(self, to, range.LeaseLoad);
            }
            else if (relieves && Replace(range, range.Heirs, self, range.LeaseLoad + range.ReplicaLoad) is { } forLease)
            {
                moves.Add((range.Range, forLease));
                Shift(self, forLease.To, range.LeaseLoad);
            }
            else if (ReplaceOverloaded(range) is { } forFollower)
            {
                moves.Add((range.Range, forFollower));
            }
        }

        return (leases, moves);
    }

    private NodeId HeirFor(LoadedRange range) =>
        range.Heirs.Where(heir => CanTake(heir, range.LeaseLoad, self)).OrderBy(heir => (loads[heir], heir)).FirstOrDefault();

    // The leaders of the other ranges of that follower each remove their share of its excess.
    private ReplicaMove? ReplaceOverloaded(LoadedRange range) =>
        IsNotable(range.ReplicaLoad) && range.Heirs.FirstOrDefault(IsOverloaded) is { IsSome: true } follower
        && prng.Chance(1 - (_average / loads[follower]))
            ? Replace(range, [follower], follower, range.ReplicaLoad)
            : null;

    private ReplicaMove? Replace(LoadedRange range, ImmutableArray<NodeId> followers, NodeId relieved, double load)
    {
        var sources = nodes.Where(node => followers.Contains(node.Id))
            .OrderByDescending(node => (loads.GetValueOrDefault(node.Id), node.Id));
        var choices = nodes.Where(to => !range.Replicas.Has(to.Id) && CanTake(to.Id, load, relieved))
            .Select(to => sources.FirstOrDefault(from => ReplicaBalance.KeepsZonesApart(from, to, range.Replicas, nodes)) is { } from
                ? new ReplicaMove(from.Id, to.Id)
                : null)
            .OfType<ReplicaMove>().ToList();
        if (choices.Count == 0)
        {
            return null;
        }

        var move = choices[prng.Below(choices.Count)];
        Shift(move.From, move.To, range.ReplicaLoad);
        return move;
    }

    private bool CanTake(NodeId to, double load, NodeId relieved) =>
        loads.TryGetValue(to, out var has) && has < _average && has + load <= loads[relieved] * TargetShare;

    private void Shift(NodeId from, NodeId to, double load)
    {
        if (loads.TryGetValue(from, out var source) && loads.TryGetValue(to, out var target))
        {
            (loads[from], loads[to]) = (source - load, target + load);
        }
    }
}
