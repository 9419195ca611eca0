namespace OrleansGeo.Consensus;

// How a leader replicates its log: batching, pipelining, counting acknowledgements, committing, and repairing. Flush sends the appends, so
// commands proposed in one batch of inputs share a message. They leave before this node's own write is durable (thesis §10.2.1).
internal sealed partial class Replica
{
    /// <summary>Test builds only: the log is truncated while a peer receives a snapshot.</summary>
    public const string BugForgetsSnapshots = "consensus.forgets-snapshots";

    private const long SnapshotRetryMicros = 1_000_000;
    private readonly List<PeerProgress> _peers = [];
    private readonly CommitWatch _commitWatch;
    private LogEntry[] _slice = [];
    private LogIndex _sliceFrom;
    private long _uncommittedBytes;
    private bool _hasUnsent;
    private LogIndex _announceUpTo;

    private readonly struct MatchValues(Replica replica) : INodeValue
    {
        public long Of(NodeId node) => node == replica.Self ? replica._durable.Value : replica.FindPeer(node)?.Match.Value ?? 0;
    }

    // The peers that could elect one of themselves.
    private readonly struct SuccessorValues(Replica replica, MonoTime now) : INodeValue
    {
        public long Of(NodeId node) =>
            replica.FindPeer(node) is { } peer && peer.Match >= replica._commit && replica.Heard(node, now) ? 1 : 0;
    }

    /// <summary>
    /// Appends a command to the leader's log. The next <see cref="Flush"/> sends it. The index and the current term identify it; if another
    /// entry takes that index, the command is lost. Followers learn immediately that it is committed. If <paramref name="mayLag"/> is true
    /// they learn it with the next append, or after <see cref="AnnounceCommits"/>.
    /// </summary>
    public ProposeOutcome Propose(ReadOnlyMemory<byte> command, MonoTime now, out LogIndex index, bool mayLag = false)
    {
        index = default;
        if (!IsLeader)
        {
            return ProposeOutcome.NotLeader;
        }

        if (IsTransferring || IsWitness)
        {
            return ProposeOutcome.Transferring;
        }

        if (_uncommittedBytes > 0 && _uncommittedBytes + command.Length > _settings.MaxUncommittedBytes)
        {
            return ProposeOutcome.TooMuchInFlight;
        }

        AppendOwn(EntryKind.Command, command, mayLag);
        index = LastIndex;
        return ProposeOutcome.Accepted;
    }

    /// <summary>Appends a command that continues the one that was just accepted. It is never refused, so it must be small.</summary>
    public LogIndex ProposeFurther(ReadOnlyMemory<byte> command, bool mayLag)
    {
        Invariant.Holds(IsLeader && !IsTransferring && !IsWitness);
        AppendOwn(EntryKind.Command, command, mayLag);
        return LastIndex;
    }

    /// <summary>True if this leader has commits that it has not announced to its followers.</summary>
    public bool HasUnannouncedCommits => IsLeader && _announceUpTo < _commit;

    /// <summary>Announces all commits to the followers with the next <see cref="Flush"/>, unless they already know them.</summary>
    public void AnnounceCommits()
    {
        if (HasUnannouncedCommits)
        {
            _announceUpTo = _commit;
            _hasUnsent = true;
        }
    }

    /// <summary>Builds the appends that are due. Call it once after each batch of inputs.</summary>
    public void Flush(MonoTime now)
    {
        if (!IsLeader || !_hasUnsent)
        {
            return;
        }

        _hasUnsent = false;
        WatchCommits(now);
        foreach (var peer in _peers)
        {
            SendDue(peer, now);
        }

        _slice = [];
    }

    /// <summary>At a leader: the progress of each peer, for diagnosis. Empty at other replicas.</summary>
    public IReadOnlyList<PeerProgress> Peers => IsLeader ? _peers : [];

    /// <summary>At a leader: bytes that are proposed but not yet committed.</summary>
    public long UncommittedBytes => IsLeader ? _uncommittedBytes : 0;

    /// <summary>At a leader: the replication status of each peer, by node.</summary>
    public IReadOnlyList<PeerStatus> Progress(MonoTime now) =>
    [
        .. _peers.Select(p => new PeerStatus(
            p.Peer, p.Match, Heard(p.Peer, now), p.State == ProgressState.Snapshot,
            IsFortifiedBy(p.Peer) && _support.Received(p.Peer).Until > now)),
    ];

