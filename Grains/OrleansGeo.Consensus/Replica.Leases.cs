namespace OrleansGeo.Consensus;

// Fortification, lease, bound, check-quorum. Replica.cs explains at its top why the lease is safe; Bound explains why the bound is safe.
internal sealed partial class Replica
{
    /// <summary>Test builds only: a replica that does not lead withdraws promises for its own term, which it may still win.</summary>
    public const string BugDefortifiesOwnTerm = "consensus.defortifies-own-term";

    private const long DefortifyMicros = 200_000;
    private const int DefortifyBackoffMax = 4;
    private MonoTime _leaseCheckAt = MonoTime.Forever;
    private MonoTime _defortifyAt = MonoTime.Forever;
    private MonoTime _resumeAt = MonoTime.Forever;
    private int _defortifyBackoff;
    private List<NodeId> _defortifyTo = [];
    private Term _ledTerm;
    private HlcTimestamp _votedBound;
    private HlcTimestamp _exposedBound;
    private LogIndex _leaderStart;

    private readonly struct LeaseValues(Replica replica) : INodeValue
    {
        public long Of(NodeId node) =>
            node == replica.Self ? long.MaxValue
            : replica.IsFortifiedBy(node) ? replica._support.Received(node).Until.Micros
            : long.MinValue;
    }

    private readonly struct BoundValues(Replica replica) : INodeValue
    {
        public long Of(NodeId node) => (long)Math.Min(long.MaxValue, Acknowledged(node).Value);

        private HlcTimestamp Acknowledged(NodeId node) =>
            node == replica.Self ? replica._support.DurableLimit
            : replica.IsFortifiedBy(node) ? replica._support.AcknowledgedBound(node)
            : HlcTimestamp.Zero;
    }

    /// <summary>True once this leader has applied its first entry: its state then contains everything committed in earlier terms.</summary>
    public bool LeaderStartApplied => IsLeader && _applied >= _leaderStart;

    /// <summary>
    /// True if this replica may answer from its own state now. Check it after computing the answer, so that a process does not answer after
    /// a pause.
    /// </summary>
    public bool MayServe(MonoTime now) => IsLeader && !IsTransferring && !IsWitness
        && (LeaderStartApplied || PlantedBug.Is("consensus.serve-before-leader-start"))
        && LeaseUntil(now) > now;

    /// <summary>When the lease ends on this node's clock; Never if it does not hold now, Forever for a single voter.</summary>
    public MonoTime LeaseUntil(MonoTime now)
    {
        if (!IsLeader)
        {
            return MonoTime.Never;
        }

        var until = Quorum.Reached(Configuration!, new LeaseValues(this));
        if (until != long.MinValue && PlantedBug.Is("consensus.count-stale-lease"))
        {
            return MonoTime.Forever;
        }

        return until >= MonoTime.Forever.Micros ? MonoTime.Forever : until > now.Micros ? new(until) : MonoTime.Never;
    }

    /// <summary>
    /// The highest timestamp at which this leader may serve: a majority of every half has durably reserved it.
    /// <para>
    /// Only a peer that is fortified at the epoch of its acknowledgement counts. A peer that never promised may have voted for the next
    /// leader, with a lower limit, before it acknowledged this bound. A fortified peer acknowledges at epoch e before it withdraws e.
    /// Limits and withdrawals become durable in order, so its vote carries at least the bound that it acknowledged. Every quorum of votes
    /// intersects the quorum of acknowledgements, so the next leader's <see cref="VotedBound"/> is at or above every bound under which this
    /// one served.
    /// </para>
    /// </summary>
    public HlcTimestamp Bound
    {
        get
        {
            if (!IsLeader)
            {
                return HlcTimestamp.Zero;
            }

            // This replica may serve under each returned bound. A change of voters must not forget it (see TryLeaveJoint).
            var bound = QuorumBound();
            _exposedBound = HlcTimestamp.Later(_exposedBound, bound);
            return bound;
        }
    }

    /// <summary>
    /// At a leader: at or above every timestamp at which an earlier leader served. This leader's clock and timestamp cache start above it.
    /// </summary>
    public HlcTimestamp VotedBound => IsLeader && !PlantedBug.Is("consensus.bound-ignored") ? _votedBound : HlcTimestamp.Zero;

    private bool PromiseHolds => _hard.FortifiedLeader.IsSome && _hard.FortifiedLeader != Self
        && _support.Given(_hard.FortifiedLeader) == _hard.FortifiedEpoch;

    /// <summary>
    /// Stops leading permanently in this term, and releases the followers' promises. For a replica that will be removed or must not lead.
    /// </summary>
    public void StepDown(MonoTime now)
    {
        if (!IsLeader)
        {
            return;
        }

        BecomeFollower(Term, NodeId.None, now);
        _defortifyAt = now;
        WakeDefortify(now);
    }

