using OrleansGeo.Transactions;

namespace OrleansGeo.Protocol;

// The operations of row locks. See docs/adr/0042.
internal closed partial record RangeOperation
{
    /// <summary>
    /// Locks keys of the range in the memory of the leaseholder's node. Until all are locked, the answer is
    /// <see cref="RangeOutcome.RowsLocked"/>. The owner then keeps its position in the queue, and asks again. After a wait, that answer
    /// has the locks that are in the way on one key, the oldest first.
    /// </summary>
    /// <param name="Owner">The transaction.</param>
    /// <param name="Keys">The keys, in the order in which they are locked.</param>
    /// <param name="WaitMs">How long the answer may wait for a lock. With zero, all keys are locked at once, or none.</param>
    /// <param name="ReadAt">
    /// If set, the locked keys are read like those of a <see cref="TransactionalGet"/> with this lowest timestamp. Otherwise the answer is
    /// a <see cref="RangeOutcome.ConditionChecked"/>.
    /// </param>
    [Encoded(160)]
    public sealed record LockRows(LockOwner Owner, ImmutableArray<Key> Keys, int WaitMs, HlcTimestamp? ReadAt) : RangeOperation
    {
        /// <summary>Counts the requests of the owner.</summary>
        [Since(3)]
        internal long Serial { get; init; }

        [Since(3)]
        internal LockStrength Strength { get; init => field = value.OrStrongest(); } = LockStrength.Update;

        /// <summary>The receiving node locks the keys apart from those of its ranges. It reads nothing, and names no grant.</summary>
        [Since(3)]
        internal bool IsForNode { get; init; }

        /// <summary>The owner can take the lock of its only key while the holders are committing; see <see cref="OfferLock"/>.</summary>
        [Since(3)]
        internal bool MayFollow { get; init; }

        /// <summary>The age of the owner, for <see cref="SwitchStep.Pause"/>.</summary>
        [Since(4)]
        internal HlcTimestamp Began { get; init; }
    }

    /// <summary>Releases some locks of a transaction on the receiving node, or all of them if no key is given.</summary>
    [Encoded(161)]
    public sealed record UnlockRows(TransactionId Owner, ImmutableArray<Key> Keys) : RangeOperation
    {
        /// <summary>Given keys stay locked if the owner has asked for them again, with a higher <see cref="LockRows.Serial"/>.</summary>
        [Since(3)]
        internal long Serial { get; init; }

        /// <summary>Given keys keep their locks of other strengths.</summary>
        [Since(3)]
        internal LockStrength Strength { get; init => field = value.OrStrongest(); } = LockStrength.Update;
    }

    /// <summary>A write of a transaction with row locks. Only the locks of other transactions stop it.</summary>
    [Encoded(162)]
    public sealed record Holding(TransactionId Owner, RangeOperation Operation) : RangeOperation
    {
        /// <summary>The owner of a write that no lock stops.</summary>
        public static TransactionId AnyOwner { get; } = new(0, 1);

        /// <summary>The check of such a key fails if another transaction may have taken its lock since the grant.</summary>
        [Since(3)]
        internal ImmutableArray<HeldLock> Locks { get; init; } = [];
    }

    /// <summary>Asks the gateway of the receiving node which of some transactions still need their locks, or the lock on one key.</summary>
    [Encoded(163)]
    public sealed record FindLockOwners(ImmutableArray<TransactionId> Owners, Key? Key) : RangeOperation
    {
        /// <summary>The strength of the lock on the key.</summary>
        [Since(3)]
        internal LockStrength Strength { get; init => field = value.OrStrongest(); } = LockStrength.Update;
    }

    /// <summary>Gives the receiving node the locks of a range whose lease it is about to get.</summary>
    [Encoded(164)]
    public sealed record AdoptLocks(ImmutableArray<RowLock> Locks) : RangeOperation
    {
        /// <summary>The moment until which the sender knows that no other transaction has taken them.</summary>
        [Since(3)]
        internal LockGrant? Until { get; init; }

        /// <summary>True if another such message follows for the range of <see cref="Until"/>.</summary>
        [Since(3)]
        internal bool HasMore { get; init; }
    }

    /// <summary>
    /// Checks that no other transaction has taken the locks of some keys since their grants. Answered with
    /// <see cref="RangeOutcome.ConditionChecked"/>.
    /// </summary>
    [Encoded(165)]
    public sealed record CheckLocks(TransactionId Owner, ImmutableArray<Key> Keys, ImmutableArray<LockGrant> Grants) : RangeOperation;

    /// <summary>
    /// Asks the gateway of the receiving node for its open transactions that some fences would abort.
    /// </summary>
    [Encoded(166)]
    public sealed record FindTableUsers(ImmutableArray<TableFence> Tables) : RangeOperation;
}