    private PeerProgress? FindPeer(NodeId node)
    {
        foreach (var peer in _peers)
        {
            if (peer.Peer == node)
            {
                return peer;
            }
        }

        return null;
    }

    private void StartPeers()
    {
        _peers.Clear();
        _uncommittedBytes = 0;
        foreach (var node in Configuration!.Members())
        {
            if (node != Self)
            {
                _peers.Add(new(node, LastIndex.Next) { Since = LastIndex });
            }
        }
    }

    private void AppendOwn(EntryKind kind, ReadOnlyMemory<byte> payload, bool mayLag = false)
    {
        var entry = new LogEntry(Term, LastIndex.Next, kind, payload);
        _log.Append(entry);
        Effects.Append.Add(entry);
        _uncommittedBytes += payload.Length;
        _hasUnsent = true;
        _announceUpTo = mayLag ? _announceUpTo : LastIndex;
    }

    private void SendDue(PeerProgress peer, MonoTime now)
    {
        if (peer.State == ProgressState.Snapshot || !Heard(peer.Peer, now))
        {
            return;
        }

        if (peer.State == ProgressState.Probe)
        {
            if (!peer.ProbeSent)
            {
                SendAppend(peer, now, false);
            }

            return;
        }

        while (peer.State == ProgressState.Replicate && peer.Next <= LastIndex && peer.Inflight < _settings.MaxInflightAppends)
        {
            SendAppend(peer, now, false);
        }

        // While appends are in flight, the next one carries the commit index. Otherwise send the index alone, unless it may wait.
        if (peer.State == ProgressState.Replicate && peer.Inflight == 0
            && (peer.SentCommit < LogIndex.Min(_commit, _announceUpTo) || IsTruncationDue(peer)))
        {
            SendAppend(peer, now, true);
        }
    }

    private void SendAppend(PeerProgress peer, MonoTime now, bool empty)
    {
        var previous = peer.Next.Previous;
        if (!_log.TryTermAt(previous, out var previousTerm))
        {
            OfferSnapshot(peer, now);
            return;
        }

        var entries = empty ? [] : SliceFrom(peer.Next);
        var last = entries.Length == 0 ? previous : entries[^1].Index;
        Effects.SendNow.Add(new()
        {
            Kind = MessageKind.Append,
            Range = Range,
            From = Self,
            To = peer.Peer,
            Term = Term,
            Index = previous,
            LogTerm = previousTerm,
            Commit = _commit,
            Hint = UpdateTruncateIndex(peer, now),
            Entries = entries,
        });
        peer.Sent(last, entries.Length > 0, LogIndex.Min(_commit, last), now, _support.RttMicros(peer.Peer));
    }

    // Most followers need the same entries, so they share one copy.
    private LogEntry[] SliceFrom(LogIndex from)
    {
        if (_slice.Length == 0 || _sliceFrom != from || _slice[^1].Index > LastIndex)
        {
            _slice = _log.Slice(from, _settings.MaxEntriesPerAppend, _settings.MaxBytesPerAppend);
            _sliceFrom = from;
        }

        return _slice;
    }

    private void OfferSnapshot(PeerProgress peer, MonoTime now)
    {
        peer.AwaitSnapshot(now.AddMicros(SnapshotRetryMicros));
        if (!IsLogOnly)
        {
            SendOffer(peer);
        }
    }

    /// <summary>At a leader: keeps the log after a snapshot that a peer is receiving. Without it the snapshot would be useless.</summary>
    public void KeepLogBehind(LogIndex snapshot, NodeId peer, MonoTime until)
    {
        if (IsLeader && FindPeer(peer) is { } receiver && !PlantedBug.Is(BugForgetsSnapshots))
        {
            (receiver.SnapshotIndex, receiver.SnapshotUntil) = (snapshot, until);
        }
    }

    private void SendOffer(PeerProgress peer) => Effects.SendNow.Add(new()
    {
        Kind = MessageKind.SnapshotOffer,
        Range = Range,
        From = Self,
        To = peer.Peer,
        Term = Term,
        Index = _log.Truncated,
        LogTerm = _log.TruncatedTerm,
    });