    private HlcTimestamp QuorumBound() => new((ulong)Math.Max(0, Quorum.Reached(Configuration!, new BoundValues(this))));

    private bool IsFortifiedBy(NodeId node) => FindPeer(node) is { Fortified: { } epoch } && _support.Received(node).Epoch == epoch;

    private void BecomeLeader(MonoTime now)
    {
        Invariant.Holds(Role == ReplicaRole.Candidate && _hard.Vote == Self);
        _votedBound = _support.DurableLimit;
        foreach (var vote in _votes)
        {
            _votedBound = vote.Granted ? HlcTimestamp.Later(_votedBound, vote.Bound) : _votedBound;
        }

        Role = ReplicaRole.Leader;
        _ledTerm = Term;
        _leader = Self;
        _votes.Clear();
        _exposedBound = _votedBound;
        _electionAt = _resumeAt = _defortifyAt = MonoTime.Forever;
        ReleasePromiseToOlderLeader();
        Effects.StatusChanged = true;
        StartPeers();
        AppendOwn(EntryKind.LeaderStart, default);
        _leaderStart = LastIndex;
        _truncation.Highest = LastIndex;
        _leaseCheckAt = now.AddMicros(_settings.SupportMicros);
        foreach (var peer in _peers)
        {
            RequestFortify(peer, now);
        }

        ReviewLease(now);
        TransferFromWitness(now);
    }

    private void EndLeadership()
    {
        _peers.Clear();
        _transfer = null;
        _pendingTransferTo = NodeId.None;
        _holders.Clear();
        _commitWatch.End();
        _leaseCheckAt = _leaveJointAt = MonoTime.Forever;
        _votedBound = _exposedBound = HlcTimestamp.Zero;
        _uncommittedBytes = 0;
        _hasUnsent = false;
    }

    private void OnFortify(Message request, MonoTime now)
    {
        if (request.Term < Term)
        {
            Effects.SendNow.Add(FortifyAnswer(request, true));
            return;
        }

        FollowLeader(request.From, now);
        if (_support.Given(request.From) != request.Epoch)
        {
            Effects.SendNow.Add(FortifyAnswer(request, true));
            return;
        }

        SetHardState(_hard with { FortifiedLeader = request.From, FortifiedEpoch = request.Epoch, FortifiedTerm = Term });
        Effects.SendAfterPersist.Add(FortifyAnswer(request, false));
        ReviewElectionTimer(now);
    }

    private Message FortifyAnswer(Message request, bool reject) => new()
    {
        Kind = MessageKind.FortifyReply,
        Range = Range,
        From = Self,
        To = request.From,
        Term = Term,
        Epoch = request.Epoch,
        Reject = reject,
    };

    private void OnFortifyReply(Message reply, MonoTime now)
    {
        if (!IsLeader || reply.Term != Term || FindPeer(reply.From) is not { } peer)
        {
            return;
        }

        peer.FortifyDone();
        if (!reply.Reject)
        {
            peer.Fortified = reply.Epoch;
        }

        if (_support.Received(peer.Peer).Epoch != reply.Epoch)
        {
            RequestFortify(peer, now);
        }

        Effects.StatusChanged = true;
        ReviewLease(now);
        TryLeaveJoint(now);
    }

    private void RequestFortify(PeerProgress peer, MonoTime now)
    {
        var (epoch, until) = _support.Received(peer.Peer);
        if (until <= now || peer.Fortified == epoch)
        {
            peer.FortifyDone();
            return;
        }

        Effects.SendNow.Add(new()
        {
            Kind = MessageKind.Fortify,
            Range = Range,
            From = Self,
            To = peer.Peer,
            Term = Term,
            Epoch = epoch,
        });
        peer.FortifySent(now, _support.RttMicros(peer.Peer));
    }

    // A promise is void once the leader of a newer term is seen: that leader's votes intersected every quorum of the older one.
    private void ReleasePromiseToOlderLeader()
    {
        if (_hard.FortifiedTerm < Term)
        {
            ReleasePromise();
        }
    }

    private void ReleasePromise() =>
        SetHardState(_hard with { FortifiedLeader = NodeId.None, FortifiedEpoch = default, FortifiedTerm = default });

    private void OnDefortify(Message message, MonoTime now)
    {
        if (_hard.FortifiedLeader == message.From && _hard.FortifiedTerm <= message.Term)
        {
            ReleasePromise();
        }

        if (_leader == message.From && message.Term == Term && !IsLeader)
        {
            _leader = NodeId.None;
            Effects.StatusChanged = true;
            if (MayCampaign && Role == ReplicaRole.Follower)
            {
                HurryElection(now.AddMicros(CampaignDelay));
            }
        }

        ReviewElectionTimer(now);
    }

