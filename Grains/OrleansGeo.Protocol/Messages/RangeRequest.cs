using OrleansGeo.Consensus;
using OrleansGeo.Transactions;

namespace OrleansGeo.Protocol;

/// <summary>A request to one range, sent to a node that may hold its leaseholder.</summary>
[Encoded]
internal sealed class RangeRequest : NodeMessage
{
    /// <summary>Identifies the call on the calling node, so that it can find the call of an answer.</summary>
    public required long CallId { get; init; }

    /// <summary>The range.</summary>
    public required RangeId Range { get; init; }

    /// <summary>Microseconds from arrival until the caller stops waiting for the answer.</summary>
    public required long TimeoutMicros { get; init; }

    /// <summary>A timestamp that the caller has seen. The clock of the range advances beyond it. Zero when there is none.</summary>
    public HlcTimestamp Observed { get; init; }

    /// <summary>The operation.</summary>
    public required RangeOperation Operation { get; init; }

    /// <summary>The trace span of the caller; null when the request is not traced.</summary>
    public TraceParent? Trace { get; set; }
}

/// <summary>An answer to a <see cref="RangeRequest"/>.</summary>
[Encoded]
internal sealed class RangeReply : NodeMessage
{
    /// <summary>The call id of the request.</summary>
    public required long CallId { get; init; }

    /// <summary>The node that answers.</summary>
    public required NodeId ServedBy { get; init; }

    /// <summary>The answering node's clock.</summary>
    public required HlcTimestamp Clock { get; init; }

    /// <summary>The answer.</summary>
    public required RangeOutcome Outcome { get; init; }
}

/// <summary>The operations of ranges.</summary>
[Encoded]
internal closed partial record RangeOperation
{
    /// <summary>
    /// Reads the newest versions of keys. If <paramref name="At"/> is null, the read is strong: the leaseholder serves it at a timestamp of
    /// its choice. Otherwise, any replica serves it for which that timestamp is resolved, else the leaseholder.
    /// </summary>
    [Encoded(1)]
    public sealed record Get(ImmutableArray<Key> Keys, HlcTimestamp? At, bool LocalOnly = false) : RangeOperation;

    /// <summary>
    /// Reads rows of a span. <paramref name="At"/> as for <see cref="Get"/>. Stops at a limit, or after much work, and returns where to
    /// continue. So an answer may have no rows although the rest has some.
    /// </summary>
    [Encoded(2, 60)]
    public sealed record Scan(
        KeySpan Span, HlcTimestamp? At, bool Descending, int RowsMax, int BytesMax, bool LocalOnly = false) : RangeOperation
    {
        /// <summary>
        /// If set, the scan returns the versions above this timestamp, deletions too, by key and then by timestamp. Those of a key are
        /// preceded by its newest earlier version. If the rest begins with the key of the last row, that key has more versions.
        /// </summary>
        [NotEncoded]
        public HlcTimestamp? ChangesAfter { get; init; }

        /// <summary>
        /// Asks a replica on the caller's node for <see cref="RangeOutcome.Scanned.Stored"/> instead of rows. It is not encoded, and needs
        /// <see cref="LocalOnly"/> and a timestamp, so that the answer comes at once.
        /// </summary>
        internal bool IsBulk { get; init; }

        /// <summary>Chooses or aggregates the rows; null for all rows.</summary>
        [Since(2)]
        internal ScanFragment? Fragment { get; init; }

        /// <summary>The caller has the lock of the range's switch, and reads the rows without the prepared writes.</summary>
        [Since(4)]
        internal bool PassesSwitch { get; init; }
    }

    /// <summary>
    /// Returns a timestamp at or above everything acknowledged in a span of the range, in an empty <see cref="RangeOutcome.Found"/>.
    /// </summary>
    [Encoded(31)]
    public sealed record LatestTimestamp(KeySpan Span) : RangeOperation;

    /// <summary>Writes keys of the range at one timestamp, all or none.</summary>
    /// <param name="Writes">At least one; no key twice. The first key is the anchor of the request record.</param>
    /// <param name="RequestId">16 bytes that identify the request in all its attempts.</param>
    /// <param name="BodyHash">A 16-byte hash of the request's content. The same id with another hash is rejected.</param>
    /// <param name="RetainMs">How long the record of the request is kept.</param>
    /// <param name="MayRepeat">An earlier attempt may still arrive, so a refusal is recorded too.</param>
    [Encoded(3, 11, 30, 72, 90, 120)]
    public sealed record Write(
        ImmutableArray<KeyWrite> Writes, ImmutableArray<byte> RequestId, ImmutableArray<byte> BodyHash, long RetainMs,
        bool MayRepeat) : RangeOperation
    {
        /// <summary>Conditions to check, and values to read, at the moment of the write. All keys are in the range.</summary>
        [NotEncoded]
        public ImmutableArray<KeyCheck> Checks { get; init; } = [];

        /// <summary>
        /// The checks protect the gateway's plan. So a failed check says nothing about the request, and is not recorded. If the plan has
        /// several writes, a refused write is not recorded either. Set only if all attempts of the request use the same anchor.
        /// </summary>
        [NotEncoded]
        public bool ChecksAreGuards { get; init; }

        /// <summary>A row that is expired at the timestamp of the write counts as missing. Only for one row, or a run.</summary>
        internal RowExpiry? Expiry { get; init; }

        /// <summary>The write is refused like a failed check unless its timestamp is below this one, at which a row expires.</summary>
        internal HlcTimestamp Before { get; init; } = HlcTimestamp.Max;

        /// <summary>If set, the writes are a run, which is not atomic. It is answered with <see cref="RangeOutcome.RunDecided"/>.</summary>
        internal RunRules? Run { get; init; }

        /// <summary>See <see cref="Transactions.RequestName.Answer"/>.</summary>
        internal ImmutableArray<byte> Answer { get; init; } = [];

        /// <summary>The sender can write the keys in parts, so the range may answer <see cref="RangeOutcome.TooHeavy"/>.</summary>
        [Since(2)]
        internal bool IsDivisible { get; init; }
    }

    /// <summary>An operation of a caller that uses a certain schema version of the range's table.</summary>
    [Encoded(32)]
    public sealed record Versioned(int SchemaVersion, RangeOperation Operation) : RangeOperation;

    /// <summary>
    /// Rejects all requests that use an older schema version, permanently, from the time of the answer on. Answered with a
    /// <see cref="RangeOutcome.Described"/>. By then, everything that was written by an older version is in the log of the range.
    /// </summary>
    /// <param name="Span">The part of the table to which this applies; all in the range.</param>
    /// <param name="SchemaVersion">The version.</param>
    [Encoded(33)]
    public sealed record Fence(KeySpan Span, int SchemaVersion) : RangeOperation;

    /// <summary>A step of a switch, for a span that must be within the range. It needs <see cref="ClusterVersion.Fourth"/>.</summary>
    [Encoded(234)]
    public sealed record Switch(KeySpan Span, SwitchStep Step) : RangeOperation;

    /// <summary>Returns the newest timestamp at which the replica of the receiving node can serve.</summary>
    [Encoded(4)]
    public sealed record Freshness : RangeOperation;

    /// <summary>Splits the range. Without a key, the leaseholder chooses one near the middle.</summary>
    [Encoded(5)]
    public sealed record Split(Key? At, RangeId NewRange) : RangeOperation;

    /// <summary>Transfers the leadership to a voter.</summary>
    [Encoded(6)]
    public sealed record TransferLeader(NodeId To) : RangeOperation;

    /// <summary>Changes the replicas of the range to any other set in one step.</summary>
    /// <param name="Target">The configuration to reach; not joint.</param>
    /// <param name="Generation">The generation for which the change was planned. Any other generation rejects it.</param>
    [Encoded(9)]
    public sealed record Reconfigure(Configuration Target, long Generation) : RangeOperation;

    /// <summary>Waits until the replica of the receiving node has applied an index.</summary>
    [Encoded(7)]
    public sealed record AwaitApplied(LogIndex Index) : RangeOperation;

    /// <summary>Returns descriptor, leader and log state, as the replica of the receiving node knows them.</summary>
    [Encoded(8)]
    public sealed record Status : RangeOperation;

    /// <summary>
    /// Returns the round-trip times that the receiving node has measured to the others, whatever replicas it has. A node that places a
    /// table in another home region needs the distances from there.
    /// </summary>
    [Encoded(10)]
    public sealed record MeasuredRtts : RangeOperation;
}

