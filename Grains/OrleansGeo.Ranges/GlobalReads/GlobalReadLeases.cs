using OrleansGeo.Consensus;

namespace OrleansGeo.Ranges;

/// <summary>The right to serve strong reads of a global range.</summary>
/// <param name="Until">The end of the lease, on this node's clock.</param>
/// <param name="Ceiling">The highest timestamp at which several keys may be read together.</param>
internal readonly record struct GlobalReadLease(MonoTime Until, HlcTimestamp Ceiling);

/// <summary>
/// Leases that let one replica in each other region serve strong reads of a global range: the regional read replica. Two nodes exchange the
/// leases of all their ranges at once. <see cref="Replica.GrantReads"/> decides which log entries wait for which replica, and explains why
/// this is safe with leader leases. <see cref="GlobalReadReplica"/> explains how a read is answered.
/// <para>
/// <b>Time.</b> A regional read replica requests its leases a few times a second. A lease lasts as long as the leaders' own leases still
/// had to run when the leaders answered, less the drift of two clocks. The requesting node counts this time on its own clock, from the
/// moment when it sent the request. So the lease never ends later than those of the leaders.
/// </para>
/// <para>
/// <b>Ceiling.</b> A later write must not change what was read. So a leader gives every write of a global range a timestamp above all
/// ceilings that its node has granted. A regional read replica reads several keys at or below its ceiling, after it has appended everything
/// that was proposed before the ceiling was granted. The ceiling lies a little ahead of wall time, by as long as an update is used, so that
/// the clock of the regional read replica is mostly below it. It is never above the bound that a quorum has reserved for the leader, so the
/// next leader writes above it, too.
/// </para>
/// </summary>
internal sealed class GlobalReadLeases(Node node)
{
    /// <summary>Test builds only: a regional read replica counts its lease from the arrival of the answer.</summary>
    public const string BugCountsFromAnswer = "roster.counts-from-answer";

    /// <summary>Test builds only: writes ignore the granted ceilings.</summary>
    public const string BugWritesBelowCeiling = "roster.writes-below-ceiling";

    private const long SlackMs = 50;
    private readonly Func<NodeId, bool> _isLive = node.IsLive;
    private readonly Func<NodeId, bool> _isDraining = node.IsDraining;
    private readonly Func<NodeId, NodeId, bool> _areInOneRegion = (one, other) => RegionOf(node, one) == RegionOf(node, other);
    private readonly SortedDictionary<RangeId, RangeReplica> _global = [];
    private readonly SortedDictionary<NodeId, Granted> _granted = [];
    private readonly Dictionary<NodeId, Received> _received = [];

    /// <summary>The highest ceiling that this node has granted. Every later write of its global ranges is above it.</summary>
    public HlcTimestamp Ceiling { get; private set; }

    /// <summary>Adds or removes a replica after its descriptor was loaded or has changed.</summary>
    public void Track(RangeReplica replica)
    {
        if (!replica.Stopped && replica.Descriptor is { IsGlobal: true })
        {
            _global[replica.Id] = replica;
        }
        else
        {
            _global.Remove(replica.Id);
        }
    }

    /// <summary>Requests leases from every node that leads a global range for which this node is the regional read replica.</summary>
    public void Ask()
    {
        var leaders = new SortedSet<NodeId>();
        foreach (var (_, replica) in _global)
        {
            var leader = replica.Core.Leader;
            if (leader.IsSome && leader != node.Id && !leaders.Contains(leader) && _isLive(leader)
                && IsReaderFor(replica, node.Id, leader))
            {
                leaders.Add(leader);
            }
        }

        foreach (var leader in leaders)
        {
            var known = _received.GetValueOrDefault(leader);
            node.Send(leader, new GlobalReadLeaseRequest
            {
                Incarnation = node.Incarnation,
                SentAt = node.Clock.Mono(),
                KnownIncarnation = known?.Incarnation ?? default,
                Known = known?.Sequence ?? 0,
            });
        }
    }