    private void OnAppendReply(Message reply, MonoTime now)
    {
        if (!IsLeader || reply.Term != Term || FindPeer(reply.From) is not { } peer)
        {
            return;
        }

        if (reply.Reject)
        {
            OnRejection(peer, reply, now);
            return;
        }

        if (peer.State == ProgressState.Snapshot && reply.Index < _log.Truncated)
        {
            return;
        }

        Invariant.Holds(reply.Index <= LastIndex);
        RecordState(peer, reply, now);
        if (peer.Acknowledged(reply.Index, reply.Commit, now, _support.RttMicros(peer.Peer)))
        {
            _hasUnsent = true;
            TryCommit(reply.Path, now);
        }

        if (IsLeader)
        {
            TransferFromWitness(now);
            TryTimeoutNow(now);
        }
    }

    private void OnRejection(PeerProgress peer, Message reply, MonoTime now)
    {
        if (reply.NeedsSnapshot)
        {
            if (peer.State != ProgressState.Snapshot)
            {
                OfferSnapshot(peer, now);
            }

            return;
        }

        // Ignore a late rejection: of an entry that is known to match, or of an older probe.
        if (peer.State == ProgressState.Snapshot || reply.Index <= peer.Match
            || (peer.State == ProgressState.Probe && reply.Index != peer.Next.Previous))
        {
            return;
        }

        peer.Probe(_log.LastAtOrBelow(reply.Hint, reply.HintTerm).Next);
        _hasUnsent = true;
    }

    private void TryCommit(WanPath? path, MonoTime now)
    {
        var values = new MatchValues(this);
        var reached = new LogIndex(PlantedBug.Is("consensus.commit-without-joint-majority")
            ? Quorum.Reached(Configuration!.Voters, values)
            : Quorum.Reached(Configuration!, values));
        reached = LogIndex.Min(reached, GrantedMatch(now));

        // Raft §5.4.2: an entry of an older term is committed only together with a later entry of this term.
        if (reached <= _commit || (TermAt(reached) != Term && !PlantedBug.Is("consensus.commit-old-term")))
        {
            return;
        }

        for (var index = _commit.Next; index <= reached; index = index.Next)
        {
            _uncommittedBytes -= Math.Min(_uncommittedBytes, _log[index].Payload.Length);
        }

        var configurationCommitted = _commit < _log.ConfigurationIndex && reached >= _log.ConfigurationIndex;
        _commit = reached;
        Effects.CommitPath = path;
        _hasUnsent = true;
        EmitCommitted();
        if (configurationCommitted)
        {
            ConfigurationCommitted(now);
        }
        else
        {
            TryLeaveJoint(now);
        }
    }

    private void WatchCommits(MonoTime now)
    {
        if (_commit < LastIndex)
        {
            _commitWatch.Begin(_commit, _log[_commit.Next].Payload.Length, now);
        }
        else
        {
            _commitWatch.End();
        }
    }

    // A leader that the others cannot replace stays, because it still serves reads. One that steps down has the longest log and would win
    // again, so it lets the others campaign first.
    private void WakeCommitWatch(MonoTime now)
    {
        if (_commitWatch.HasStalled(_commit, now) && Quorum.Has(Configuration!, new SuccessorValues(this, now)))
        {
            StepDown(now);
            ArmElection(now, _settings.WitnessDelayMicros + (2 * ElectionWait()));
        }
        else
        {
            WatchCommits(now);
        }
    }

    private void WakePeers(MonoTime now)
    {
        foreach (var peer in _peers)
        {
            if (now >= peer.FortifyAt)
            {
                RequestFortify(peer, now);
            }

            if (now >= peer.StateAt)
            {
                CorrectState(peer, now);
            }

            if (now < peer.RetransmitAt)
            {
                continue;
            }

            if (!Heard(peer.Peer, now))
            {
                peer.StopRetransmitting();
            }
            else if (peer.State == ProgressState.Snapshot)
            {
                OfferSnapshot(peer, now);
            }
            else
            {
                // An append without entries asks what has arrived, and the answer says what is missing. All other entries may still be
                // queued in the network; sending them again would slow down a slow link further.
                peer.TimedOut();
                SendAppend(peer, now, true);
            }
        }
    }
}
