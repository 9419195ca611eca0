namespace OrleansGeo.Consensus;

/// <summary>The purpose of a log entry.</summary>
internal enum EntryKind : byte
{
    /// <summary>
    /// A leader's first entry: commits the entries of earlier terms (Raft §5.4.2). The leader serves only after applying it.
    /// </summary>
    LeaderStart = 1,

    /// <summary>Opaque bytes for the state machine.</summary>
    Command = 2,

    /// <summary>An encoded <see cref="Consensus.Configuration"/>. In effect from the moment it is appended.</summary>
    Configuration = 3,
}

/// <summary>One entry of a range's log.</summary>
internal readonly record struct LogEntry(Term Term, LogIndex Index, EntryKind Kind, ReadOnlyMemory<byte> Payload);

/// <summary>
/// The state that a replica must remember across a restart besides its log. Fortification is a promise given in term
/// <see cref="FortifiedTerm"/>: the replica votes only for <see cref="FortifiedLeader"/> while its node supports that node at
/// <see cref="FortifiedEpoch"/>.
/// </summary>
internal sealed record HardState(Term Term, NodeId Vote, NodeId FortifiedLeader, SupportEpoch FortifiedEpoch, Term FortifiedTerm)
{
    /// <summary>The state of a replica that has never voted or followed.</summary>
    public static HardState Initial { get; } = new(default, NodeId.None, NodeId.None, default, default);
}

/// <summary>The state from which a replica starts: what was durable when it stopped, or the initial state of a new replica.</summary>
/// <param name="HardState">The last durable hard state.</param>
/// <param name="Truncated">Index of the last entry that was removed from the log; its effects are in the applied state.</param>
/// <param name="TruncatedTerm">The term of that entry.</param>
/// <param name="Base">The configuration in effect at <paramref name="Truncated"/>; null if the replica waits for its first
/// snapshot.</param>
/// <param name="Entries">The log entries after <paramref name="Truncated"/> and the unloaded ones, without gaps.</param>
/// <param name="Applied">The last applied index; at least <paramref name="Truncated"/>.</param>
internal sealed record RestoredReplica(
    HardState HardState,
    LogIndex Truncated,
    Term TruncatedTerm,
    Configuration? Base,
    IReadOnlyList<LogEntry> Entries,
    LogIndex Applied)
{
    /// <summary>True if the replica stores no applied state, as a witness does.</summary>
    public bool IsLogOnly { get; init; }

    /// <summary>True if the replica waits for its first snapshot, and its node has deleted no earlier log of the range.</summary>
    public bool HasNeverHadLog { get; init; }

    /// <summary>The applied entries that stay in storage; null if the whole log is loaded.</summary>
    public UnloadedEntries? Unloaded { get; init; }

    /// <summary>Reads an entry that was unloaded. Only an engine that unloads entries needs it.</summary>
    public Func<LogIndex, LogEntry>? ReadStored { get; init; }
}

/// <summary>The part of a log that is only in storage: its last index and term, its size, and its configurations.</summary>
internal sealed record UnloadedEntries(LogIndex Last, Term LastTerm, long Bytes, ImmutableList<LogEntry> Configurations);

/// <summary>The point in the log that a snapshot replaces.</summary>
internal sealed record SnapshotPoint(LogIndex Index, Term Term, Configuration Configuration);

/// <summary>Kinds of <see cref="Message"/>.</summary>
internal enum MessageKind : byte
{
    /// <summary>
    /// Leader to follower: the commit index, and the entries after (<see cref="Message.Index"/>, <see cref="Message.LogTerm"/>), if any.
    /// </summary>
    Append = 1,

    /// <summary>Follower to leader: the log is durable up to <see cref="Message.Index"/>, or a rejection with a hint.</summary>
    AppendReply = 2,

    /// <summary>Asks whether the receiver would vote for the sender. It changes no state at the receiver (thesis §9.6).</summary>
    PreVote = 3,

    /// <summary>Answer to <see cref="PreVote"/>.</summary>
    PreVoteReply = 4,

    /// <summary>Asks for a vote.</summary>
    Vote = 5,

    /// <summary>Answer to <see cref="Vote"/>.</summary>
    VoteReply = 6,

    /// <summary>Leader to follower: promise to vote for no other node while your node supports mine.</summary>
    Fortify = 7,

    /// <summary>Follower to leader: the promise is durable, at a support epoch.</summary>
    FortifyReply = 8,

    /// <summary>The sender led <see cref="Message.Term"/> and will never lead it again: promises for that term are withdrawn.</summary>
    Defortify = 9,

    /// <summary>Leader to follower: campaign now. The sender serves no more requests in this term.</summary>
    TimeoutNow = 10,

