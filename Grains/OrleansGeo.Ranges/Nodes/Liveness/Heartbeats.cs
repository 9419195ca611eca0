namespace OrleansGeo.Ranges;

/// <summary>Performs the effects of store liveness on this node, and tells the replicas when support or a bound has changed.</summary>
internal sealed class Heartbeats(Node node, HlcTimestamp storedLimit)
{
    private readonly List<RangeReplica> _awaitingBound = [];
    private HlcTimestamp _storedLimit = storedLimit;

    public void Schedule() => node.Timers.At(node.Liveness.NextWake, Tick);

    public void BeatIfDue()
    {
        var now = node.Clock.Mono();
        if (node.Liveness.NextWake <= now && !node.Admission.IsPending)
        {
            node.Liveness.Tick(now, node.Clock.Peek(), node.Turns.IsStorageHealthy(), node.Clock.PhysicalMillis());

            // Every tick requests a sync, so that the storage of an idle node is known to work.
            node.Turn.NeedsSync();
            node.Turns.Hurry();
        }
    }

    /// <summary>Registers a leader whose requests are above its bound. It retries them as soon as a bound moves.</summary>
    public void AwaitBound(RangeReplica replica, HlcTimestamp bound)
    {
        if (!_awaitingBound.Contains(replica))
        {
            _awaitingBound.Add(replica);
        }

        node.Liveness.HurryBound(bound, node.Clock.Mono(), node.Clock.Peek(), node.Clock.PhysicalMillis());
        BeatIfDue();
    }

    // Never call this inside a turn: see ParkedRequests.Serve.
    public void BoundsMayHaveMoved()
    {
        if (_awaitingBound.Count == 0)
        {
            return;
        }

        RangeReplica[] waiting = [.. _awaitingBound];
        _awaitingBound.Clear();
        foreach (var replica in waiting)
        {
            node.Enter(replica, 0, static (replica, _) => replica.Sequencer.Parked.Serve());
        }
    }

    // First tell the replicas of every support that has lapsed: their leases may rest on it.
    public void AnswerLeaseRequest(NodeId from, GlobalReadLeaseRequest ask)
    {
        var now = node.Clock.Mono();
        BeatIfDue();
        PerformEffects();
        node.ScheduleTurn();
        node.GlobalReadLeases.Answer(from, ask, now);
    }

    public void PerformEffects()
    {
        var effects = node.Liveness.Effects;
        while (!effects.IsEmpty)
        {
            foreach (var message in effects.SendNow)
            {
                if (!message.IsReply)
                {
                    node.IncomingRequests.Ages.HeartbeatSent(message.SentAt, message.Clock);
                }

                node.Messages.SendNow(message);
            }

            if (effects.HasPersist)
            {
                foreach (var record in effects.Records)
                {
                    NodeStore.PutSupport(node.Turn.Batch, record, node.Turn.Buffer);
                }

                if (effects.Limit is { } limit && limit > _storedLimit)
                {
                    _storedLimit = limit;
                    NodeStore.PutLimit(node.Turn.Batch, limit, node.Turn.Buffer);
                }

                node.Turn.Sync.LivenessTokens.Add(effects.Token);
                node.Turn.NeedsSync();
            }

            node.Turn.Sync.Liveness.AddRange(effects.SendAfterPersist);
            if (effects.SendAfterPersist.Count > 0)
            {
                node.Turn.NeedsSync();
            }

            NodeId[] changed = [.. effects.Changed];
            effects.Clear();
            if (changed.Length > 0)
            {
                SupportChanged(changed);
            }
        }
    }

    private void Tick()
    {
        if (node.IsStopped)
        {
            return;
        }

        node.ClockMeasurement.Run();
        BeatIfDue();
        Schedule();
    }

    private void SupportChanged(NodeId[] peers)
    {
        node.ClockMeasurement.Hurry();
        foreach (var peer in peers)
        {
            if (!node.IsLive(peer))
            {
                node.Counters.PeersSilenced += node.LastHeardMicros(peer) is null ? 0 : 1;
                node.Calls.FailAllTo(peer);
            }
        }

        foreach (var replica in node.Replicas.Values)
        {
            foreach (var peer in peers)
            {
                // A member that is being added is asked for its promise now; otherwise that would wait for its next change. A member that
                // is being removed may still lead.
                if (replica.Core.Configuration?.IsMember(peer) == true || replica.Descriptor?.Configuration.IsMember(peer) == true)
                {
                    node.Enter(replica, peer, static (replica, peer) => replica.SupportChanged(peer));
                }
            }
        }

        node.ScheduleTurn();
    }
}
