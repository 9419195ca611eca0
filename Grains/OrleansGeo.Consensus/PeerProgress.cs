namespace OrleansGeo.Consensus;

/// <summary>How a leader replicates to one peer.</summary>
internal enum ProgressState
{
    /// <summary>The peer's log is unknown: send one append at a time until the peer answers.</summary>
    Probe,

    /// <summary>The logs agree: pipeline appends.</summary>
    Replicate,

    /// <summary>The peer needs entries that were removed from the log: offer a snapshot.</summary>
    Snapshot,
}

/// <summary>
/// The state of one peer as its leader knows it. <see cref="Match"/> is durable at the peer and only grows within a term. The
/// retransmission timer runs only while something is unanswered, so a peer that is up to date needs no timer.
/// </summary>
internal sealed class PeerProgress(NodeId peer, LogIndex next)
{
    private const int BackoffMax = 5;
    private readonly Queue<LogIndex> _inflight = new();
    private int _backoff;
    private int _fortifyBackoff;
    private int _stateBackoff;

    /// <summary>The peer.</summary>
    public NodeId Peer { get; } = peer;

    /// <summary>
    /// The entry that made the peer a member, or the last entry before this leader's term. A peer with a shorter log may still have the
    /// replica of an earlier membership, which it is about to delete.
    /// </summary>
    public LogIndex Since { get; init; }

    /// <summary>The current mode of replication.</summary>
    public ProgressState State { get; private set; } = ProgressState.Probe;

    /// <summary>The index up to which the peer's durable log equals the leader's.</summary>
    public LogIndex Match { get; private set; }

    /// <summary>The next entry to send.</summary>
    public LogIndex Next { get; private set; } = next;

    /// <summary>The commit index last sent.</summary>
    public LogIndex SentCommit { get; private set; }

    /// <summary>The commit index that the peer last reported.</summary>
    public LogIndex AckedCommit { get; private set; }

    /// <summary>True while a probe is unanswered.</summary>
    public bool ProbeSent { get; private set; }

    /// <summary>When to send again; <see cref="MonoTime.Forever"/> if nothing is unanswered.</summary>
    public MonoTime RetransmitAt { get; private set; } = MonoTime.Forever;

    /// <summary>Since when the peer has acknowledged none of the outstanding entries; <see cref="MonoTime.Forever"/> if none are.</summary>
    public MonoTime OwesSince { get; private set; } = MonoTime.Forever;

    /// <summary>The support epoch at which the peer fortified this term, or null.</summary>
    public SupportEpoch? Fortified { get; set; }

    /// <summary>When to request the promise again; <see cref="MonoTime.Forever"/> if no request is pending.</summary>
    public MonoTime FortifyAt { get; private set; } = MonoTime.Forever;

    /// <summary>True if the peer reported that it follows the log and stores no applied state.</summary>
    public bool IsLogOnly { get; set; }

    /// <summary>In a range with a witness, the index up to which the last append allowed the peer to truncate its log.</summary>
    public LogIndex SentTruncateIndex { get; set; }

    /// <summary>
    /// When to check again that the peer gets or removes its applied state; <see cref="MonoTime.Forever"/> if the state is as configured.
    /// </summary>
    public MonoTime StateAt { get; private set; } = MonoTime.Forever;

    /// <summary>
    /// The index of the last snapshot sent to the peer; null once the peer has caught up. The log after it is kept until
    /// <see cref="SnapshotUntil"/>, and then while the peer catches up.
    /// </summary>
    public LogIndex? SnapshotIndex { get; set; }

    /// <summary>The deadline for the peer to receive more of the snapshot, or to install it.</summary>
    public MonoTime SnapshotUntil { get; set; } = MonoTime.Never;

    /// <summary>The number of unanswered appends with entries.</summary>
    public int Inflight => _inflight.Count;

    /// <summary>Records that an append was sent: its last entry, if it had entries, and its commit index.</summary>
    public void Sent(LogIndex lastEntry, bool hasEntries, LogIndex commit, MonoTime now, long rttMicros)
    {
        if (hasEntries)
        {
            OwesSince = MonoTime.Min(OwesSince, now);
        }

        if (State == ProgressState.Probe)
        {
            ProbeSent = true;
        }
        else if (hasEntries)
        {
            _inflight.Enqueue(lastEntry);
            Next = lastEntry.Next;
        }

        SentCommit = LogIndex.Max(SentCommit, commit);
        if (RetransmitAt == MonoTime.Forever)
        {
            Arm(now, rttMicros);
        }
    }

