using OrleansGeo.Consensus;
using OrleansGeo.Placement;

namespace OrleansGeo.Ranges;

// Store liveness on this node, and the work that runs with its heartbeats.
public sealed partial class Node : IVoterView
{
    private const long ClockRefusedMicros = 60_000_000;
    private readonly Dictionary<NodeId, MonoTime> _clocksRefused = [];
    private readonly List<RangeReplica> _awaitingBound = [];
    private bool _isLeaving;

    public bool IsLive(NodeId node) => node == Id || Liveness.Hears(node, Clock.Mono());

    public bool IsDraining(NodeId node) => Liveness.Drains(node);

    /// <inheritdoc />
    public bool IsFit(RangeId range, NodeId member) => Health.IsFit(range, member);

    public NodeStatus StatusOf(NodeId node) => Rebalancer.NodeStatuses.Of(node);

    string IVoterView.RegionOf(NodeId voter) => System.Nodes.TryGetValue(voter, out var record) ? record.Region : string.Empty;

    long IVoterView.RttMicros(NodeId voter) => Liveness.RttMicros(voter);

    bool IVoterView.IsLeaving(NodeId voter) => StatusOf(voter) is NodeStatus.Draining or NodeStatus.Leaving;

    bool IVoterView.IsSilent(NodeId voter) => LastHeardMicros(voter) is not null && !IsLive(voter);

    public Incarnation? IncarnationOf(NodeId node) => node == Id ? Incarnation : Messages.IncarnationOf(node);

    /// <summary>
    /// Starts to leave the cluster permanently. Hands every range that this node leads, now or later, to a voter that stays. The voters
    /// learn of this by heartbeat and hand nothing back. The node still votes, stores data and answers. Returns how many ranges it leads
    /// that another live voter could lead; call it again to see progress.
    /// </summary>
    public int Drain()
    {
        _isLeaving = true;
        SetDraining(true);
        return HandOverAll();
    }

    // When an operator drains a node, that applies until the node restarts.
    private void ApplyLifecycleChange()
    {
        if (!_stopped && !_isLeaving)
        {
            var lifecycle = System.NodeLifecycles.GetValueOrDefault(Id);
            SetDraining(lifecycle is { Action: NodeLifecycleAction.Drain } && lifecycle.For == Incarnation);
            if (lifecycle is not null)
            {
                HandOverAll();
            }
        }
    }

    private void SetDraining(bool isDraining)
    {
        if (Liveness.IsDraining != isDraining)
        {
            Liveness.SetDraining(isDraining, Clock.Mono());
            BeatIfDue();
        }
    }

    private int HandOverAll()
    {
        var left = 0;
        foreach (var replica in _replicas.Values)
        {
            if (replica.Leads && Ask(replica, 0, static (replica, _) => replica.CanBeHandedOver()))
            {
                left++;
                Enter(replica, 0, static (replica, _) => replica.HandOver());
                QueueHousekeeping(replica);
            }
        }

        return left;
    }

    /// <summary>True if a timestamp of a peer was rejected within the last minute. Its votes do not count then.</summary>
    internal bool RejectsClockOf(NodeId peer) => _clocksRefused.TryGetValue(peer, out var until) && Clock.Mono() < until;

    private void ObserveClock(LivenessMessage message)
    {
        var (peer, timestamp) = (message.From, message.Clock);
        Clock.Wall.NotePeerTime(message.LatestWallMillis, Clock.RawWallMillis(), Clock.Mono());
        _requestAges.Note(peer, timestamp, Clock.Peek());
        if (message.IsReply && message.AskerIncarnation == Incarnation)
        {
            _requestAges.HeartbeatAnswered(peer, message.SentAt, timestamp);
        }

        if (Clock.TryObserve(timestamp))
        {
            return;
        }

        // If the wall clock here shows the same time, all clocks are being set, and the peer has only noticed that first.
        ClockMeasurement.NotePeerAhead();
        var now = Clock.Mono();
        var isSetEverywhere = timestamp.WallMillis <= Clock.RawWallMillis() + HlcClock.DefaultMaxAheadMillis;
        if (!isSetEverywhere && (!_clocksRefused.TryGetValue(peer, out var reportAt) || now >= reportAt))
        {
            _clocksRefused[peer] = now.AddMicros(ClockRefusedMicros);
            Events.ClockRefused(this, peer, TimeSpan.FromMilliseconds(timestamp.WallMillis - Clock.Peek().WallMillis));
        }
    }

