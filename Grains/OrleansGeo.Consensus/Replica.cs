namespace OrleansGeo.Consensus;

/// <summary>
/// The replica of one range on one node: Raft (Ongaro's thesis) with leases based on store liveness. It takes inputs and returns effects;
/// it reads no clock and never blocks. One thread may use it at a time. After each batch of inputs the engine calls <see cref="Flush"/> and
/// drains <see cref="Effects"/>.
/// <para>
/// Why at most one replica can serve at any true time. Let L lead term t. L serves only while a majority Q of every half in effect (i) has
/// durably promised, at support epoch e, to vote for no other node while it supports L's node at e, and (ii) supports L's node at e now. L
/// relies on (ii) until its own send time + D(1-ρ), which true time reaches before the supporter's receipt + D. Let N win a later term. N's
/// voters and Q share a node G. G cannot have voted before it promised in t: its term would have been above t, and it would have refused
/// the promise. So G voted after one of these events: G durably withdrew e, after (ii) had ended for L; L asked for the vote in a transfer,
/// after which L serves nothing in t; L released the promise, having stepped down first; or G saw the leader of a term above t, to which
/// the same argument applies. Each event is after the last time that L serves in t. A restart changes nothing: promise and epoch are
/// durable, and support is assumed to be given for D after a restart.
/// </para>
/// <para>
/// Why a new leader knows every bound under which an older one served: see <see cref="Bound"/>. Why logs agree: Raft §5.3, §5.4. Each rule
/// is enforced in one place, marked by its planted bug.
/// </para>
/// <para>
/// A message may be addressed to <see cref="Self"/>; the engine then returns it to this replica. A replica that is a quorum by itself votes
/// for itself through <see cref="ReplicaEffects.SendAfterPersist"/>, so that its term is durable before any other node learns of it.
/// </para>
/// </summary>
internal sealed partial class Replica
{
    private readonly ReplicaSettings _settings;
    private readonly ISupportView _support;
    private readonly Prng _prng;
    private readonly ReplicaLog _log;
    private readonly bool _hasNeverHadLog;
    private HardState _hard;
    private NodeId _leader;
    private LogIndex _commit;
    private LogIndex _emitted;
    private LogIndex _applied;
    private LogIndex _durable;

    /// <summary>Starts from the durable state. The first call of <see cref="Wake"/> is due at <see cref="NextWake"/>.</summary>
    public Replica(ReplicaSettings settings, RestoredReplica restored, ISupportView support, Prng prng, MonoTime now)
    {
        _settings = settings;
        _support = support;
        _prng = prng;
        _log = new(restored);
        _commitWatch = new(settings.StalledLeaderMicros);
        _hard = restored.HardState;
        Invariant.Holds(restored.Applied >= restored.Truncated && restored.Applied <= _log.LastIndex);
        Invariant.Holds(_hard.Term >= _log.LastTerm);
        _commit = _emitted = _applied = restored.Applied;
        _durable = _log.LastIndex;
        IsLogOnly = restored.IsLogOnly;
        _hasNeverHadLog = restored.HasNeverHadLog;
        if (_hard.FortifiedTerm == _hard.Term && _hard.FortifiedLeader != Self)
        {
            _leader = _hard.FortifiedLeader;
        }

        _resumeAt = IsInitialised && (_leader.IsSome || !IsElectable) ? now : MonoTime.Forever;
        ReviewElectionTimer(now);
    }

    /// <summary>The effects of the last inputs. The engine performs and clears them.</summary>
    public ReplicaEffects Effects { get; } = new();

    /// <summary>The range.</summary>
    public RangeId Range => _settings.Range;

    /// <summary>This replica's node.</summary>
    public NodeId Self => _settings.Self;

    /// <summary>The current term.</summary>
    public Term Term => _hard.Term;

    /// <summary>The votes and promises that this replica must remember, as of its last step.</summary>
    public HardState HardState => _hard;

    /// <summary>The role in the current term.</summary>
    public ReplicaRole Role { get; private set; }

