using OrleansGeo.Transactions;

namespace OrleansGeo.Protocol;

// The operations of pipelined commits. See docs/adr/0075.
internal closed partial record RangeOperation
{
    /// <summary>
    /// Tells the receiving node that the owner of a lock is committing. A waiter of the owner's node then gets the lock too, if it
    /// <see cref="LockRows.MayFollow"/>. All others wait for both. The message may be lost.
    /// </summary>
    [Encoded(167)]
    public sealed record OfferLock(TransactionId Owner, Key Key) : RangeOperation;

    /// <summary>
    /// Commits transactions in their order, as far as it can. Each writes a version of one row, which is also its anchor. Their other
    /// intents are written. Answered with <see cref="RangeOutcome.PipelineCommitted"/>.
    /// </summary>
    /// <param name="Key">The row.</param>
    /// <param name="Version">The version from which the first transaction has computed its own. It must be the newest.</param>
    /// <param name="Commits">At least one.</param>
    [Encoded(212)]
    public sealed record CommitPipeline(Key Key, HlcTimestamp Version, ImmutableArray<PipelinedCommit> Commits) : RangeOperation
    {
        /// <inheritdoc cref="WriteIntents.Cleanup"/>
        [Since(3)]
        internal Finish? Cleanup { get; init; }

        /// <summary>Returns the write of a transaction.</summary>
        public KeyWrite WriteOf(PipelinedCommit commit) => new(WriteKind.Put, Key, commit.Value, Precondition.None);
    }
}

/// <summary>One transaction of a <see cref="RangeOperation.CommitPipeline"/>.</summary>
/// <param name="Transaction">Its attempt.</param>
/// <param name="At">The highest timestamp of its intents. It commits at or above it.</param>
/// <param name="Keys">The keys that its record lists.</param>
/// <param name="Value">Its version of the row.</param>
/// <param name="LockOwner">The name under which it has locked the row.</param>
/// <param name="Grant">The grant of that lock.</param>
[Encoded]
internal sealed record PipelinedCommit(
    TransactionTag Transaction, HlcTimestamp At, ImmutableArray<Key> Keys, ReadOnlyMemory<byte> Value, TransactionId LockOwner,
    LockGrant Grant);
