using OrleansGeo.Placement;

namespace OrleansGeo.Ranges;

/// <summary>
/// Hands leases from time to time to nodes of the same region that carry clearly less load; see <see cref="LeaseBalance"/>. A range with a
/// main user goes to that node instead; see <see cref="RangeUsers"/>. Does nothing if no leadership has changed here, nothing was written,
/// and there were few requests since the last run.
/// </summary>
internal sealed class LeaseRebalancer(Node node)
{
    private const long IntervalMicros = 10_000_000;
    private const long MeasureMicros = 2_000_000;

    // This many log entries a second weigh as much as the lease itself, and so does this many requests. Followers apply the entries too, so
    // they know them. They learn of the requests from heartbeats, all ranges of a leader together.
    private const double EntriesAsLease = 10;
    private const double RequestsAsLease = 30;

    private MonoTime _lastRun = node.Clock.Mono();
    private MonoTime _measuredAt = node.Clock.Mono();
    private long _measured;
    private (long Gained, long Lost, long Applied) _seen;

    public void Run()
    {
        var now = node.Clock.Mono();
        Measure(now);
        var counts = (node.Counters.LeadershipsGained, node.Counters.LeadershipsLost, node.Counters.Applied);
        var micros = now.MicrosSince(_lastRun);
        if (micros < IntervalMicros || (counts == _seen && node.Liveness.RequestsPerSecond < RequestsAsLease))
        {
            return;
        }

        (_seen, _lastRun) = (counts, now);
        var (ranges, wanted) = (new List<WeighedRange>(), new List<(RangeId Range, NodeId To)>());
        foreach (var replica in node.Replicas.Values)
        {
            if (replica.Descriptor is { Configuration: { IsJoint: false } members } && members.Voters.Contains(node.Id)
                && !replica.Stopped && IsHere(replica.Core.Leader))
            {
                var ((weight, user), heirs) = (Weigh(replica, micros), RunsJobs(replica) ? [] : HeirsOf(replica));
                var isWanted = heirs.Contains(user);
                ranges.Add(new(replica.Id, weight, replica.Core.Leader, isWanted || user == node.Id ? [] : heirs));
                wanted.AddRange(isWanted ? [(replica.Id, user)] : []);
            }
        }

        var requests = node.Peers.ToDictionary(static peer => peer, peer => node.Liveness.RequestsPerSecondOf(peer) / RequestsAsLease);
        foreach (var (range, to) in wanted.Concat(LeaseBalance.Moves(node.Id, ranges, requests)))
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

    private void Measure(MonoTime now)
    {
        var micros = now.MicrosSince(_measuredAt);
        if (micros >= MeasureMicros)
        {
            var requests = node.Counters.LeaderRequests;
            node.Liveness.RequestsPerSecond = (long)((requests - _measured) * 1e6 / micros);
            (_measured, _measuredAt) = (requests, now);
        }
    }

    private static (double Weight, NodeId MainUser) Weigh(RangeReplica replica, long micros)
    {
        var (applied, requests) = (replica.Applied, replica.Load.Requests);
        var (entriesBefore, requestsBefore) = replica.Placement.WeighedAt ?? (applied, requests);
        replica.Placement.WeighedAt = (applied, requests);
        var load = ((applied.Value - entriesBefore.Value) / EntriesAsLease) + ((requests - requestsBefore) / RequestsAsLease);
        return (1 + (load * 1e6 / micros), replica.Placement.Users?.EndPeriod(requests - requestsBefore) ?? NodeId.None);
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