    /// <summary>
    /// Releases the followers' promises for a term that this replica led, once none of its read grants can still live. <see cref="Wake"/>
    /// calls it. It is also the only work left for a stopped replica.
    /// </summary>
    public void WakeDefortify(MonoTime now)
    {
        if (now < _defortifyAt)
        {
            return;
        }

        if (MayHaveGranted(now))
        {
            _defortifyAt = GrantsEnd;
            return;
        }

        _defortifyTo.ForEach(node => Effects.SendNow.Add(NewDefortify(node, _ledTerm)));

        _defortifyAt = now.AddMicros(DefortifyMicros << _defortifyBackoff);
        _defortifyBackoff = Math.Min(_defortifyBackoff + 1, DefortifyBackoffMax);
    }

    private void ReviewLease(MonoTime now)
    {
        if (LeaseUntil(now) > now)
        {
            _leaseCheckAt = MonoTime.Forever;
        }
        else if (_leaseCheckAt == MonoTime.Forever)
        {
            _leaseCheckAt = now.AddMicros(_settings.SupportMicros);
        }
    }

    private void WakeLease(MonoTime now)
    {
        if (now < _leaseCheckAt)
        {
            return;
        }

        // Check-quorum: a leader without a quorum lease for D releases its followers. SupportChanged reports when a lease expires.
        if (LeaseUntil(now) > now)
        {
            _leaseCheckAt = MonoTime.Forever;
            return;
        }

        StepDown(now);
    }

    private void LeaderSupportChanged(NodeId peer, MonoTime now)
    {
        Effects.StatusChanged = true;
        ReviewLease(now);
        if (FindPeer(peer) is not { } progress)
        {
            return;
        }

        RequestFortify(progress, now);
        if (Heard(peer, now) && (progress.State != ProgressState.Replicate || progress.Match < LastIndex || progress.AckedCommit < _commit))
        {
            progress.Restart();
            _hasUnsent = true;
        }
    }

    // Withdraws the promises for a term that this replica led. A term is led only once, so this stays true if it arrives late.
    private Message NewDefortify(NodeId to, Term led) =>
        new() { Kind = MessageKind.Defortify, Range = Range, From = Self, To = to, Term = led };

    // The answer may arrive late, so it must not name a term that this replica can still win. A node of the previous version names its own
    // term, in which this replica may be a candidate. A follower of that term campaigns only in later terms, once the term is durable.
    // While a read grant may live, do not answer; the sender asks again.
    private void OnResume(Message message, MonoTime now)
    {
        if (!IsLeader && !MayHaveGranted(now) && (Role != ReplicaRole.Candidate || message.Term < Term))
        {
            Effects.SendAfterPersist.Add(NewDefortify(message.From, PlantedBug.Is(BugDefortifiesOwnTerm) ? Term : message.Term));
        }

        if (!IsLeader || FindPeer(message.From) is not { } peer)
        {
            return;
        }

        RequestFortify(peer, now);
        if (peer.State != ProgressState.Replicate || message.Commit < peer.AckedCommit)
        {
            peer.Restart();
            _hasUnsent = true;
        }
        else
        {
            SendAppend(peer, now, true);
        }
    }

    // Also asks the receiver whether it still leads. Names the term that the receiver is known to have led, or none if that is hearsay.
    private void SendResume(NodeId to) => Effects.SendNow.Add(new()
    {
        Kind = MessageKind.Resume,
        Range = Range,
        From = Self,
        To = to,
        Term = to == _hard.FortifiedLeader ? _hard.FortifiedTerm : to == _leader ? Term : default,
        Commit = _commit,
    });

    // A restarted replica knows less of the commit index than its leader assumes, and the leader of an idle range would never send it.
    private void WakeResume(MonoTime now)
    {
        if (now < _resumeAt)
        {
            return;
        }

        if (IsLeader || !IsInitialised)
        {
            _resumeAt = MonoTime.Forever;
            return;
        }

        var promised = PromiseHolds ? _hard.FortifiedLeader : NodeId.None;
        var to = _leader.IsSome ? _leader : promised;
        if (!to.IsSome && IsElectable)
        {
            // A voter without a leader finds one by campaigning.
            _resumeAt = MonoTime.Forever;
            return;
        }

        _resumeAt = now.AddMicros(ElectionWait());
        foreach (var node in to.IsSome ? [to] : Configuration!.Members())
        {
            if (node != Self)
            {
                SendResume(node);
            }
        }
    }
}