    /// <summary>
    /// Answers a request: grants a lease for every range led here for which the requesting node is the regional read replica. Before this
    /// call, the replicas must know of every lapse of support up to the given time.
    /// </summary>
    public void Answer(NodeId from, GlobalReadLeaseRequest ask, MonoTime now)
    {
        var granted = _granted.GetValueOrDefault(from) ?? new(default, 0, []);
        var isKnown = granted.Asker == ask.Incarnation && granted.Sequence == ask.Known && ask.Known > 0
            && ask.KnownIncarnation == node.Incarnation;
        var ceiling = NextCeiling(from, now);
        var (entries, until) = Grant(from, ceiling, now);
        var (changed, dropped) = Difference(isKnown ? granted.Entries : [], entries);
        _granted[from] = new(ask.Incarnation, granted.Sequence + 1, entries);
        Ceiling = entries.Count > 0 ? HlcTimestamp.Later(Ceiling, ceiling) : Ceiling;
        node.Send(from, new GlobalReadLeaseUpdate
        {
            Incarnation = node.Incarnation,
            AskerIncarnation = ask.Incarnation,
            AskedAt = ask.SentAt,
            Sequence = granted.Sequence + 1,
            Base = isKnown ? ask.Known : 0,
            ValidMicros = entries.Count > 0 ? until.MicrosSince(now) : 0,
            Ceiling = ceiling,
            Clock = node.Clock.Peek(),
            Entries = [.. changed],
            Dropped = [.. dropped],
        });
    }

    // Use the end of each range's own lease, not that of the node's support: support that returns after a pause is not the support that the
    // lease was based on.
    private (List<GlobalReadLeaseEntry> Entries, MonoTime Until) Grant(NodeId to, HlcTimestamp ceiling, MonoTime now)
    {
        var entries = new List<GlobalReadLeaseEntry>();
        var until = now.AddMicros(node.Options.SupportMicros);
        foreach (var (range, replica) in _global.ToArray())
        {
            if (node.Supervisor.Ask(
                replica, to, (replica, to) => MayGrant(replica, to, ceiling, now) ? replica.Core.GrantReads(to, now) : null) is { } grant)
            {
                until = MonoTime.Min(until, grant.Until);
                entries.Add(new(range, grant.Term, grant.Index));
            }
        }

        return (entries, until);
    }

    // Both lists are ordered by range.
    private static (List<GlobalReadLeaseEntry> Changed, List<RangeId> Dropped) Difference(
        List<GlobalReadLeaseEntry> before, List<GlobalReadLeaseEntry> now)
    {
        var (changed, dropped) = (new List<GlobalReadLeaseEntry>(), new List<RangeId>());
        var i = 0;
        foreach (var entry in now)
        {
            for (; i < before.Count && before[i].Range.CompareTo(entry.Range) < 0; i++)
            {
                dropped.Add(before[i].Range);
            }

            var isSame = i < before.Count && before[i] == entry;
            i += i < before.Count && before[i].Range == entry.Range ? 1 : 0;
            if (!isSame)
            {
                changed.Add(entry);
            }
        }

        dropped.AddRange(before.Skip(i).Select(static entry => entry.Range));
        return (changed, dropped);
    }

    /// <summary>
    /// Stores the leases that the node of a leader has granted. Ignores an outdated update, and one whose base is missing here.
    /// </summary>
    public void Take(NodeId from, GlobalReadLeaseUpdate update)
    {
        if (update.AskerIncarnation != node.Incarnation || !node.Clock.TryObserve(update.Clock))
        {
            return;
        }

        if (!_received.TryGetValue(from, out var received))
        {
            _received[from] = received = new();
        }

        var isNewer = update.Incarnation.CompareTo(received.Incarnation) > 0
            || (update.Incarnation == received.Incarnation && update.Sequence > received.Sequence);
        if (!isNewer || (update.Base != 0 && (update.Incarnation != received.Incarnation || update.Base != received.Sequence)))
        {
            return;
        }

        var start = PlantedBug.Is(BugCountsFromAnswer) ? node.Clock.Mono().AddMicros(node.Options.SupportMicros / 2) : update.AskedAt;
        var lasts = (long)((Int128)update.ValidMicros * (1_000_000 - node.Options.DriftPpm) / 1_000_000);
        received.Take(update, new(start.AddMicros(lasts), update.Ceiling));
    }