    /// <summary>The leader of the current term, or none if not known.</summary>
    public NodeId Leader => _leader;

    /// <summary>The index of the first stored entry, if there is one.</summary>
    public LogIndex FirstIndex => _log.FirstIndex;

    /// <summary>The index of the last entry.</summary>
    public LogIndex LastIndex => _log.LastIndex;

    /// <summary>The index of the last entry known to be committed.</summary>
    public LogIndex CommitIndex => _commit;

    /// <summary>The index of the last entry that the engine applied.</summary>
    public LogIndex AppliedIndex => _applied;

    /// <summary>The newest configuration in the log, which is the one in effect; null before the first snapshot.</summary>
    public Configuration? Configuration => _log.Configuration;

    /// <summary>The log index of that configuration.</summary>
    public LogIndex ConfigurationIndex => _log.ConfigurationIndex;

    /// <summary>True once there is a configuration; until then the replica does not campaign.</summary>
    public bool IsInitialised => _log.Configuration is not null;

    /// <summary>True while this replica leads its term.</summary>
    public bool IsLeader => Role == ReplicaRole.Leader;

    /// <summary>Bytes of the log kept in memory.</summary>
    public long LogBytes => _log.Bytes;

    private bool IsVoter => Configuration?.IsVoter(Self) ?? false;

    /// <summary>The earliest time at which <see cref="Wake"/> has something to do; Forever if no timer runs.</summary>
    public MonoTime NextWake
    {
        get
        {
            var wake = MonoTime.Min(MonoTime.Min(_electionAt, _resumeAt), MonoTime.Min(_defortifyAt, _leaseCheckAt));
            wake = MonoTime.Min(wake, MonoTime.Min(_leaveJointAt, _transfer?.WakeAt ?? MonoTime.Forever));
            wake = MonoTime.Min(wake, MonoTime.Min(NextGrantWake(), _commitWatch.NextWake));
            foreach (var peer in _peers)
            {
                wake = MonoTime.Min(wake, MonoTime.Min(peer.RetransmitAt, MonoTime.Min(peer.FortifyAt, peer.StateAt)));
            }

            return wake;
        }
    }

    /// <summary>The term of an entry, or term 0 if this replica does not know it.</summary>
    public Term TermAt(LogIndex index) => _log.TryTermAt(index, out var term) ? term : default;

    /// <summary>The configuration in effect at an index that is still stored, or at the last removed one.</summary>
    public Configuration? ConfigurationAt(LogIndex index) => _log.ConfigurationAt(index);

    /// <summary>The entries after an index that is still stored.</summary>
    public IEnumerable<LogEntry> EntriesBehind(LogIndex index)
    {
        for (var at = index.Next; at <= LastIndex; at = at.Next)
        {
            yield return _log[at];
        }
    }

    /// <summary>Handles a message for this range.</summary>
    public void Receive(Message message, MonoTime now)
    {
        Invariant.Holds(message.Range == Range && message.To == Self);
        if (message.Term > Term && !AdoptNewerTerm(message, now))
        {
            return;
        }

        switch (message.Kind)
        {
            case MessageKind.Append:
                OnAppend(message, now);
                break;
            case MessageKind.AppendReply:
                OnAppendReply(message, now);
                break;
            case MessageKind.PreVote:
            case MessageKind.Vote:
                OnVoteRequest(message, now);
                break;
            case MessageKind.PreVoteReply:
            case MessageKind.VoteReply:
                OnVoteReply(message, now);
                break;
            case MessageKind.Fortify:
                OnFortify(message, now);
                break;
            case MessageKind.FortifyReply:
                OnFortifyReply(message, now);
                break;
            case MessageKind.Defortify:
                OnDefortify(message, now);
                break;
            case MessageKind.TimeoutNow:
                OnTimeoutNow(message, now);
                break;
            case MessageKind.Resume:
                OnResume(message, now);
                break;
            case MessageKind.SnapshotOffer:
                OnSnapshotOffer(message, now);
                break;
            default:
                Invariant.Fail($"unknown message kind {message.Kind}");
                break;
        }
    }

