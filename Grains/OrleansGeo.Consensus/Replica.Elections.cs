namespace OrleansGeo.Consensus;

// Elections. A replica campaigns only if it has promised nothing, hears a majority of voters, and wins a pre-vote round. When support for
// the leader expires, each voter waits according to its rank (CampaignDelayMicros), so that the preferred one campaigns first. A refusal
// says how long the voter will still support a leader; the candidate tries again when enough of that support has expired.
internal sealed partial class Replica
{
    private const long RetryMicrosMin = 10_000;
    private readonly List<VoteRecord> _votes = [];
    private readonly List<Message> _heldPreVotes = [];
    private MonoTime _electionAt = MonoTime.Forever;
    private bool _missesMajority;
    private bool _askedToResume;

    private readonly record struct VoteRecord(NodeId From, bool Granted, long RemainingMicros, HlcTimestamp Bound);

    private readonly struct VoteValues(List<VoteRecord> votes, long lapsedMicros) : INodeValue
    {
        public long Of(NodeId node)
        {
            foreach (var vote in votes)
            {
                if (vote.From == node)
                {
                    return vote.Granted || (vote.RemainingMicros > 0 && vote.RemainingMicros <= lapsedMicros) ? 1 : -1;
                }
            }

            return 0;
        }
    }

    private readonly struct HeardValues(Replica replica, MonoTime now) : INodeValue
    {
        public long Of(NodeId node) => replica.Heard(node, now) ? 1 : 0;
    }

    /// <summary>How long to wait before campaigning after support for a leader expired: set by rank in the lease preferences.</summary>
    public long CampaignDelayMicros { get; set; }

    /// <summary>The last term for which this replica won a pre-vote. The campaigns of a new range and of a transfer need none.</summary>
    public Term PreVotedTerm { get; private set; }

    private long CampaignDelay => CampaignDelayMicros + (IsWitness ? _settings.WitnessDelayMicros : 0);

    // Thesis §4.2.2: a replica that the newest configuration removes still campaigns until that configuration is committed. It may be the
    // only one whose log can win.
    private bool IsElectable => _log.IsVoterSince(_commit, Self);

    // A node that never had a log of the range has acknowledged nothing, so its empty log is the truth. Its vote is needed if it has missed
    // the split that created the range: only a leader can send it a snapshot. A log that was deleted may have had committed entries.
    private bool MayVote => IsInitialised || _hasNeverHadLog;

    private bool MayCampaign => !IsLeader && IsElectable && !PromiseHolds;

    // The term proves a leadership transfer: the leader of the previous term asked for it and serves no more. By the argument at the top of
    // Replica.cs, neither does any older leader.
    private bool IsBarred(Message request, MonoTime now)
    {
        if (PlantedBug.Is("consensus.fortify-ignored")
            || (request.Kind == MessageKind.Vote && request.Transfer && request.Term > _hard.FortifiedTerm))
        {
            return false;
        }

        return MayHaveGranted(now)
            || (IsLeader ? LeaseUntil(now) > now && !TimeoutNowSent : PromiseHolds && _hard.FortifiedLeader != request.From);
    }

    private void OnVoteRequest(Message request, MonoTime now)
    {
        if (!MayVote)
        {
            return;
        }

        if (request.From == _hard.FortifiedLeader && request.Term > _hard.FortifiedTerm)
        {
            // A node that asks for votes in a newer term no longer leads the older one, and never will again.
            ReleasePromise();
            ReviewElectionTimer(now);
        }

        var isPreVote = request.Kind == MessageKind.PreVote;
        var isFree = isPreVote
            ? request.Term > Term
            : request.Term == Term && (_hard.Vote == request.From || (!_hard.Vote.IsSome && !_leader.IsSome));
        var hasLog = request.LogTerm > _log.LastTerm || (request.LogTerm == _log.LastTerm && request.Index >= LastIndex)
            || PlantedBug.Is("consensus.vote-ignores-log");
        if (!isFree || !hasLog || IsBarred(request, now))
        {
            if (isPreVote && isFree && hasLog && MayGrantSoon(request, now))
            {
                _heldPreVotes.RemoveAll(held => held.From == request.From);
                _heldPreVotes.Add(request);
                return;
            }

            if (isPreVote && !hasLog)
            {
                CampaignSoonAsWitness(request.From, now);
            }

            Refuse(request, now);
            return;
        }

        // Raft §5.2: a node could cast a vote twice if the vote were not durable. A pre-vote promises nothing.
        var reply = new Message
        {
            Kind = isPreVote ? MessageKind.PreVoteReply : MessageKind.VoteReply,
            Range = Range,
            From = Self,
            To = request.From,
            Term = request.Term,
            Bound = isPreVote ? default : _support.DurableLimit,
            Path = request.Path,
        };
        if (isPreVote)
        {
            Effects.SendNow.Add(reply);
            PostponeElection(now.AddMicros((2 * _support.RttMicros(request.From)) + 50_000));
            return;
        }

        SetHardState(_hard with { Vote = request.From });
        (PlantedBug.Is("consensus.vote-not-persisted") ? Effects.SendNow : Effects.SendAfterPersist).Add(reply);
        ArmElection(now, ElectionWait());
    }

