using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Keeps the positions of transactions that first read rows and then write on condition that these rows have not changed: moves of rows,
/// and changes of indexed columns. If a row has changed, the gateway reads again and sends a new attempt, which has the same age. With
/// steady concurrent writers this could repeat forever. So when a range refuses a transaction of the same age for the second time, it keeps
/// the transaction's position in the lock queues. Writes that began later wait until the transaction has returned and is committed, or has
/// not returned for a while.
/// <para>
/// The position is kept only in the memory of the leader. It changes which request is next, and never whether a result is correct.
/// </para>
/// </summary>
/// <param name="host">The node.</param>
/// <param name="locks">The lock queues.</param>
/// <param name="unlocked">Receives the keys that a position has left.</param>
/// <param name="wake">Continues the requests that wait for these keys.</param>
internal sealed class KeptPositions(IReplicaHost host, LockQueues<PendingChange> locks, Queue<Key> unlocked, Action wake)
{
    /// <summary>Test builds only: the position of a transaction that returns is not kept.</summary>
    public const string BugKeepsNoPlace = "transactions.keeps-no-place";

    private const int RefusedMax = 1_024;

    // Two reads and a write over the longest distance. A transaction that does not return delays the others by this much.
    private const long ComesBackMs = 1_000;

    private readonly SortedDictionary<(HlcTimestamp Since, NodeId Coordinator), Refused> _refused = [];

    /// <summary>The position that is kept for the transaction of a request; null if there is none, or if it is for another part.</summary>
    public LockQueuePosition? PositionOf(PendingIntentWrite intentWrite)
    {
        var tag = intentWrite.Operation.Transaction;
        if (_refused.Count > 0 && _refused.TryGetValue(AgeOf(tag), out var refused))
        {
            intentWrite.IsRetry = refused.Attempt != tag.Id;
            return refused.Kept is { } kept && locks.At(kept) is { } there && !ShareKeys(there, intentWrite) ? null : refused.Kept;
        }

        return null;
    }

    // True if the request is done but its transaction is not. The position of the transaction then stays in the queues.
    public bool Keeps(LatchedRequest request)
    {
        if (_refused.Count == 0 || request is not PendingIntentWrite intentWrite
            || !_refused.TryGetValue(AgeOf(intentWrite.Operation.Transaction), out var refused)
            || refused.Kept != request.Position)
        {
            return false;
        }

        Remember(AgeOf(intentWrite.Operation.Transaction), refused);
        return true;
    }

    // Notes that the conditions of a transaction do not hold. The first refusal may be final, and the client learns of it. If the leader
    // already remembers as many refused transactions as it may, it keeps those: the transaction that was refused most often is the oldest
    // of them.
    public void NoteRefused(PendingIntentWrite pending)
    {
        var (age, attempt) = (AgeOf(pending.Operation.Transaction), pending.Operation.Transaction.Id);
        if (!_refused.TryGetValue(age, out var refused))
        {
            if (_refused.Count >= RefusedMax)
            {
                return;
            }

            _refused.Add(age, refused = new() { Attempt = attempt });
            Remember(age, refused);
            if (!pending.IsRetry)
            {
                return;
            }
        }
        else if (refused.Attempt == attempt)
        {
            // This is a copy of the attempt that was refused before.
            return;
        }

        refused.Attempt = attempt;
        if (!PlantedBug.Is(BugKeepsNoPlace))
        {
            KeepPosition(pending, age, refused);
        }
    }

    /// <summary>Gives up the position of a transaction that is committed.</summary>
    public void Drop(TransactionTag committed)
    {
        if (_refused.Count > 0)
        {
            DropPosition(AgeOf(committed));
        }
    }

    public void Clear() => _refused.Clear();

    private static (HlcTimestamp Since, NodeId Coordinator) AgeOf(TransactionTag tag) => (tag.Priority, tag.Coordinator);

    private static bool ShareKeys(PendingChange one, PendingChange other) =>
        one.LockNeeds().Select(static need => need.Key).Intersect(other.LockNeeds().Select(static need => need.Key)).Any();

    // A transaction has one position. An earlier attempt that was delayed may have another one, which it leaves when it is done.
    private void KeepPosition(PendingIntentWrite pending, (HlcTimestamp Since, NodeId Coordinator) age, Refused refused)
    {
        var there = locks.At(pending.Position);
        if ((refused.Kept is { } kept && kept != pending.Position) || there is { BlockedOn: not null })
        {
            return;
        }

        // The next attempt may need other keys than the one before.
        if (there is not null)
        {
            locks.Leave(pending.Position, there, unlocked);
        }

        if (locks.TryEnter(pending.Position, pending, pending.LockNeeds()))
        {
            refused.Kept = pending.Position;
            Remember(age, refused);
        }
    }

    private void Remember((HlcTimestamp Since, NodeId Coordinator) age, Refused refused)
    {
        refused.Until = host.Clock.Mono().AddMicros(ComesBackMs * 1_000);
        if (!refused.IsTimed)
        {
            refused.IsTimed = true;
            host.At(refused.Until, () => DropPositionIfDue(age, refused));
        }
    }

    private void DropPositionIfDue((HlcTimestamp Since, NodeId Coordinator) age, Refused refused)
    {
        if (!_refused.TryGetValue(age, out var current) || current != refused)
        {
            return;
        }

        if (host.Clock.Mono() < refused.Until)
        {
            host.At(refused.Until, () => DropPositionIfDue(age, refused));
            return;
        }

        DropPosition(age);
        wake();
    }

    private void DropPosition((HlcTimestamp Since, NodeId Coordinator) age)
    {
        // If a request waits at this position now, it leaves it when it is done.
        if (_refused.Remove(age, out var refused) && refused.Kept is { } place && locks.At(place) is { BlockedOn: null } there)
        {
            locks.Leave(place, there, unlocked);
        }
    }

    private sealed class Refused
    {
        /// <summary>The attempt that was refused last.</summary>
        public required TransactionId Attempt { get; set; }

        /// <summary>The position that is kept; null after the first refusal.</summary>
        public LockQueuePosition? Kept { get; set; }

        public MonoTime Until { get; set; }

        public bool IsTimed { get; set; }
    }
}