    /// <summary>Follower to leader: send to me again, or withdraw my promise if you no longer lead <see cref="Message.Term"/>.</summary>
    Resume = 11,

    /// <summary>Leader to a replica that needs a snapshot: fetch one from me that reaches at least <see cref="Message.Index"/>.</summary>
    SnapshotOffer = 12,
}

/// <summary>
/// A consensus message. One class serves all kinds, as on the wire. A field that a kind does not use keeps its default and is not encoded.
/// After a message is passed to the transport it does not change, except that the transport extends <see cref="Path"/>.
/// </summary>
internal sealed class Message
{
    /// <summary>The kind of message.</summary>
    public required MessageKind Kind { get; init; }

    /// <summary>The range.</summary>
    public required RangeId Range { get; init; }

    /// <summary>The sender.</summary>
    public required NodeId From { get; init; }

    /// <summary>The receiver.</summary>
    public required NodeId To { get; init; }

    /// <summary>The sender's term. In a pre-vote and in <see cref="MessageKind.Resume"/>: the term that the message is about.</summary>
    public required Term Term { get; init; }

    /// <summary>Term of the entry at <see cref="Index"/>.</summary>
    public Term LogTerm { get; init; }

    /// <summary>A log index; its meaning depends on the kind.</summary>
    public LogIndex Index { get; init; }

    /// <summary>The leader's commit index.</summary>
    public LogIndex Commit { get; init; }

    /// <summary>The entries of an append.</summary>
    public IReadOnlyList<LogEntry> Entries { get; init; } = [];

    /// <summary>True for a rejection.</summary>
    public bool Reject { get; init; }

    /// <summary>
    /// In a rejected append: the last index at which the logs may agree. In an append of a range with a witness: the index up to which
    /// the receiver may truncate its log.
    /// </summary>
    public LogIndex Hint { get; init; }

    /// <summary>In a rejected append: the term at <see cref="Hint"/>.</summary>
    public Term HintTerm { get; init; }

    /// <summary>
    /// In a rejected append: the replica has no state yet and can start only from a snapshot. In an acknowledged append: the replica
    /// follows the log and stores no applied state.
    /// </summary>
    public bool NeedsSnapshot { get; init; }

    /// <summary>In a refused vote: the leader that the voter knows.</summary>
    public NodeId Leader { get; init; }

    /// <summary>In a refused vote: microseconds until the voter's support for that leader expires.</summary>
    public long RemainingMicros { get; init; }

    /// <summary>In a fortification: the support epoch to which it is tied.</summary>
    public SupportEpoch Epoch { get; init; }

    /// <summary>In a vote: the voter's durable HLC limit. The new leader's clock starts above all limits it received.</summary>
    public HlcTimestamp Bound { get; init; }

    /// <summary>In a (pre-)vote request: the leader of the term before <see cref="Term"/> asked the sender to take over.</summary>
    public bool Transfer { get; init; }

    /// <summary>The wide-area hops that led to this message. A reply extends the path of its request.</summary>
    public WanPath? Path { get; set; }
}

/// <summary>
/// The support between a node and its peers, as the node knows it (see <see cref="StoreLiveness"/>, which implements this). Replicas only
/// read it. A node always supports itself, at epoch 0.
/// </summary>
internal interface ISupportView
{
    /// <summary>The epoch at which this node supports another now, or null. It becomes null only when the withdrawal is durable.</summary>
    SupportEpoch? Given(NodeId to);

    /// <summary>Microseconds until the support for another node expires unless renewed; 0 if there is none.</summary>
    long GivenRemainingMicros(NodeId to, MonoTime now);

    /// <summary>The support that this node has from another: its epoch, and the time until which this node may rely on it.</summary>
    (SupportEpoch Epoch, MonoTime Until) Received(NodeId from);

    /// <summary>True if the peer answered a heartbeat within the support duration.</summary>
    bool Hears(NodeId peer, MonoTime now);

    /// <summary>The highest timestamp that the peer has durably reserved, and up to which this node may therefore serve.</summary>
    HlcTimestamp AcknowledgedBound(NodeId peer);

    /// <summary>This node's own durable HLC limit: at or above every bound that it acknowledged to any node.</summary>
    HlcTimestamp DurableLimit { get; }

    /// <summary>Smoothed round-trip time to the peer in microseconds; a default before the first measurement.</summary>
    long RttMicros(NodeId peer);
}

