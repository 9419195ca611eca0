using OrleansGeo.Transactions;

namespace OrleansGeo.Protocol;

/// <summary>A transaction that takes row locks, and the node that executes it.</summary>
[Encoded]
internal sealed record LockOwner(TransactionId Id, NodeId Node);

/// <summary>A key and the transaction that has locked it.</summary>
[Encoded]
internal sealed record RowLock(Key Key, LockOwner Owner)
{
    /// <summary>The latest <see cref="RangeOperation.LockRows.Serial"/> with which the owner has asked for the key.</summary>
    [Since(3)]
    internal long Serial { get; init; }

    /// <summary>In <see cref="RangeOperation.AdoptLocks"/>, the grant since which the owner has had the lock; null if unknown.</summary>
    [Since(3)]
    internal LockGrant? Grant { get; init; }

    [Since(3)]
    internal LockStrength Strength { get; init => field = value.OrStrongest(); } = LockStrength.Update;

    /// <summary>For a lock of <see cref="RangeOperation.LockRows.IsForNode"/>, the node that keeps it; else none.</summary>
    [Since(3)]
    internal NodeId OnNode { get; init; }

    /// <summary>In <see cref="RangeOperation.AdoptLocks"/>, its part in a pipeline of commits.</summary>
    [Since(3)]
    internal LockPassing Passing { get; init => field = value == default ? LockPassing.None : value; } = LockPassing.None;
}

/// <summary>The part of a row lock in a pipeline of commits. See docs/adr/0075.</summary>
internal enum LockPassing : byte
{
    None = 1,

    /// <summary>It was granted beside offered locks.</summary>
    Follows,

    /// <summary>Its owner is committing, and another transaction of the same node may follow it.</summary>
    Offered,
}

/// <summary>The moment at which a leaseholder has granted locks. With it, a leaseholder can tell whether another took them since.</summary>
/// <param name="Range">The range.</param>
/// <param name="Index">The last entry that the leaseholder had applied.</param>
/// <param name="Number">Counts the grants of the leaseholder's node.</param>
[Encoded]
internal sealed record LockGrant(RangeId Range, LogIndex Index, long Number)
{
    [Since(3)]
    internal LockStrength Strength { get; init => field = value.OrStrongest(); } = LockStrength.Update;

    public bool IsAtOrBefore(LockGrant other) =>
        Range == other.Range && (Index < other.Index || (Index == other.Index && Number <= other.Number));
}

/// <summary>A lock on which a write relies.</summary>
/// <param name="Position">The position of its key among the checks of the write.</param>
/// <param name="Grant">The grant of the lock.</param>
[Encoded]
internal readonly record struct HeldLock(int Position, LockGrant Grant);

/// <summary>A transaction with row locks, as its own node knows it.</summary>
/// <param name="Id">The transaction.</param>
/// <param name="Began">Its age.</param>
/// <param name="IsRepeatable">The store can repeat it without its client.</param>
/// <param name="WaitsFor">The lock for which it waits; null for none.</param>
[Encoded]
internal sealed record LockOwnerState(TransactionId Id, HlcTimestamp Began, bool IsRepeatable, RowLock? WaitsFor)
{
    /// <summary>The strength with which it waits.</summary>
    [Since(3)]
    internal LockStrength Wants { get; init => field = value.OrStrongest(); } = LockStrength.Update;
}

/// <summary>The versions of a table that are about to be refused.</summary>
/// <param name="Table">The id of the table.</param>
/// <param name="Fence">The lowest version that stays.</param>
[Encoded]
internal readonly record struct TableFence(long Table, int Fence);

/// <summary>An open transaction that uses such a version.</summary>
/// <param name="Table">The id of the table.</param>
/// <param name="Waiter">The transaction if it waits for a lock; else null.</param>
[Encoded]
internal sealed record TableUser(long Table, LockOwner? Waiter);
