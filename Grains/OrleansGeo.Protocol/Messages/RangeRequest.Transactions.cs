using OrleansGeo.Transactions;

namespace OrleansGeo.Protocol;

internal closed partial record RangeOperation
{
    /// <summary>
    /// Writes intents of a transaction on keys of this range. The intents are evaluated and the keys locked now. Answered with
    /// <see cref="RangeOutcome.IntentsWritten"/> when a quorum has them. A repeated request gets the same answer.
    /// </summary>
    /// <param name="Transaction">The transaction.</param>
    /// <param name="At">The timestamp at which the transaction wants to commit.</param>
    /// <param name="Writes">At least one; no key twice.</param>
    /// <param name="Checks">Conditions on keys that are written here.</param>
    /// <param name="Stage">The record to stage together with the writes, if this is the anchor's range; else null.</param>
    [Encoded(12, 91)]
    public sealed record WriteIntents(
        TransactionTag Transaction, HlcTimestamp At, ImmutableArray<KeyWrite> Writes, ImmutableArray<KeyCheck> Checks, Staging? Stage)
        : RangeOperation
    {
        /// <summary>The keys are a part of some that were <see cref="RangeOutcome.TooHeavy"/>, so they count as a large write.</summary>
        [Since(2)]
        internal bool IsHeavy { get; init; }

        /// <summary>The coordinator has limited the size of all rows of the transaction, so the range limits only these.</summary>
        [Since(2)]
        internal bool IsSizeChecked { get; init; }

        /// <summary>
        /// Empty, or the <see cref="Intent.Request"/> of each write. The intents are refused if one of these requests has a record.
        /// With them, the operation has a number of its own.
        /// </summary>
        internal ImmutableArray<RequestName> Requests { get; init; } = [];

        /// <summary>
        /// The cleanup after earlier transactions, to be done in the same log entry; or null. It is done only if the answer has
        /// its result.
        /// </summary>
        [Since(3)]
        internal Finish? Cleanup { get; init; }

        /// <summary>For the range of the anchor, the keys of a transaction that stages no record. A scan needs them to push it.</summary>
        [Since(3)]
        internal ImmutableArray<Key> UnstagedKeys { get; init; } = [];
    }

    /// <summary>
    /// Tells the receiving node that a transaction is committed. Its leaders of the given ranges keep that in memory, and treat the
    /// intents as versions. The message may be lost.
    /// </summary>
    [Encoded(210)]
    public sealed record AnnounceCommit(TransactionId Id, HlcTimestamp At, ImmutableArray<RangeId> Ranges) : RangeOperation;

    /// <summary>
    /// Makes versions of the intents whose commits were announced, as many as fit into one log entry. Answered with
    /// <see cref="RangeOutcome.IntentsResolved"/>.
    /// </summary>
    [Encoded(211)]
    public sealed record ResolveAnnounced : RangeOperation;

    /// <summary>
    /// Reads the newest versions of keys, at the given timestamp or above it: high enough to see everything in the log of this range.
    /// </summary>
    /// <param name="Keys">The keys.</param>
    /// <param name="AtLeast">The lowest timestamp to read at.</param>
    /// <param name="UpTo">
    /// Versions above this were written after the caller first read from the range, and need not be seen. The highest timestamp if the
    /// caller has not read from the range before.
    /// </param>
    [Encoded(13)]
    public sealed record TransactionalGet(ImmutableArray<Key> Keys, HlcTimestamp AtLeast, HlcTimestamp UpTo) : RangeOperation;

    /// <summary>
    /// Reads rows of a span like <see cref="Scan"/>, at a timestamp chosen as for <see cref="TransactionalGet"/>. It sees everything in the
    /// log for the part of the span that it returns.
    /// </summary>
    [Encoded(20)]
    public sealed record TransactionalScan(
        KeySpan Span, HlcTimestamp AtLeast, HlcTimestamp UpTo, bool Descending, int RowsMax, int BytesMax) : RangeOperation
    {
        /// <summary>
        /// Chooses or aggregates the rows; null for all rows. With it, the range reads at the highest timestamp that the caller may have
        /// to see, and the result tells since when the answer has been the same.
        /// </summary>
        [Since(3)]
        internal ScanFragment? Fragment { get; init; }
    }

    /// <summary>
    /// Checks whether what was read at one timestamp is unchanged at a later one. If so, it can no longer change up to there.
    /// </summary>
    /// <param name="Keys">The keys.</param>
    /// <param name="Spans">Spans of which all rows were read.</param>
    /// <param name="From">The timestamp at which they were read.</param>
    /// <param name="To">The later timestamp.</param>
    /// <param name="IsNewest">Whether the values must also be the newest ones, above that timestamp too.</param>
    /// <param name="By">The attempt that asks. Its own intents are ignored. Null when there is none.</param>
    [Encoded(14)]
    public sealed record Refresh(
        ImmutableArray<Key> Keys, ImmutableArray<KeySpan> Spans, HlcTimestamp From, HlcTimestamp To, bool IsNewest, TransactionId? By)
        : RangeOperation
    {
        /// <summary>The keys need only have a value at the later timestamp, whichever that is. There are no spans then.</summary>
        [Since(2)]
        internal bool IsOfExistence { get; init; }

        /// <summary>
        /// The caller decides which changes matter. There is one span and no key. The answer is a page of
        /// <see cref="RangeOutcome.TransactionalRows"/>: the changed rows that exist at the later timestamp, and with the version zero the
        /// values of the intents up to it.
        /// </summary>
        [Since(3)]
        internal bool ListsChanges { get; init; }
    }

    /// <summary>
    /// Returns whether a transaction has intents on keys at or below a timestamp. If it has none, it can no longer write any there.
    /// </summary>
    [Encoded(15)]
    public sealed record FindIntents(ImmutableArray<Key> Keys, TransactionId Id, HlcTimestamp At) : RangeOperation;

    /// <summary>
    /// Counts the intents and shared locks of a transaction in a span, at or below a timestamp. Afterwards it can write no others there.
    /// Answered with <see cref="RangeOutcome.IntentsCounted"/>.
    /// </summary>
    [Encoded(190)]
    public sealed record CountIntents(KeySpan Span, TransactionId Id, HlcTimestamp At) : RangeOperation;

    /// <summary>Decides about the record of a transaction, or returns it.</summary>
    [Encoded(16)]
    public sealed record UpdateTransactionRecord(
        TransactionTag Transaction, TransactionVerdict Verdict, HlcTimestamp At, ImmutableArray<Key> Keys, RequestName Request)
        : RangeOperation;

    /// <summary>
    /// Commits a transaction whose intents are all written, and whose keys are too many for its record. Answered like
    /// <see cref="UpdateTransactionRecord"/>.
    /// </summary>
    [Encoded(170)]
    public sealed record CommitSpans(TransactionTag Transaction, HlcTimestamp At, ImmutableArray<KeySpan> Spans, RequestName Request)
        : RangeOperation
    {
        /// <summary>Returns the same decision without the spans.</summary>
        public UpdateTransactionRecord ToUpdate() => new(Transaction, TransactionVerdict.Commit, At, [], Request);
    }

    /// <summary>
    /// Resolves some thousand intents of a decided transaction, on any keys of the range that holds <paramref name="Route"/>. Answered with
    /// <see cref="RangeOutcome.IntentsResolved"/>.
    /// </summary>
    [Encoded(171)]
    public sealed record ResolveIntents(Key Route, TransactionId Id, HlcTimestamp? Commit) : RangeOperation;

    /// <summary>Tells the leaseholder of the anchor that the coordinator has just written intents. Answered like the next one.</summary>
    [Encoded(172)]
    public sealed record ReportProgress(TransactionTag Transaction) : RangeOperation;

    /// <summary>Asks whether progress was reported recently. Answered with <see cref="RangeOutcome.ConditionChecked"/>.</summary>
    [Encoded(173)]
    public sealed record AskProgress(TransactionTag Transaction) : RangeOperation;

    /// <summary>
    /// Cleans up after any number of decided transactions, in one log entry. Answered with <see cref="RangeOutcome.Finished"/>. Work that
    /// was done before, by this or another node, is not changed.
    /// </summary>
    /// <param name="Commits">
    /// Records to commit, because every intent is written. The intents in the range of a record are resolved with it.
    /// </param>
    /// <param name="Resolutions">Intents of decided transactions.</param>
    /// <param name="Forgotten">Records to remove, because all intents of their transactions are resolved.</param>
    [Encoded(22)]
    public sealed record Finish(
        ImmutableArray<UpdateTransactionRecord> Commits, ImmutableArray<Resolution> Resolutions, ImmutableArray<RecordPlace> Forgotten)
            : RangeOperation
    {
        /// <summary>Resolves the intents of one transaction.</summary>
        /// <param name="id">The transaction.</param>
        /// <param name="keys">Keys of the range with its intents.</param>
        /// <param name="commit">The commit timestamp; null when the transaction was aborted.</param>
        public static Finish Resolve(TransactionId id, ImmutableArray<Key> keys, HlcTimestamp? commit) =>
            new([], [.. keys.Select(key => new Resolution(key, id, commit))], []);

        /// <summary>The number of keys in the operation, all of which must be in the range.</summary>
        public int Count => Commits.Length + Resolutions.Length + Forgotten.Length;
    }

    /// <summary>
    /// Sends a request to the gateway of the receiving node, whatever replicas that node has. An open transaction is kept by the node where
    /// it was begun. The bytes have the format of <see cref="Wire.StoreWire"/>.
    /// </summary>
    [Encoded(21)]
    public sealed record AskGateway(ImmutableArray<byte> Request) : RangeOperation;

    /// <summary>
    /// A task of a backup or restore for the receiving node, whatever replicas it has. The answer is a
    /// <see cref="RangeOutcome.GatewayAnswered"/>. A copy that arrives late does no harm.
    /// </summary>
    [Encoded(64)]
    public sealed record BackupWork(ImmutableArray<byte> Request) : RangeOperation;

    /// <summary>Records that a request with an idempotency key was refused, unless another outcome is recorded already.</summary>
    [Encoded(19)]
    public sealed record RefuseRequest(Key Anchor, RequestName Request, [EncodedAs("Refusal")] RangeOutcome.Refused Refusal)
        : RangeOperation;
}