    /// <summary>The lease under which a replica may serve reads now; null if there is none.</summary>
    public GlobalReadLease? LeaseOf(RangeReplica replica)
    {
        if (replica.Descriptor is not { IsGlobal: true } || !_received.TryGetValue(replica.Core.Leader, out var received)
            || !received.Entries.TryGetValue(replica.Id, out var entry) || entry.Term != replica.Core.Term)
        {
            return null;
        }

        // An update may arrive before the entries that it names. Until they are appended here, the previous lease stays valid.
        GlobalReadLease? lease = replica.Log.HasAppended(entry.Index, entry.Term) ? received.Current
            : entry.Since == received.Sequence && entry.Before is { } before && replica.Log.HasAppended(before, entry.Term)
                ? received.Previous
            : null;
        return lease is { } found && found.Until > node.Clock.Mono() ? lease : null;
    }

    private static string RegionOf(IVoterView view, NodeId other) => view.RegionOf(other);

    private bool IsReaderFor(RangeReplica replica, NodeId responder, NodeId leader) =>
        !_areInOneRegion(responder, leader)
        && GlobalReadLeaseRules.ResponderOf(node.System, replica.Descriptor!, RegionOf(node, responder), _isLive, _isDraining) == responder;

    // Grant to one node of a region at a time, so that no more than one can delay a write. Leave out a range whose own lease is about to
    // end: it would shorten the leases of all other ranges.
    private bool MayGrant(RangeReplica replica, NodeId to, HlcTimestamp ceiling, MonoTime now) =>
        replica.Leads && replica.GlobalReads.IsDurablyGlobal && replica.Core.Bound >= ceiling
        && replica.Core.LeaseUntil(now).MicrosSince(now) >= node.Options.SupportMicros / 2 && IsReaderFor(replica, to, node.Id)
        && !replica.Core.HoldsGrantBeside(to, _areInOneRegion, now);

    // Ahead of wall time by as long as the update is used. If the clock is already further ahead, use its reading and add nothing:
    // otherwise clock and ceiling would push each other ahead.
    private HlcTimestamp NextCeiling(NodeId to, MonoTime now)
    {
        var aheadMs = ((node.Options.GlobalReadLeaseMicros + (node.Liveness.RttMicros(to) / 2)) / 1_000) + SlackMs;
        var wanted = HlcTimestamp.Later(HlcTimestamp.FromMillis(node.Clock.PhysicalMillis() + aheadMs), node.Clock.Peek());
        return HlcTimestamp.Earlier(wanted, node.Closed.SafeBound(now));
    }

    /// <summary>
    /// A timestamp above the ceilings that any leader will have granted when a message from here arrives, if the clocks agree.
    /// </summary>
    public HlcTimestamp NextWriteTimestamp()
    {
        var farthest = node.Peers.Select(node.Liveness.RttMicros).DefaultIfEmpty().Max();
        var aheadMs = ((node.Options.GlobalReadLeaseMicros + farthest) / 1_000) + (2 * SlackMs);
        return HlcTimestamp.Later(HlcTimestamp.FromMillis(node.Clock.PhysicalMillis() + aheadMs), node.Clock.Peek());
    }

    /// <summary>The leases that one node was granted last.</summary>
    private sealed record Granted(Incarnation Asker, long Sequence, List<GlobalReadLeaseEntry> Entries);

    private readonly record struct ReceivedEntry(Term Term, LogIndex Index, long Since, LogIndex? Before);

    private sealed class Received
    {
        public Incarnation Incarnation { get; private set; }

        public long Sequence { get; private set; }

        public GlobalReadLease Current { get; private set; }

        public GlobalReadLease Previous { get; private set; }

        public Dictionary<RangeId, ReceivedEntry> Entries { get; private set; } = [];

        public void Take(GlobalReadLeaseUpdate update, GlobalReadLease lease)
        {
            var before = Entries;
            Entries = update.Base == 0 ? [] : Entries;
            foreach (var (range, term, index) in update.Entries)
            {
                LogIndex? older = before.TryGetValue(range, out var known) && known.Term == term ? known.Index : null;
                Entries[range] = new(term, index, update.Sequence, older);
            }

            foreach (var range in update.Dropped)
            {
                Entries.Remove(range);
            }

            (Incarnation, Sequence, Previous, Current) = (update.Incarnation, update.Sequence, Current, lease);
        }
    }
}
