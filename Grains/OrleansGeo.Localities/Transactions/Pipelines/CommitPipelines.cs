using System.Runtime.InteropServices;

namespace OrleansGeo.Localities;

/// <summary>
/// The pipelines of this node, and the rule of which commit enters one. Its followers fail with it, so only a commit enters that no other
/// transaction can make fail. See docs/adr/0075.
/// </summary>
internal sealed class CommitPipelines(GatewayServices core)
{
    /// <summary>Test builds only: a commit offers its lock although a conflict can end it.</summary>
    public const string BugOffersAlways = "pipelines.offers-always";

    /// <summary>Test builds only: a commit offers its lock although it may have to wait for another one.</summary>
    public const string BugOffersUnlocked = "pipelines.offers-unlocked";

    // The log entries of one call are never refused for their size.
    private const int KeysMax = 32;
    private const int BytesMax = 8 << 10;

    private readonly Dictionary<Key, RowPipeline> _pipelines = [];
    private readonly Dictionary<Key, int> _waiters = [];

    /// <summary>True if a transaction is small, and if a later timestamp needs no check of its reads.</summary>
    public static bool HasOnlyLockedReads(TransactionState transaction)
    {
        if (transaction.Reads is not { Rows.Count: <= KeysMax, Spans.All.Count: 0, HasUnlisted: false }
            || transaction is not { FirstReads.Pinned: null, Draft: null })
        {
            return false;
        }

        foreach (var (key, row) in transaction.Reads.Rows)
        {
            if (!row.IsAssumed && !transaction.Reads.LockedRows.Contains(key))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Returns the pending version of a row that a transaction can follow; null if this node has none.</summary>
    public PendingVersion? LastOf(Key key) => _pipelines.GetValueOrDefault(key)?.Last;

    /// <summary>Counts the transactions that ask for the lock of a row, and that could follow a commit.</summary>
    public void CountWaiter(Key key, int change)
    {
        if ((CollectionsMarshal.GetValueRefOrAddDefault(_waiters, key, out _) += change) == 0)
        {
            _waiters.Remove(key);
        }
    }

    /// <summary>
    /// Lets a transaction that begins its commit offer the lock of one row, if others want that. Returns its version and all its writes,
    /// or null. The caller must pass the outcome to <see cref="RowPipeline.End"/>.
    /// </summary>
    public (PendingVersion Version, WritePlan Plan)? TryEnter(
        TransactionState transaction, TransactionLocks locks, IntentResolver resolver)
    {
        var (followed, holder) = (locks.Follower.Followed, locks.Holder);
        if ((followed is not null ? followed.Key : FindAwaited(transaction)) is not { } key || LastOf(key) != followed
            || transaction.Writes.Find(key) is not { IsEntry: false, Value: not null } row
            || !holder.Locks.HasGrant(key, LockStrength.NoKeyUpdate) || PlanIfSafe(transaction, holder) is not { } plan)
        {
            return null;
        }

        var pipeline = CollectionsMarshal.GetValueRefOrAddDefault(_pipelines, key, out _) ??= new(core, resolver, key);
        var value = plan.Writes[plan.Keys.IndexOf(key)].Value.ToArray();
        var version = pipeline.Add(transaction.Tables.Find(row.Table.Id) ?? row.Table, value);
        if (core.Router.Find(core.View, key) is { } range && core.LeaseholderHint(range.Id) is { IsSome: true } leaseholder)
        {
            holder.Offer(key, leaseholder);
        }

        return (version, plan);
    }

    public void Remove(Key key) => _pipelines.Remove(key);

    // Prefers the most recently changed row, because it probably has the most waiters.
    private Key? FindAwaited(TransactionState transaction) => _waiters.Count == 0 || transaction.Reads.LockedRows.Count > KeysMax ? null
        : transaction.Reads.LockedRows.Where(_waiters.ContainsKey).Select(static key => (Key?)key)
            .MaxBy(key => (transaction.Reads.Rows[key!.Value].Version, transaction.Writes.Find(key.Value)?.Order, key.Value));

    private WritePlan? PlanIfSafe(TransactionState transaction, LockHolder holder)
    {
        var isSafe = HasOnlyLockedReads(transaction) && transaction.Reads.ExpiresAt == HlcTimestamp.Max
            && transaction is { Reads.HasAssumed: false, Fence: null, Nearby: null, UsesKeyBlocks: false }
            && ReferenceChecks.Of(transaction, transaction.Reads.Rows.Keys) is null
            && transaction.RandomKeys is not { HasShown: true } && holder.Locks.CountOf(LockStrength.KeyShare) == 0
            && transaction.Reads.Rows.Keys.All(transaction.IsCheckedByWrite);
        if (!(isSafe || PlantedBug.Is(BugOffersAlways)) || transaction.Writes is not { Count: <= KeysMax, Bytes: <= BytesMax })
        {
            return null;
        }

        // Another writer can hold the lock of a deleted index entry, and the search for deadlocks does not see the waits of followers.
        var plan = transaction.Plan();
        if (plan.Writes.Any(write => write.LockStrength == LockStrength.Update && !transaction.Reads.LockedRows.Contains(write.Key))
            && !PlantedBug.Is(BugOffersUnlocked))
        {
            return null;
        }

        // The record beside the row lists all keys, and each intent names the row.
        return LargePlan.Of(plan, core.Host.TransactionPartBytes) is null && TransactionAttempt.ListsKeys(core, plan.Keys.Length)
            && plan.Keys.All(key => core.Router.Find(core.View, key) is { IsGlobal: false }) && Domicile.IsOne(core, plan.Keys)
            && MixedGoals.Of(core.View, plan.Keys) is null
            ? plan
            : null;
    }
}
