namespace OrleansGeo.Consensus;

/// <summary>Limits and durations of one replica. Durations are measured on the node's own monotonic clock.</summary>
internal sealed record ReplicaSettings(RangeId Range, NodeId Self)
{
    /// <summary>D: how long support lasts after the receipt of a heartbeat.</summary>
    public long SupportMicros { get; init; } = 1_500_000;

    /// <summary>The maximum number of entries in one append.</summary>
    public int MaxEntriesPerAppend { get; init; } = 256;

    /// <summary>The maximum number of payload bytes in one append; a larger entry is sent alone.</summary>
    public int MaxBytesPerAppend { get; init; } = 1 << 20;

    /// <summary>The maximum number of unanswered appends with entries to one follower.</summary>
    public int MaxInflightAppends { get; init; } = 64;

    /// <summary>The maximum of uncommitted payload bytes; above it the result is <see cref="ProposeOutcome.TooMuchInFlight"/>.</summary>
    public long MaxUncommittedBytes { get; init; } = 64L << 20;

    /// <summary>Base of the random wait before a campaign when no leader is known; the wait is one to two times as long.</summary>
    public long ElectionMicros { get; init; } = 1_000_000;

    /// <summary>How long a leader may commit nothing although entries wait; see <see cref="CommitWatch"/>.</summary>
    public long StalledLeaderMicros { get; init; } = 10_000_000;

    /// <summary>How long a witness waits to campaign, in addition to the wait for its rank.</summary>
    public long WitnessDelayMicros { get; init; } = 2_000_000;

    /// <summary>How many entries a node may be behind the end of the log and still become a voter.</summary>
    public long MaxPromotionLag { get; init; } = 4096;
}

/// <summary>The role of a replica in its current term.</summary>
internal enum ReplicaRole
{
    /// <summary>Follows the leader, if there is one.</summary>
    Follower,

    /// <summary>Asks whether a campaign could succeed; has changed no state yet.</summary>
    PreCandidate,

    /// <summary>Asks for votes in a new term.</summary>
    Candidate,

    /// <summary>Won the election of its term.</summary>
    Leader,
}

/// <summary>The result of a proposal at this replica.</summary>
internal enum ProposeOutcome
{
    /// <summary>The entry is in the leader's log; it is not yet known whether it commits.</summary>
    Accepted,

    /// <summary>This replica does not lead.</summary>
    NotLeader,

    /// <summary>Leadership is being transferred; ask the next leader.</summary>
    Transferring,

    /// <summary>A configuration change is in progress, or the leader has not committed an entry of its own term yet.</summary>
    Busy,

    /// <summary>A new voter is not a member yet, lags, or has not fortified: add it as a non-voter and try again later.</summary>
    NotCaughtUp,

    /// <summary>The limit of uncommitted bytes is reached.</summary>
    TooMuchInFlight,
}

/// <summary>The replication status of one peer, as its leader knows it.</summary>
/// <param name="Peer">The peer.</param>
/// <param name="Match">The index up to which the peer's durable log equals the leader's.</param>
/// <param name="Active">The peer's node answered a heartbeat within the support duration.</param>
/// <param name="Snapshotting">The peer waits for a snapshot or receives one.</param>
/// <param name="Fortified">The peer's promise for this term holds now.</param>
internal readonly record struct PeerStatus(NodeId Peer, LogIndex Match, bool Active, bool Snapshotting, bool Fortified);