    // After a refusal the candidate needs another round trip. If the support that prevents the vote expires sooner, delay the answer until
    // then. If the leader is heard again, send no answer; the candidate's round then times out.
    private bool MayGrantSoon(Message request, MonoTime now) =>
        !IsLeader && PromiseHolds
        && _support.GivenRemainingMicros(_hard.FortifiedLeader, now) <= _support.RttMicros(request.From) + RetryMicrosMin;

    private void AnswerHeldPreVotes(MonoTime now)
    {
        if (_heldPreVotes.Count > 0 && !PromiseHolds)
        {
            Message[] held = [.. _heldPreVotes];
            _heldPreVotes.Clear();
            foreach (var request in held)
            {
                OnVoteRequest(request, now);
            }
        }
    }

    private void Refuse(Message request, MonoTime now)
    {
        var promised = PromiseHolds && _hard.FortifiedLeader != request.From;
        Effects.SendNow.Add(new()
        {
            Kind = request.Kind == MessageKind.PreVote ? MessageKind.PreVoteReply : MessageKind.VoteReply,
            Range = Range,
            From = Self,
            To = request.From,
            Term = Term,
            Reject = true,
            Leader = IsLeader ? Self : promised ? _hard.FortifiedLeader : _leader,
            RemainingMicros = Math.Max(
                promised ? Math.Max(1, _support.GivenRemainingMicros(_hard.FortifiedLeader, now)) : 0,
                MayHaveGranted(now) ? GrantsEnd.MicrosSince(now) : 0),
            Path = request.Path,
        });
        if (promised)
        {
            // The fortified leader may have stepped down, and its message about that may be lost. Ask it; else the promise would block
            // other candidates for as long as its node lives.
            SendResume(_hard.FortifiedLeader);
        }
    }

    private void OnVoteReply(Message reply, MonoTime now)
    {
        var isPreVote = reply.Kind == MessageKind.PreVoteReply;
        if (Role != (isPreVote ? ReplicaRole.PreCandidate : ReplicaRole.Candidate)
            || (!reply.Reject && reply.Term != (isPreVote ? Term.Next : Term)))
        {
            return;
        }

        // An older build may have stored a limit by its wrong clock. The leader would start above it, and carry all clocks along.
        if (reply.Bound.WallMillis > _support.DurableLimit.WallMillis + HlcClock.DefaultMaxAheadMillis
            && !PlantedBug.Is(TrustedWallClock.BugTrustsOwnClock))
        {
            return;
        }

        RecordVote(new(reply.From, !reply.Reject, reply.Reject ? reply.RemainingMicros : 0, reply.Bound));
        if (reply.Reject && reply.Leader.IsSome && reply.Leader != Self && !_askedToResume)
        {
            _askedToResume = true;
            SendResume(reply.Leader);
        }

        switch (Quorum.Count(Configuration!, new VoteValues(_votes, 0)))
        {
            case Tally.Won when isPreVote:
                PreVotedTerm = Term.Next;
                Campaign(false, now);
                break;
            case Tally.Won:
                BecomeLeader(now);
                break;
            case Tally.Lost:
                Role = ReplicaRole.Follower;
                Effects.StatusChanged = true;
                ArmElection(now, RefusedWait());
                break;
            case Tally.Open when reply.Reject && reply.RemainingMicros > 0:
                // The silent voter may be the dead leader. The remaining support of the refusing voter decides when to ask again.
                ArmElection(now, RefusedWait());
                break;
            case Tally.Open:
            default:
                break;
        }
    }

    private void RecordVote(VoteRecord vote)
    {
        var at = _votes.FindIndex(v => v.From == vote.From);
        if (at < 0)
        {
            _votes.Add(vote);
        }
        else if (!_votes[at].Granted)
        {
            _votes[at] = vote;
        }
    }

    // Time until enough support of the refusing voters has expired for a quorum. If none of them reported any, another candidate is ahead.
    private long RefusedWait()
    {
        var wait = long.MaxValue;
        foreach (var vote in _votes)
        {
            if (!vote.Granted && vote.RemainingMicros > 0 && vote.RemainingMicros < wait
                && Quorum.Count(Configuration!, new VoteValues(_votes, vote.RemainingMicros)) != Tally.Lost)
            {
                wait = vote.RemainingMicros;
            }
        }

        return wait == long.MaxValue ? _prng.Between(_settings.ElectionMicros / 2, _settings.ElectionMicros) : wait + RetryMicrosMin;
    }

    /// <summary>Campaigns immediately as the first leader of a new range. Skips the pre-vote: there is no leader to disturb.</summary>
    public void CampaignAtBirth(MonoTime now)
    {
        HurryElection(now);
        WakeElection(now, isFirst: true);
    }