/// <summary>The write of one key.</summary>
/// <param name="Kind">The kind of the write.</param>
/// <param name="Key">The key.</param>
/// <param name="Value">The encoded row, <see cref="RowPatch"/> or <see cref="RowUpsert"/>; empty for a delete.</param>
/// <param name="Precondition">The condition for the whole write.</param>
[Encoded]
internal sealed record KeyWrite(
    [EncodedAs("WriteKindOrLock")] WriteKind Kind, Key Key, ReadOnlyMemory<byte> Value, Precondition Precondition)
{
    // Users cannot request it. The row stays unchanged, and no other request can write it until the transaction is decided.
    internal const WriteKind SharedLockKind = default;

    /// <summary>True when the row is only locked; see <see cref="Transactions.Intent.IsSharedLock"/>. Only transactions do this.</summary>
    public bool IsSharedLock => Kind == SharedLockKind;

    /// <summary>True if the value is a <see cref="SwitchLock"/>.</summary>
    internal bool IsSwitchLock => IsSharedLock && !Value.IsEmpty;

    /// <summary>The row lock that the write needs. Only one that leaves no value conflicts with all others.</summary>
    internal LockStrength LockStrength =>
        Kind == WriteKind.Delete || (Kind == WriteKind.Put && Value.IsEmpty) ? LockStrength.Update : LockStrength.NoKeyUpdate;

    /// <summary>The length of the key and the value.</summary>
    public int Bytes => Key.Length + Value.Length;

    /// <summary>Returns a shared lock on a key.</summary>
    public static KeyWrite SharedLock(Key key) => new(SharedLockKind, key, default, Precondition.None);

    /// <summary>Returns a put without a value: afterwards there is no row, whatever there was before.</summary>
    public static KeyWrite Nothing(Key key) => new(WriteKind.Put, key, default, Precondition.None);
}

/// <summary>A key with the value found there.</summary>
/// <param name="Version">Commit timestamp of the value; zero when absent.</param>
/// <param name="Value">The value; null when absent.</param>
[Encoded]
internal sealed record FoundValue(Key Key, HlcTimestamp Version, byte[]? Value);

/// <summary>The effect of a write on one key.</summary>
[Encoded]
internal sealed record KeyWritten(bool Created, byte[]? Value);