    // Storage that has completed no sync for half a support duration is not healthy. The node then counts as dead, and shows this by
    // silence.
    private bool StorageIsHealthy() => Clock.Mono().MicrosSince(_lastSync) <= Options.SupportMicros / 2;

    /// <summary>Registers a leader whose requests are above its bound. It retries them as soon as a bound moves.</summary>
    internal void AwaitBound(RangeReplica replica, HlcTimestamp bound)
    {
        if (!_awaitingBound.Contains(replica))
        {
            _awaitingBound.Add(replica);
        }

        Liveness.HurryBound(bound, Clock.Mono());
        BeatIfDue();
    }

    // Never call this inside a turn: see RangeReplica.ServeParked.
    private void BoundsMayHaveMoved()
    {
        if (_awaitingBound.Count == 0)
        {
            return;
        }

        RangeReplica[] waiting = [.. _awaitingBound];
        _awaitingBound.Clear();
        foreach (var replica in waiting)
        {
            Enter(replica, 0, static (replica, _) => replica.ServeParked());
        }
    }

    private void BeatIfDue()
    {
        var now = Clock.Mono();
        if (Liveness.NextWake <= now && !Admission.IsPending)
        {
            Liveness.Tick(now, Clock.Peek(), StorageIsHealthy(), Clock.PhysicalMillis());

            // Every tick requests a sync, so that the storage of an idle node is known to work.
            _turn.NeedsSync();
            ScheduleTurn();
        }
    }

    private void ScheduleLiveness() => Timers.At(Liveness.NextWake, TickLiveness);

    private void TickLiveness()
    {
        if (_stopped)
        {
            return;
        }

        ClockMeasurement.Run();
        BeatIfDue();
        ScheduleLiveness();
    }

    private void PublishClosed()
    {
        if (_stopped)
        {
            return;
        }

        Timers.At(Clock.Mono().AddMicros(Options.ClosedPublishMicros), PublishClosed);
        Closed.Publish();
    }

    private void RequestGlobalReadLeases()
    {
        if (!_stopped)
        {
            Timers.At(Clock.Mono().AddMicros(Options.GlobalReadLeaseMicros), RequestGlobalReadLeases);
            GlobalReadLeases.Ask();
        }
    }

    // First tell the replicas of every support that has lapsed: their leases may rest on it.
    private void AnswerLeaseRequest(NodeId from, GlobalReadLeaseRequest ask)
    {
        var now = Clock.Mono();
        BeatIfDue();
        DrainLiveness();
        ScheduleTurn();
        GlobalReadLeases.Answer(from, ask, now);
    }

    private void DrainLiveness()
    {
        var effects = Liveness.Effects;
        while (!effects.IsEmpty)
        {
            foreach (var message in effects.SendNow)
            {
                if (!message.IsReply)
                {
                    _requestAges.HeartbeatSent(message.SentAt, message.Clock);
                }

                Messages.SendNow(message);
            }

            if (effects.HasPersist)
            {
                foreach (var record in effects.Records)
                {
                    NodeStore.PutSupport(_turn.Batch, record, _turn.Buffer);
                }

                if (effects.Limit is { } limit && limit > _storedLimit)
                {
                    _storedLimit = limit;
                    NodeStore.PutLimit(_turn.Batch, limit, _turn.Buffer);
                }

                _turn.Sync.LivenessTokens.Add(effects.Token);
                _turn.NeedsSync();
            }

            _turn.Sync.Liveness.AddRange(effects.SendAfterPersist);
            if (effects.SendAfterPersist.Count > 0)
            {
                _turn.NeedsSync();
            }

            NodeId[] changed = [.. effects.Changed];
            effects.Clear();
            if (changed.Length > 0)
            {
                SupportChanged(changed);
            }
        }
    }

    private void SupportChanged(NodeId[] peers)
    {
        ClockMeasurement.Hurry();
        foreach (var peer in peers)
        {
            if (!IsLive(peer))
            {
                Counters.PeersSilenced += LastHeardMicros(peer) is null ? 0 : 1;
                FailCallsTo(peer);
            }
        }

        foreach (var replica in _replicas.Values)
        {
            foreach (var peer in peers)
            {
                // A member that is being added is asked for its promise now; otherwise that would wait for its next change. A member that
                // is being removed may still lead.
                if (replica.Core.Configuration?.IsMember(peer) == true || replica.Descriptor?.Configuration.IsMember(peer) == true)
                {
                    Enter(replica, peer, static (replica, peer) => replica.SupportChanged(peer));
                }
            }
        }

        ScheduleTurn();
    }
}
