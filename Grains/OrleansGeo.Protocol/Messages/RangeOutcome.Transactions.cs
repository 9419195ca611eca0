using OrleansGeo.Transactions;

namespace OrleansGeo.Protocol;

// The outcomes of transactions and of their row locks.
internal closed partial record RangeOutcome
{
    /// <summary>
    /// This copy of a write was not executed, because the stored rows of its keys are too large to evaluate at once.
    /// A read of several keys can get it too.
    /// </summary>
    /// <param name="Keys">About so many keys fit into one part; at least one.</param>
    [Encoded(91)]
    public sealed record TooHeavy(int Keys) : RangeOutcome
    {
        /// <summary>Returns the answer of a range that has stopped after the rows of so many keys.</summary>
        public static TooHeavy After(int keys) => new(Math.Max(1, keys / 2));
    }

    /// <summary>The intents are written.</summary>
    /// <param name="Timestamp">The keys are locked from this timestamp on.</param>
    /// <param name="Keys">The effects of the writes.</param>
    /// <param name="Checked">The value found for each check.</param>
    /// <param name="Staged">Whether the record was staged for that timestamp.</param>
    /// <param name="QuorumPath">The hops of the acknowledgement that made them durable.</param>
    [Encoded(17)]
    public sealed record IntentsWritten(
        HlcTimestamp Timestamp, ImmutableArray<KeyWritten> Keys, ImmutableArray<FoundValue> Checked, bool Staged, WanPath? QuorumPath)
        : RangeOutcome
    {
        /// <summary>The answer to the cleanup that the operation has carried; null if that was not done.</summary>
        [Since(3)]
        internal Finished? Cleaned { get; init; }
    }

    /// <summary>The current transaction record; null when there is none.</summary>
    [Encoded(18)]
    public sealed record CurrentRecord(TransactionRecord? Record, WanPath? QuorumPath) : RangeOutcome
    {
        /// <summary>Without a record, the keys that it would have listed if it had been staged; empty if they are not known.</summary>
        [Since(3)]
        internal ImmutableArray<Key> UnstagedKeys { get; init; } = [];
    }

    /// <summary>The cleanup is done.</summary>
    /// <param name="CommittedAt">For each record to commit, its commit timestamp; null when it was aborted instead.</param>
    /// <param name="Span">The span of the range. The intents of those transactions on all keys in it are resolved too.</param>
    [Encoded(25)]
    public sealed record Finished(ImmutableArray<HlcTimestamp?> CommittedAt, KeySpan Span) : RangeOutcome;

    /// <summary>Intents of a transaction are resolved.</summary>
    /// <param name="Span">The span of the range.</param>
    /// <param name="AreAnyLeft">The transaction has further intents in this span.</param>
    [Encoded(170)]
    public sealed record IntentsResolved(KeySpan Span, bool AreAnyLeft) : RangeOutcome;

    /// <summary>The answer to <see cref="RangeOperation.CountIntents"/>.</summary>
    [Encoded(190)]
    public sealed record IntentsCounted(int Count) : RangeOutcome;

    /// <summary>The result of a transactional read.</summary>
    /// <param name="Rows">The keys in the order of the request, or the rows of the span.</param>
    /// <param name="Resume">The part of the span not read, or null.</param>
    /// <param name="ReadAt">The timestamp at which all of it is valid.</param>
    /// <param name="Held">A part of the range in which everything acknowledged so far is at or below the clock. It may be empty.</param>
    [Encoded(23, 41)]
    public sealed record TransactionalRows(ImmutableArray<FoundValue> Rows, KeySpan? Resume, HlcTimestamp ReadAt, KeySpan Held)
        : RangeOutcome
    {
        /// <summary>
        /// The clock of the answering node. Everything that is written to <see cref="Held"/> later is above it. The highest timestamp if
        /// the node does not report its clock.
        /// </summary>
        [NotEncoded]
        public HlcTimestamp Clock { get; init; } = HlcTimestamp.Max;

        /// <summary>In the answer to <see cref="RangeOperation.LockRows"/>, the grant of the locks.</summary>
        [Since(3)]
        internal LockGrant? Grant { get; init; }

        /// <summary>The rest of the answer to a scan with a <see cref="RangeOperation.TransactionalScan.Fragment"/>.</summary>
        [Since(3)]
        internal FragmentResult? Result { get; init; }
    }

    /// <summary>The answer to <see cref="SwitchStep.Begin"/>, with <see cref="SwitchState.BegunAt"/>.</summary>
    [Encoded(234)]
    public sealed record SwitchBegun(HlcTimestamp At) : RangeOutcome;

    /// <summary>Another attempt is executing the same request.</summary>
    [Encoded(19)]
    public sealed record Claimed(TransactionTag By) : RangeOutcome;

    /// <summary>The answer of the node's gateway, in the format of <see cref="Wire.StoreWire"/>.</summary>
    [Encoded(22)]
    public sealed record GatewayAnswered(ImmutableArray<byte> Answer) : RangeOutcome;

    /// <summary>Whether the condition of the request holds.</summary>
    /// <param name="Holds">True if it holds.</param>
    /// <param name="MayHoldLater">True if it does not hold only because a transaction is undecided. It may hold later.</param>
    [Encoded(20)]
    public sealed record ConditionChecked(bool Holds, bool MayHoldLater = false) : RangeOutcome
    {
        /// <summary>For a refresh that does not hold, a key that another transaction has written or is writing, if one is known.</summary>
        [Since(2)]
        internal Key? Changed { get; init; }

        /// <summary>The timestamp of that commit; zero if it is not known.</summary>
        [Since(3)]
        internal HlcTimestamp ChangedAt { get; init; }

        /// <summary>The coordinator of that transaction, if it still has its intent.</summary>
        [Since(3)]
        internal NodeId ChangedBy { get; init; }
    }

    /// <summary>Other transactions have locked these keys. This copy of the operation has read and written nothing.</summary>
    [Encoded(160)]
    public sealed record RowsLocked(ImmutableArray<RowLock> Locks) : RangeOutcome;

    /// <summary>The keys are locked, but not read: an earlier holder of one of them is still committing.</summary>
    [Encoded(167)]
    public sealed record LockPassed(LockGrant Grant) : RangeOutcome;

    /// <summary>The answer to <see cref="RangeOperation.CommitPipeline"/>.</summary>
    /// <param name="CommittedAt">The timestamps of its first transactions. This copy of the operation has not committed the others.</param>
    /// <param name="QuorumPath">The hops of the acknowledgement that made them durable.</param>
    [Encoded(212)]
    public sealed record PipelineCommitted(ImmutableArray<HlcTimestamp> CommittedAt, WanPath? QuorumPath) : RangeOutcome
    {
        /// <inheritdoc cref="IntentsWritten.Cleaned"/>
        [Since(3)]
        internal Finished? Cleaned { get; init; }
    }

    /// <summary>The answer to <see cref="RangeOperation.FindLockOwners"/>. It leaves out the others.</summary>
    [Encoded(161)]
    public sealed record LockOwnersFound(ImmutableArray<LockOwnerState> Owners) : RangeOutcome;

    /// <summary>
    /// The answer to <see cref="RangeOperation.FindTableUsers"/>, with the position that the node has reached in the catalog.
    /// </summary>
    [Encoded(166)]
    public sealed record TableUsersFound(ImmutableArray<TableUser> Users, LogIndex Applied) : RangeOutcome;
}
