namespace OrleansGeo.Localities;

/// <summary>A moment to which an open transaction can return.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Mark">The writes at that moment.</param>
/// <param name="Locks">The number of locks that the transaction had kept.</param>
internal readonly record struct TransactionSavepoint(string Name, WriteMark Mark, int Locks);

/// <summary>The savepoints of an open transaction. It is a view of a list that the transaction owns. Pure.</summary>
internal readonly struct TransactionSavepoints(TransactionState transaction, List<TransactionSavepoint> all)
{
    /// <summary>The oldest first.</summary>
    public List<TransactionSavepoint> All => all;

    public int Count => all.Count;

    /// <summary>
    /// Their estimated memory. Without a limit of their own, they count only where they may hold writes that the transaction has replaced.
    /// </summary>
    public long Bytes
    {
        get
        {
            if (all.Count == 0)
            {
                return 0;
            }

            var whole = all.Sum(static savepoint => savepoint.Mark.Writes.HeapBytes);
            var replaced = transaction.Writes.ReplacedHeapBytes - all[0].Mark.Writes.ReplacedHeapBytes;
            return transaction.Limits.SavepointBytesMax is null ? Math.Min(whole, replaced) : whole;
        }
    }

    /// <summary>
    /// Makes a savepoint of the writes so far. Returns false when there are too many savepoints, or they hold too many bytes.
    /// </summary>
    public bool TryAdd(string name, int locks = 0)
    {
        all.RemoveAll(savepoint => string.Equals(savepoint.Name, name, StringComparison.Ordinal));
        if (all.Count >= GeoLimits.SavepointsMax
            || all.Sum(static savepoint => savepoint.Mark.Writes.Bytes) + transaction.Writes.Bytes > transaction.Limits.SavepointBytesMax)
        {
            return false;
        }

        all.Add(new(name, transaction.Mark, locks));
        return true;
    }

    /// <summary>
    /// Undoes the writes since a savepoint, and removes the savepoints made since. Returns false when there is no such savepoint.
    /// </summary>
    public bool TryRollBackTo(string name)
    {
        var place = all.FindIndex(savepoint => string.Equals(savepoint.Name, name, StringComparison.Ordinal));
        if (place < 0)
        {
            return false;
        }

        transaction.ReturnTo(all[place].Mark);
        all.RemoveRange(place + 1, all.Count - place - 1);
        return true;
    }
}
