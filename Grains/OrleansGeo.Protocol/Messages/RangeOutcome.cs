using OrleansGeo.Consensus;
using OrleansGeo.Transactions;

namespace OrleansGeo.Protocol;

/// <summary>The answers of ranges.</summary>
[Encoded]
internal closed partial record RangeOutcome
{
    /// <summary>Values of the keys, in the order of the request, all read at one timestamp.</summary>
    [Encoded(1)]
    public sealed record Found(ImmutableArray<FoundValue> Values, HlcTimestamp ReadAt, bool Strong, NodeId Leaseholder) : RangeOutcome;

    /// <summary>Rows of a span; <paramref name="Resume"/> is the part not read, or null.</summary>
    [Encoded(2)]
    public sealed record Scanned(
        ImmutableArray<FoundValue> Rows, KeySpan? Resume, HlcTimestamp ReadAt, bool Strong, NodeId Leaseholder) : RangeOutcome
    {
        /// <summary>The answer to <see cref="RangeOperation.Scan.IsBulk"/>. The caller must dispose it.</summary>
        internal IStoredRows? Stored { get; init; }

        /// <summary>The rest of the answer to a scan with a <see cref="RangeOperation.Scan.Fragment"/>.</summary>
        [Since(2)]
        internal FragmentResult? Result { get; init; }
    }

    /// <summary>The write is durable at a quorum and applied at the leaseholder.</summary>
    /// <param name="Version">The commit timestamp of all its keys.</param>
    /// <param name="Keys">The effect on each key.</param>
    /// <param name="Replayed">An earlier attempt had executed the write; this is its answer.</param>
    /// <param name="Index">Its log index.</param>
    /// <param name="QuorumPath">The hops of the acknowledgement that made it durable.</param>
    [Encoded(3, 16, 120)]
    public sealed record Written(
        HlcTimestamp Version, ImmutableArray<KeyWritten> Keys, bool Replayed, LogIndex Index, WanPath? QuorumPath) : RangeOutcome
    {
        /// <summary>The value found for each check; empty when the write was replayed.</summary>
        [NotEncoded]
        public ImmutableArray<FoundValue> Checked { get; init; } = [];

        /// <summary>The answer that was recorded with a replayed write, if any.</summary>
        internal ImmutableArray<byte> Answer { get; init; } = [];
    }

    /// <summary>A condition does not hold; nothing was written.</summary>
    /// <param name="Position">The position of the write.</param>
    /// <param name="Reason">The condition that failed.</param>
    /// <param name="Current">The version of the current row; zero when there is none.</param>
    [Encoded(4, 21, 26)]
    public sealed record Refused(int Position, RefusalReason Reason, HlcTimestamp Current) : RangeOutcome
    {
        /// <summary>The refusal was recorded earlier for the whole request. Then the position is one in the request.</summary>
        [NotEncoded]
        public bool IsRecorded { get; init; }

        /// <summary>The id of the index that caused the refusal; zero for none. The gateway sets it: ranges do not know indexes.</summary>
        [NotEncoded]
        public long Index { get; init; }

        /// <summary>The gateway's content, if the reason is <see cref="RefusalReason.Violation"/> or a later one.</summary>
        internal ImmutableArray<byte> Content { get; init; } = [];

        /// <summary>A row on which the request depends expires before the request can commit. It has no position.</summary>
        internal static Refused RowExpires { get; } = new(-2, RefusalReason.Check, HlcTimestamp.Zero);
    }

    /// <summary>
    /// This node is not the leaseholder, or cannot prove that it is. The operation was not applied, unless <paramref name="Ambiguous"/>.
    /// </summary>
    /// <param name="Hint">The node that may be the leaseholder.</param>
    /// <param name="Ambiguous">
    /// The write was proposed here, and its outcome is open. Repeating it with the same request id settles it.
    /// </param>
    /// <param name="NoQuorum">This node knows that the range has no quorum now.</param>
    [Encoded(5)]
    public sealed record NotLeaseholder(NodeId Hint, bool Ambiguous, bool NoQuorum, RangeDescriptor? Descriptor) : RangeOutcome;

    /// <summary>The keys are not all in the range. The answer has the ranges that this node knows.</summary>
    [Encoded(6)]
    public sealed record Moved(ImmutableArray<RangeDescriptor> Descriptors) : RangeOutcome;

    /// <summary>
    /// The schema version of the request is too old for the range. Nothing was done, and no earlier copy of the request will be executed.
    /// </summary>
    [Encoded(27)]
    public sealed record Outdated(int MinSchemaVersion) : RangeOutcome;

    /// <summary>This node has no replica of the range.</summary>
    [Encoded(7)]
    public sealed record NoReplica : RangeOutcome;

    /// <summary>A read may use only this replica, and its timestamp is not resolved here yet.</summary>
    [Encoded(8)]
    public sealed record TooFresh(HlcTimestamp Newest) : RangeOutcome;

    /// <summary>The timestamp is below the oldest one at which the range can be read.</summary>
    [Encoded(24)]
    public sealed record TooOld(HlcTimestamp Oldest) : RangeOutcome;

    /// <summary>The answer to <see cref="RangeOperation.Freshness"/>.</summary>
    /// <param name="Resolved">Newest timestamp this replica can serve; zero when none.</param>
    /// <param name="PromiseAgeMicros">Elapsed time since the leader's promise arrived.</param>
    [Encoded(9)]
    public sealed record Fresh(HlcTimestamp Resolved, long PromiseAgeMicros) : RangeOutcome;

    /// <summary>A bounded queue is full. The operation was not applied.</summary>
    [Encoded(10)]
    public sealed record Overloaded(string Queue) : RangeOutcome
    {
        /// <summary>The outcome of a write of new data while the disks are full.</summary>
        public static Overloaded DiskFull { get; } = new("free disk space") { IsDiskFull = true };

        /// <summary>The outcome of a write that would have to wait too long for its turn in a range that is too large.</summary>
        public static Overloaded RangeTooLarge { get; } = new("writes to an oversized range") { IsRangeTooLarge = true };

        /// <summary>The outcome of a read for whose rows the node has no memory.</summary>
        public static Overloaded OutOfMemory { get; } = new("large reads of the node") { IsOutOfMemory = true };

        /// <summary>True if disks are full, and not a queue.</summary>
        [Since(2)]
        internal bool IsDiskFull { get; init; }

        /// <summary>True if the range slows its writers, because it is too large.</summary>
        [Since(2)]
        internal bool IsRangeTooLarge { get; init; }

        /// <summary>True if the node lacks memory.</summary>
        [Since(4)]
        internal bool IsOutOfMemory { get; init; }
    }

    /// <summary>The deadline passed at the range. <paramref name="Ambiguous"/> as for <see cref="NotLeaseholder"/>.</summary>
    [Encoded(11)]
    public sealed record Expired(bool Ambiguous) : RangeOutcome
    {
        /// <summary>The range without a quorum that must decide an intent before a read of the past has a result; else none.</summary>
        [Since(4)]
        internal RangeId LostRange { get; init; }
    }

    /// <summary>Descriptors after an administrative operation, and the leader.</summary>
    [Encoded(12)]
    public sealed record Described(
        ImmutableArray<RangeDescriptor> Descriptors, NodeId Leader, Term Term, LogIndex Applied, long SizeBytes) : RangeOutcome;

    /// <summary>
    /// The answer to <see cref="RangeOperation.MeasuredRtts"/>: microseconds by node, sorted by node, without unmeasured nodes.
    /// </summary>
    [Encoded(15)]
    public sealed record Rtts(ImmutableArray<KeyValuePair<NodeId, long>> Micros) : RangeOutcome;

    /// <summary>The request id was used before for a request with other content.</summary>
    [Encoded(13)]
    public sealed record RequestMismatch : RangeOutcome;

    /// <summary>The operation is not possible here; the text says why.</summary>
    [Encoded(14)]
    public sealed record Unsuitable(string Why) : RangeOutcome
    {
        /// <summary>The operation was not executed, and may be possible in a moment.</summary>
        [Since(2)]
        internal bool IsTemporary { get; init; }

        /// <summary>Creates an outcome for which <see cref="IsTemporary"/> is true.</summary>
        public static Unsuitable CreateTemporary(string why) => new($"{why}; try again") { IsTemporary = true };
    }
}

/// <summary>Why a write was refused.</summary>
public enum RefusalReason : byte
{
    /// <summary>The row exists, so it cannot be inserted.</summary>
    Exists = 1,

    /// <summary>The row does not exist, so it cannot be changed or deleted.</summary>
    Missing = 2,

    /// <summary>A precondition does not hold.</summary>
    Precondition = 3,

    /// <summary>The row would exceed its size limit.</summary>
    TooLarge = 4,

    /// <summary>A sum does not fit the type of its column.</summary>
    OutOfRange = 5,

    /// <summary>A check failed; the position is that of the check.</summary>
    Check = 6,

    /// <summary>Another row has the same values in a unique index.</summary>
    NotUnique = 7,

    /// <summary>The writes would make too large a log entry.</summary>
    EntryTooLarge = 8,

    /// <summary>The resulting row violates a check or a declared type.</summary>
    Violation = 9,

    /// <summary>
    /// Nothing was to be written: a gateway only uses the record of the refusal, so that later attempts of a request find what the first
    /// one has chosen.
    /// </summary>
    Note = 10,

    /// <summary>A foreign key is violated, or its action is refused.</summary>
    ForeignKey = 11,
}