    /// <summary>Runs the timers that are due. Call it at <see cref="NextWake"/>; an extra call does no harm.</summary>
    public void Wake(MonoTime now)
    {
        WakeElection(now);
        WakeResume(now);
        WakeDefortify(now);
        if (IsLeader)
        {
            WakeLease(now);
        }

        if (IsLeader)
        {
            WakeGrants(now);
        }

        if (IsLeader)
        {
            WakeTransfer(now);
        }

        if (IsLeader)
        {
            WakeCommitWatch(now);
        }

        if (IsLeader)
        {
            WakePeers(now);
            TryLeaveJoint(now);
        }
    }

    /// <summary>
    /// Handles a change of support between this node and a peer, in either direction: a new epoch, an expiry, a return, or a change of
    /// <see cref="ISupportView.Hears"/>.
    /// </summary>
    public void SupportChanged(NodeId peer, MonoTime now)
    {
        if (IsLeader)
        {
            LeaderSupportChanged(peer, now);
        }
        else
        {
            FollowerSupportChanged(peer, now);
        }
    }

    /// <summary>
    /// Handles that a batch whose last entry was (term, upTo) is durable. Only now may this node count itself for these entries (thesis
    /// §10.2.1). Does nothing if that entry was replaced in the meantime.
    /// </summary>
    public void Persisted(Term term, LogIndex upTo, MonoTime now)
    {
        if (upTo <= _durable || !_log.Matches(upTo, term))
        {
            return;
        }

        _durable = upTo;
        if (IsLeader)
        {
            TryCommit(null, now);
        }
    }

    /// <summary>Handles that the engine applied committed entries up to an index.</summary>
    public void Applied(LogIndex index, MonoTime now)
    {
        if (index <= _applied)
        {
            return;
        }

        Invariant.Holds(index <= _emitted);
        var couldServe = LeaderStartApplied;
        _applied = index;
        Effects.StatusChanged |= LeaderStartApplied != couldServe;
    }

    /// <summary>Handles that the engine removed stored entries up to an applied index.</summary>
    public void Compact(LogIndex upTo)
    {
        Invariant.Holds(upTo <= _applied);
        _log.Compact(upTo);
    }

    /// <summary>
    /// The index up to which the engine may compact the log. A log of at most <paramref name="bytesMax"/> is not compacted; a longer one is
    /// compacted to half of that. A leader keeps the entries that a reachable peer still needs, up to four times the limit. Entries needed
    /// after a snapshot are kept up to <paramref name="snapshotBytesMax"/>: by the leader for its peers, and by a replica that receives a
    /// snapshot and keeps its own log, from <paramref name="neededFrom"/> on. In a range with a witness, the leader sets a limit too.
    /// With <paramref name="halves"/>, a shorter log is compacted too, to half of its size.
    /// </summary>
    public LogIndex CompactableIndex(long bytesMax, long snapshotBytesMax, LogIndex? neededFrom, MonoTime now, bool halves = false)
    {
        var (bytes, keptBytes) = (_log.Bytes + _log.UnloadedBytes, Math.Min(_log.Bytes, bytesMax) / 2);
        if (bytes <= bytesMax && !halves)
        {
            return _log.Truncated;
        }

        var limit = KeepsLogForVoters ? LogIndex.Min(_applied, _truncation.Allowed) : _applied;
        if (neededFrom is { } needed && bytes <= snapshotBytesMax)
        {
            limit = LogIndex.Min(limit, needed.Previous);
        }

        foreach (var peer in Peers)
        {
            var (isExpected, from) = peer.State == ProgressState.Snapshot
                ? (now < peer.SnapshotUntil, peer.SnapshotIndex ?? default) : (Heard(peer.Peer, now), peer.Match);
            if (isExpected && bytes <= (peer.SnapshotIndex is null ? 4 * bytesMax : snapshotBytesMax))
            {
                limit = LogIndex.Min(limit, from);
            }
        }

        var upTo = LogIndex.Max(_log.Truncated, LogIndex.Min(limit, _log.Unloaded));
        bytes -= _log.UnloadedBytesUpTo(upTo);
        while (upTo < limit && bytes > keptBytes)
        {
            upTo = upTo.Next;
            bytes -= ReplicaLog.SizeOf(_log[upTo]);
        }

        if (bytes <= 4 * bytesMax)
        {
            // The peer received its snapshot and has caught up so far that the lower limit is enough.
            _peers.FindAll(static peer => peer.State == ProgressState.Replicate).ForEach(static peer => peer.SnapshotIndex = null);
        }

        return upTo;
    }