/// <summary>
/// The effects of a step. The engine performs them in this order: send <see cref="SendNow"/>; write <see cref="HardState"/>,
/// <see cref="TruncateFrom"/> and <see cref="Append"/> in one durable batch; perform <see cref="DropsState"/>; apply
/// <see cref="Committed"/>; and, when this batch and all earlier ones are durable, send <see cref="SendAfterPersist"/>. So state is durable
/// before any message that depends on it leaves (Raft §5.2). The replica reuses this object; the engine drains it before the next input.
/// </summary>
internal sealed class ReplicaEffects
{
    /// <summary>Messages that do not depend on a pending write.</summary>
    public List<Message> SendNow { get; } = [];

    /// <summary>The hard state to write, or null when unchanged.</summary>
    public HardState? HardState { get; set; }

    /// <summary>The index from which stored entries must be removed before appending, or null.</summary>
    public LogIndex? TruncateFrom { get; set; }

    /// <summary>Entries to append.</summary>
    public List<LogEntry> Append { get; } = [];

    /// <summary>Messages to send when the writes above are durable.</summary>
    public List<Message> SendAfterPersist { get; } = [];

    /// <summary>Entries to apply, in order.</summary>
    public List<LogEntry> Committed { get; } = [];

    /// <summary>The path of the acknowledgement that committed the last of <see cref="Committed"/>; set only at the leader.</summary>
    public WanPath? CommitPath { get; set; }

    /// <summary>True if the replica becomes a witness: remove its applied state and keep the log.</summary>
    public bool DropsState { get; set; }

    /// <summary>The snapshot offer that this replica should accept, or null.</summary>
    public Message? SnapshotOffered { get; set; }

    /// <summary>True when the role, the term, the known leader, or the ability to serve may have changed.</summary>
    public bool StatusChanged { get; set; }

    /// <summary>True when there is something to write durably.</summary>
    public bool HasPersist => HardState is not null || TruncateFrom is not null || Append.Count > 0;

    /// <summary>True when there is nothing to do.</summary>
    public bool IsEmpty => SendNow.Count == 0 && !HasPersist && SendAfterPersist.Count == 0 && Committed.Count == 0
        && SnapshotOffered is null && !StatusChanged && !DropsState;

    /// <summary>Empties all lists but keeps their capacity.</summary>
    public void Clear()
    {
        SendNow.Clear();
        HardState = null;
        TruncateFrom = null;
        Append.Clear();
        SendAfterPersist.Clear();
        Committed.Clear();
        CommitPath = null;
        SnapshotOffered = null;
        StatusChanged = false;
        DropsState = false;
    }
}

/// <summary>The durable record of support given to one node.</summary>
internal sealed record SupportRecord(NodeId To, Incarnation Incarnation, SupportEpoch Epoch);

/// <summary>A heartbeat between two nodes, or its reply. These messages have their own lane.</summary>
internal sealed record LivenessMessage
{
    /// <summary>The sender.</summary>
    public required NodeId From { get; init; }

    /// <summary>The receiver.</summary>
    public required NodeId To { get; init; }

    /// <summary>The sender's incarnation.</summary>
    public required Incarnation Incarnation { get; init; }

    /// <summary>True for a reply.</summary>
    public required bool IsReply { get; init; }

    /// <summary>The requester's clock when it sent the heartbeat. The reply echoes it; only the requester reads it.</summary>
    public required MonoTime SentAt { get; init; }

    /// <summary>In a reply: the requester's incarnation, echoed, so that it can ignore replies to an earlier incarnation.</summary>
    public Incarnation AskerIncarnation { get; init; }

    /// <summary>In a heartbeat: the last epoch that the sender knows, 0 if none. In a reply: the epoch at which support is given.</summary>
    public SupportEpoch Epoch { get; init; }

    /// <summary>In a reply: support is given. If false, <see cref="RemainingMicros"/> says when to ask again.</summary>
    public bool Granted { get; init; }

    /// <summary>In a reply: microseconds until the support for an older incarnation expires.</summary>
    public long RemainingMicros { get; init; }

    /// <summary>In a heartbeat: the sender's disk is nearly full.</summary>
    internal bool IsLowOnSpace { get; init; }

    /// <summary>In a heartbeat: the load of the sender's ranges, as the reads a second that would cost as much.</summary>
    internal long ReadsPerSecond { get; init; }

    /// <summary>In a heartbeat: the bound that the sender requests. In a reply: the bound that is durably reserved.</summary>
    public HlcTimestamp Bound { get; init; }

    /// <summary>The sender's HLC.</summary>
    public HlcTimestamp Clock { get; init; }

    /// <summary>The latest wall time that the sender knows, its own or one it received, in milliseconds; 0 if none.</summary>
    public long LatestWallMillis { get; init; }

    /// <summary>
    /// In a heartbeat: the sender will stop soon and should lead only what no other node can lead. Safety does not depend on it.
    /// </summary>
    public bool IsDraining { get; init; }
}
