using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>Shows that the holder of a lock has had it without a break.</summary>
/// <param name="Since">The grant of the lock.</param>
/// <param name="Entered">The moment at which the lock came into the table of this node: its grant, or its handover.</param>
/// <param name="EarlierGrant">After a handover, the number of this node's latest grant of the key until then.</param>
internal sealed record LockProof(LockGrant Since, LockGrant Entered, long EarlierGrant = 0);

/// <summary>
/// Numbers the grants of a node's row locks, and decides whether a transaction has lost a lock to another. A lock that is gone from the
/// table is not lost if no other transaction has got its key since. To know that in bounded memory, keys share the number of their latest
/// grant with others of the same hash. So a lock may count as lost although it is not, but never the reverse. Pure.
/// </summary>
internal sealed class LockGrants(RowLockTable table)
{
    private const int Slots = 1 << 16;

    private long[]? _latestByHash;

    /// <summary>The number of the latest grant.</summary>
    public long Number { get; private set; }

    /// <summary>Returns the present moment of a range that this node leads.</summary>
    public LockGrant Now(RangeId range, LogIndex applied) => new(range, applied, Number);

    /// <summary>Grants keys that one transaction has in the table.</summary>
    public LockGrant Grant(ImmutableArray<Key> keys, LockHistory history, RangeId range, LogIndex applied)
    {
        var grant = new LockGrant(range, applied, ++Number);
        var proof = new LockProof(grant, grant);
        foreach (var key in keys)
        {
            if (UnbrokenSince(key, history)?.Range != range)
            {
                table.EntryOf(key)!.Proof = proof;
                (_latestByHash ??= new long[Slots])[SlotOf(key)] = Number;
            }
        }

        return grant;
    }

    /// <summary>Notes that the previous leaseholder answers for a lock in the table, from its grant until a moment.</summary>
    public void Adopt(Key key, LockGrant since, LockGrant until) => table.EntryOf(key)!.Proof = new(since, until, LatestOf(key));

    /// <summary>Returns the grant since which the holder of a key has had it without a break; null if none is known.</summary>
    public LockGrant? UnbrokenSince(Key key, LockHistory history) =>
        table.EntryOf(key)?.Proof is { } proof && history.Find(proof.Entered, key) is { } period
        && proof.EarlierGrant <= (period.TakenOverAt ?? long.MaxValue)
            ? proof.Since
            : null;

    /// <summary>True if another transaction may have got a key since its grant to an owner.</summary>
    public bool IsLost(TransactionId owner, Key key, LockGrant grant, LockHistory history)
    {
        if (table.EntryOf(key) is { } entry && entry.Holder.Owner.Id != owner)
        {
            return true;
        }

        if (UnbrokenSince(key, history)?.IsAtOrBefore(grant) == true)
        {
            return false;
        }

        return history.Find(grant, key) is not { } period || LatestOf(key) > (period.TakenOverAt ?? grant.Number);
    }

    private static int SlotOf(Key key) => (int)(Crc32C.Append(0, key.Span) % Slots);

    private long LatestOf(Key key) => _latestByHash?[SlotOf(key)] ?? 0;
}