    private bool Heard(NodeId peer, MonoTime now) => peer == Self || _support.Hears(peer, now);

    // True if the message must still be handled. A message with a newer term ends an older leadership, with two exceptions. A pre-vote asks
    // about a term that does not exist yet. A vote request that this replica promised to refuse must not disturb its leader (thesis
    // §4.2.3).
    private bool AdoptNewerTerm(Message message, MonoTime now)
    {
        switch (message.Kind)
        {
            case MessageKind.PreVote:
            case MessageKind.PreVoteReply when !message.Reject:
                return true;
            case MessageKind.Vote when !MayVote:
                return false;
            case MessageKind.Vote when IsBarred(message, now):
                Refuse(message, now);
                return false;
            case MessageKind.Append or MessageKind.Fortify or MessageKind.SnapshotOffer or MessageKind.TimeoutNow:
                BecomeFollower(message.Term, message.From, now);
                return true;
            default:
                BecomeFollower(message.Term, NodeId.None, now);
                return true;
        }
    }

    private void BecomeFollower(Term term, NodeId leader, MonoTime now)
    {
        Invariant.Holds(term >= Term);
        var led = IsLeader;
        var asked = TimeoutNowSent;
        var newTerm = term > Term;
        if (newTerm)
        {
            SetHardState(_hard with { Term = term, Vote = NodeId.None });
        }

        if (led)
        {
            // The candidate that deposed this leader may lose its election. A voter that never learns of the newer term would then keep its
            // promise for as long as this node lives. So repeat the release until a newer leader is known; a newer term is not enough.
            _defortifyTo = [.. _peers.Select(p => p.Peer)];
            _defortifyBackoff = 0;
            _defortifyAt = now.AddMicros(DefortifyMicros);
            EndLeadership();
        }

        if (leader.IsSome)
        {
            _defortifyAt = MonoTime.Forever;
            EndPresumedGrants(now);
        }

        Effects.StatusChanged |= newTerm || Role != ReplicaRole.Follower || _leader != leader;
        Role = ReplicaRole.Follower;
        _leader = leader;
        _votes.Clear();
        if (leader.IsSome)
        {
            _heldPreVotes.Clear();
            ReleasePromiseToOlderLeader();
        }

        if (led)
        {
            // The node that deposed this leader may be about to win, most likely if this leader asked it to campaign. Give it time.
            ArmElection(now, asked ? ElectionWait() : CampaignDelay + (newTerm ? RoundWait(now) : 0));
        }
        else if (newTerm || leader.IsSome)
        {
            _electionAt = MonoTime.Forever;
        }

        ReviewElectionTimer(now);
    }

    private void SetHardState(HardState state)
    {
        Invariant.Holds(state.Term >= _hard.Term);
        if (state != _hard)
        {
            _hard = state;
            Effects.HardState = state;
        }
    }

    private Message NewMessage(MessageKind kind, NodeId to) => new() { Kind = kind, Range = Range, From = Self, To = to, Term = Term };

    private void EmitCommitted()
    {
        while (_emitted < _commit)
        {
            _emitted = _emitted.Next;
            Effects.Committed.Add(_log[_emitted]);
        }
    }
}
