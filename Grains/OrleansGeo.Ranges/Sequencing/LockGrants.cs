using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>Shows that the holder of a lock has had it without a break.</summary>
/// <param name="Since">The grant of the lock.</param>
/// <param name="Entered">The moment at which the lock came into the table of this node: its grant, or its handover.</param>
/// <param name="EarlierGrant">After a handover, the number of this node's latest conflicting grant until then.</param>
internal sealed record LockProof(LockGrant Since, LockGrant Entered, long EarlierGrant = 0);

/// <summary>
/// Numbers the grants of a node's row locks, and decides whether a transaction has lost a lock to another. A lock that is gone from the
/// table is not lost if no other transaction has got its key since. To know that in bounded memory, keys share the number of their latest
/// grant with others of the same hash. So a lock may count as lost although it is not, but never the reverse. Pure.
/// </summary>
internal sealed class LockGrants(RowLockTable table)
{
    private const int Slots = 1 << 16;

    // For each strength.
    private readonly long[]?[] _latestByHash = new long[LockStrengths.Slots][];

    /// <summary>The number of the latest grant.</summary>
    public long Number { get; private set; }

    /// <summary>Returns the present moment of a range that this node leads.</summary>
    public LockGrant Now(RangeId range, LogIndex applied) => new(range, applied, Number);

    /// <summary>Grants keys that one transaction has in the table.</summary>
    public LockGrant Grant(RangeOperation.LockRows request, LockHistory history, RangeId range, LogIndex applied)
    {
        var grant = new LockGrant(range, applied, ++Number) { Strength = request.Strength };
        var proof = new LockProof(grant, grant);
        foreach (var key in request.Keys)
        {
            var entry = table.EntryOf(key, request.Owner.Id, request.Strength)!;
            if (UnbrokenSince(key, entry, history)?.Range != range)
            {
                entry.Proof = proof;
                (_latestByHash[(int)request.Strength] ??= new long[Slots])[SlotOf(key)] = Number;
            }
        }

        return grant;
    }

    /// <summary>Notes that the previous leaseholder answers for a lock in the table, from its grant until a moment.</summary>
    public void Adopt(RowLock adopted, LockGrant since, LockGrant until) =>
        table.EntryOf(adopted.Key, adopted.Owner.Id, adopted.Strength)!.Proof =
            new(since, until, LatestAgainst(adopted.Key, adopted.Strength));

    /// <summary>Returns the grant since which a lock has been held without a break; null if none is known.</summary>
    public static LockGrant? UnbrokenSince(Key key, RowLockTable.Entry? entry, LockHistory history) =>
        entry?.Proof is { } proof && history.Find(proof.Entered, key) is { } period
        && proof.EarlierGrant <= (period.TakenOverAt ?? long.MaxValue)
            ? proof.Since
            : null;

    /// <summary>True if another transaction may have got a conflicting lock on a key since its grant to an owner.</summary>
    public bool IsLost(TransactionId owner, Key key, LockGrant grant, LockHistory history)
    {
        if (table.Against(key, owner, grant.Strength) is not null)
        {
            return true;
        }

        if (UnbrokenSince(key, table.EntryOf(key, owner, grant.Strength), history)?.IsAtOrBefore(grant) == true)
        {
            return false;
        }

        return history.Find(grant, key) is not { } period || LatestAgainst(key, grant.Strength) > (period.TakenOverAt ?? grant.Number);
    }

    private static int SlotOf(Key key) => (int)(Crc32C.Append(0, key.Span) % Slots);

    private long LatestAgainst(Key key, LockStrength strength)
    {
        var (slot, latest) = (SlotOf(key), 0L);
        for (var other = LockStrength.Update; other <= LockStrength.KeyShare; other++)
        {
            latest = Math.Max(latest, strength.ConflictsWith(other) ? _latestByHash[(int)other]?[slot] ?? 0 : 0);
        }

        return latest;
    }
}