    private void WakeElection(MonoTime now, bool isFirst = false)
    {
        if (now < _electionAt)
        {
            return;
        }

        if (MayHaveGranted(now))
        {
            _electionAt = GrantsEnd;
            return;
        }

        _electionAt = MonoTime.Forever;
        if (!MayCampaign)
        {
            if (Role is ReplicaRole.Candidate or ReplicaRole.PreCandidate)
            {
                Role = ReplicaRole.Follower;
                Effects.StatusChanged = true;
            }

            return;
        }

        // Ongaro's thesis §6.2, applied to candidates: one that cannot win must not disturb others with pre-votes.
        if (!Quorum.Has(Configuration!, new HeardValues(this, now)))
        {
            _missesMajority = true;
            ArmElection(now, ElectionWait());
            return;
        }

        _missesMajority = false;
        if (isFirst || StartRound())
        {
            Campaign(false, now);
            return;
        }

        Role = ReplicaRole.PreCandidate;
        Effects.StatusChanged = true;
        ArmElection(now, RoundWait(now));
        AskForVotes(MessageKind.PreVote, Term.Next, false);
    }

    private void Campaign(bool transfer, MonoTime now)
    {
        Invariant.Holds(!IsLeader && IsElectable && !MayHaveGranted(now));
        SetHardState(_hard with { Term = Term.Next, Vote = Self });
        Role = ReplicaRole.Candidate;
        _leader = NodeId.None;
        _defortifyAt = MonoTime.Forever;
        Effects.StatusChanged = true;
        ArmElection(now, RoundWait(now));
        if (StartRound())
        {
            Effects.SendAfterPersist.Add(NewMessage(MessageKind.VoteReply, Self));
            return;
        }

        AskForVotes(MessageKind.Vote, Term, transfer);
    }

    // Returns true if this replica is a quorum by itself.
    private bool StartRound()
    {
        _votes.Clear();
        _askedToResume = false;
        RecordVote(new(Self, true, 0, default));
        return Quorum.Count(Configuration!, new VoteValues(_votes, 0)) == Tally.Won;
    }

    // Both kinds of request say that this replica leads no older term, and so release promises. Its term must be durable first; otherwise
    // it could lead an older term again after a crash.
    private void AskForVotes(MessageKind kind, Term term, bool transfer)
    {
        foreach (var node in Configuration!.Members())
        {
            if (node != Self && Configuration.IsVoter(node))
            {
                Effects.SendAfterPersist.Add(new()
                {
                    Kind = kind,
                    Range = Range,
                    From = Self,
                    To = node,
                    Term = term,
                    Index = LastIndex,
                    LogTerm = _log.LastTerm,
                    Transfer = transfer,
                });
            }
        }
    }

    private void FollowerSupportChanged(NodeId peer, MonoTime now)
    {
        AnswerHeldPreVotes(now);
        if ((peer == _hard.FortifiedLeader || peer == _leader) && MayCampaign && Role == ReplicaRole.Follower
            && (_support.Given(peer) is null || peer == _hard.FortifiedLeader))
        {
            HurryElection(now.AddMicros(CampaignDelay));
        }
        else if (_missesMajority && MayCampaign && Role == ReplicaRole.Follower && Quorum.Has(Configuration!, new HeardValues(this, now)))
        {
            _missesMajority = false;
            HurryElection(now.AddMicros(CampaignDelay));
        }

        ReviewElectionTimer(now);
    }

    private void ReviewElectionTimer(MonoTime now)
    {
        if (Role == ReplicaRole.Follower && !MayCampaign)
        {
            _electionAt = MonoTime.Forever;
        }
        else if (_electionAt == MonoTime.Forever && MayCampaign)
        {
            ArmElection(now, ElectionWait());
        }

        ReviewResumeTimer(now);
    }

    // The leader with this replica's promise may have stepped down, and its notice may be lost. A removed leader cannot repeat the notice.
    // So a replica that knows no leader, or whose leader is no longer a voter, starts the timer itself.
    private void ReviewResumeTimer(MonoTime now)
    {
        if (_resumeAt == MonoTime.Forever && !IsLeader && (!_leader.IsSome || Configuration?.IsVoter(_leader) == false) && PromiseHolds)
        {
            _resumeAt = now.AddMicros(ElectionWait());
        }
    }

    private long ElectionWait() => _prng.Between(_settings.ElectionMicros, 2 * _settings.ElectionMicros);

    private long RoundWait(MonoTime now)
    {
        long rtt = 0;
        foreach (var node in Configuration!.Members())
        {
            rtt = node != Self && Heard(node, now) ? Math.Max(rtt, _support.RttMicros(node)) : rtt;
        }

        return (2 * rtt) + 100_000 + _prng.Below((_settings.ElectionMicros / 2) + 1);
    }

    private void ArmElection(MonoTime now, long waitMicros) =>
        _electionAt = IsLeader || !IsElectable ? MonoTime.Forever : now.AddMicros(Math.Max(0, waitMicros));

    private void HurryElection(MonoTime at) => _electionAt = MonoTime.Min(_electionAt, at);

    private void PostponeElection(MonoTime until)
    {
        if (_electionAt != MonoTime.Forever && Role == ReplicaRole.Follower)
        {
            _electionAt = MonoTime.Max(_electionAt, until);
        }
    }
}