    /// <summary>Records an acknowledgement. Returns true if it brought new information.</summary>
    public bool Acknowledged(LogIndex match, LogIndex commit, MonoTime now, long rttMicros)
    {
        var news = match > Match || commit > AckedCommit || State != ProgressState.Replicate;
        var hasMore = match > Match;
        Match = LogIndex.Max(Match, match);
        AckedCommit = LogIndex.Max(AckedCommit, commit);
        while (_inflight.Count > 0 && _inflight.Peek() <= Match)
        {
            _inflight.Dequeue();
        }

        if (State != ProgressState.Replicate)
        {
            State = ProgressState.Replicate;
            ProbeSent = false;
            _inflight.Clear();
            Next = Match.Next;
            SentCommit = AckedCommit;
        }

        Next = LogIndex.Max(Next, Match.Next);
        OwesSince = _inflight.Count == 0 ? MonoTime.Forever : hasMore ? now : OwesSince;
        var isAnswered = _inflight.Count == 0 && SentCommit <= AckedCommit;
        if (news || isAnswered)
        {
            _backoff = 0;
            RetransmitAt = MonoTime.Forever;
        }

        if (news && !isAnswered)
        {
            Arm(now, rttMicros);
        }

        return news;
    }

    /// <summary>Returns to probing, from the given index or from the first index not known to match, whichever is higher.</summary>
    public void Probe(LogIndex next)
    {
        State = ProgressState.Probe;
        Next = LogIndex.Max(next, Match.Next);
        ProbeSent = false;
        _inflight.Clear();
        SentCommit = AckedCommit;
        RetransmitAt = MonoTime.Forever;
    }

    /// <summary>Handles that the peer is reachable again or has restarted. It may have lost its commit index, but no entries.</summary>
    public void Restart()
    {
        AckedCommit = default;
        _backoff = 0;
        Probe(State == ProgressState.Replicate ? Match.Next : Next);
    }

    /// <summary>Waits for the peer to receive a snapshot.</summary>
    public void AwaitSnapshot(MonoTime retryAt)
    {
        State = ProgressState.Snapshot;
        ProbeSent = false;
        _inflight.Clear();
        RetransmitAt = retryAt;
    }

    /// <summary>Handles that the retransmission timer expired. The next wait is longer.</summary>
    public void TimedOut()
    {
        _backoff = Math.Min(_backoff + 1, BackoffMax);
        RetransmitAt = MonoTime.Forever;
    }

    /// <summary>Stops the retransmission timer, because the peer's node is unreachable.</summary>
    public void StopRetransmitting() => RetransmitAt = MonoTime.Forever;

    /// <summary>Records that the promise was requested.</summary>
    public void FortifySent(MonoTime now, long rttMicros)
    {
        FortifyAt = now.AddMicros(((2 * rttMicros) + 50_000) << _fortifyBackoff);
        _fortifyBackoff = Math.Min(_fortifyBackoff + 1, BackoffMax);
    }

    /// <summary>Records that the request was answered, or cannot succeed before support changes.</summary>
    public void FortifyDone()
    {
        FortifyAt = MonoTime.Forever;
        _fortifyBackoff = 0;
    }

    /// <summary>Records whether the peer's applied state is as configured. If not, correct it now, then at growing intervals.</summary>
    public void StateChecked(bool isRight, MonoTime now)
    {
        if (isRight)
        {
            StateAt = MonoTime.Forever;
            _stateBackoff = 0;
        }
        else if (StateAt == MonoTime.Forever)
        {
            StateAt = now;
        }
    }

    /// <summary>Records that the peer was told to correct its state, which can take long.</summary>
    public void StateRequested(MonoTime now, long waitMicros)
    {
        StateAt = now.AddMicros(waitMicros << _stateBackoff);
        _stateBackoff = Math.Min(_stateBackoff + 1, BackoffMax);
    }

    private void Arm(MonoTime now, long rttMicros) => RetransmitAt = now.AddMicros(((2 * rttMicros) + 50_000) << _backoff);
}
