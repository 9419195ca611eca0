using OrleansGeo.Placement;

namespace OrleansGeo.Ranges;

/// <summary>
/// Hands leases from time to time to nodes of the same region that carry clearly less load; see <see cref="LeaseBalance"/>. A range with a
/// main user goes to that node instead; see <see cref="RangeUsers"/>. One whose requests come from this node stays, because they would
/// need calls. If a node is still overloaded, busy ranges leave it; see <see cref="LoadBalance"/>. Does nothing if no leadership has
/// changed here, nothing was written, and there were few requests since the last run.
/// </summary>
internal sealed class LeaseRebalancer(Node node)
{
    /// <summary>Test builds only: no replica moves because of its load.</summary>
    public const string BugKeepsReplicas = "placing.ignores-load";

    /// <summary>Test builds only: a node gives away the leases that only its own clients use.</summary>
    public const string BugIgnoresOwnCalls = "placing.ignores-own-calls";

    private const long IntervalMicros = 10_000_000;

    // This much processor time a second weighs as much as the lease itself. Followers apply the entries too, so they know their cost. They
    // learn of the requests from heartbeats, all ranges of a leader together.
    private const double MicrosAsLease = 30 * RangeCosts.ReadMicros;

    private MonoTime _lastRun = node.Clock.Mono();
    private (long Gained, long Lost, long Applied) _seen;
    private LoadBalance? _balance;

    /// <summary>The moves of replicas that the last run has chosen, and that have not begun.</summary>
    public Dictionary<RangeId, ReplicaMove> Moves { get; } = [];

    public void Run(ImmutableArray<PlacementNode> nodes)
    {
        var now = node.Clock.Mono();
        node.Load.Measure(now);
        var counts = (node.Counters.LeadershipsGained, node.Counters.LeadershipsLost, node.Counters.Applied);
        var micros = now.MicrosSince(_lastRun);
        if (micros < IntervalMicros)
        {
            return;
        }

        Moves.Clear();
        _balance = CreateBalance(nodes);
        if (counts != _seen || node.Load.Of(node.Id) >= MicrosAsLease)
        {
            (_seen, _lastRun) = (counts, now);
            Balance(_balance, micros / 1e6);
        }
    }

    /// <inheritdoc cref="LoadBalance.IsNearOverload"/>
    public bool IsNearOverload(NodeId other) => _balance?.IsNearOverload(other) == true;

    private LoadBalance CreateBalance(ImmutableArray<PlacementNode> nodes)
    {
        ImmutableArray<PlacementNode> region = [.. nodes.Where(one => IsHere(one.Id))];
        var loads = region.Where(one => one.TakesNew && !node.Space.WasLow(one.Id)).ToDictionary(static one => one.Id, LoadOf);
        return new(node.Id, region, loads, node.Load.MoveMin, node.Prng);

        double LoadOf(PlacementNode one) => node.Load.LastingOf(one.Id);
    }

    private void Balance(LoadBalance balance, double seconds)
    {
        var (ranges, led, wanted) = (new List<WeighedRange>(), new List<LoadedRange>(), new List<(RangeId Range, NodeId To)>());
        foreach (var replica in node.Replicas.Values)
        {
            if (replica.Descriptor is { Configuration: { IsJoint: false } members } descriptor && members.Voters.Contains(node.Id)
                && !replica.Stopped && IsHere(replica.Core.Leader))
            {
                var ((load, user), heirs) = (Weigh(replica), RunsJobs(replica) ? [] : HeirsOf(replica));
                var isWanted = heirs.Contains(user);
                heirs = isWanted || user == node.Id ? [] : heirs;
                var weight = 1 + ((load.Micros + load.EntryMicros) / seconds / MicrosAsLease);
                var stays = RangeUsers.AreMost(load.OwnCalls, load.Requests) && !PlantedBug.Is(BugIgnoresOwnCalls);
                ranges.Add(new(replica.Id, weight, replica.Core.Leader, stays ? [] : heirs));
                wanted.AddRange(isWanted ? [(replica.Id, user)] : []);
                if (!heirs.IsEmpty && replica.Id != SystemKeys.RangeId && balance.IsNotable((load.Micros + load.EntryMicros) / seconds))
                {
                    var replicas = descriptor.ToSituation(node.Id).Replicas;
                    led.Add(new(replica.Id, load.Micros / seconds, load.EntryMicros / seconds, replicas, heirs, load.LeaseMicros > 0));
                }
            }
        }

        // The weights have the entries that both nodes apply.
        var others = node.Peers.ToDictionary(
            static peer => peer, peer => Math.Max(0, node.Load.Of(peer) - node.Load.EntryMicros) / MicrosAsLease);
        wanted.AddRange(LeaseBalance.Moves(node.Id, ranges, others));
        var (leases, moves) = balance.Plan(led, wanted);
        foreach (var (range, move) in PlantedBug.Is(BugKeepsReplicas) ? [] : moves)
        {
            Moves[range] = move;
        }

        foreach (var (range, to) in wanted.Concat(leases))
        {
            node.Enter(node.Replicas[range], to, static (replica, to) =>
            {
                if (replica.MayServe() && replica.Locks.AreFew && replica.Placement.Situation().Heirs.Contains(to))
                {
                    replica.Placement.Take(new RangeStep.HandOver([to]));
                }
            });
        }
    }

    private static (LoadSums Load, NodeId MainUser) Weigh(RangeReplica replica)
    {
        var sums = replica.Load.SumsAt(replica.Applied.Value);
        var load = sums.Since(replica.Placement.WeighedAt ?? sums);
        replica.Placement.WeighedAt = sums;
        return (load, replica.Placement.Users?.EndPeriod(load.Requests) ?? NodeId.None);
    }

    /// <summary>The nodes that could lead a range as well as this node, which leads it now.</summary>
    public ImmutableArray<NodeId> HeirsOf(RangeReplica replica) => replica.Core.Leader == node.Id
        ? [.. replica.Descriptor!.Configuration.Voters.Where(voter =>
            voter != node.Id && IsHere(voter) && node.StatusOf(voter) == NodeStatus.Live
            && !replica.Descriptor.Configuration.IsWitness(voter))]
        : [];

    // A new leader of the system range would repeat the running steps of operations.
    private bool RunsJobs(RangeReplica replica) =>
        replica.Id == SystemKeys.RangeId && node.System.Operations.Values.Any(static operation => operation.NeedsSteps);

    private bool IsHere(NodeId other) => node.System.Nodes.TryGetValue(other, out var record)
        && string.Equals(record.Region, node.Self.Region, StringComparison.Ordinal);
}
