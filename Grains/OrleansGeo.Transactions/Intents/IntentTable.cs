using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;

namespace OrleansGeo.Transactions;

/// <summary>
/// The intents and shared locks of one range. Every replica keeps them in memory in addition to storage, because each read and write checks
/// them, and usually finds none. A key has either one intent or any number of shared locks, and any number of receipts.
/// </summary>
internal sealed class IntentTable
{
    /// <summary>Test builds only: shared locks do not stop the writes of other transactions.</summary>
    public const string BugHoldsNothing = "transactions.holds-nothing";

    /// <summary>Test builds only: an intent counts as a version although the request that it carries has no record yet.</summary>
    public const string BugPassesCarried = "transactions.passes-carried";

    /// <summary>Test builds only: a scan passes intents that were written before a schema fence.</summary>
    public const string BugPassesOldSchema = "scans.pass-old-schema";

    private readonly Dictionary<Key, Intent> _byKey = [];
    private readonly SortedSet<Key> _keys = [];
    private readonly SortedDictionary<Key, List<Intent>> _sharedLocks = [];
    private readonly Dictionary<TransactionId, TransactionKeys> _byTransaction = [];

    // The intents of a transaction mostly share their timestamps.
    private readonly SortedSet<(HlcTimestamp Timestamp, TransactionId Id)> _byTime = [];
    private readonly Dictionary<(HlcTimestamp Timestamp, TransactionId Id), (TransactionTag By, int Count)> _atTime = [];

    /// <summary>The number of intents and shared locks.</summary>
    public int Count => _byKey.Count + Holds;

    /// <summary>The number of shared locks and receipts.</summary>
    public int Holds { get; private set; }

    /// <inheritdoc cref="Intent.IsSwitchLock"/>
    public Intent? SwitchLock { get; private set; }

    /// <summary>The size of all keys and values in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>
    /// The earliest timestamp from which an intent blocks readers; the maximum if there is none. Shared locks block no readers.
    /// </summary>
    public HlcTimestamp Earliest => _byTime.Count == 0 ? HlcTimestamp.Max : _byTime.Min.Timestamp;

    /// <summary>All intents by key, then all shared locks by key.</summary>
    public IEnumerable<Intent> All => _keys.Select(key => _byKey[key]).Concat(_sharedLocks.Values.SelectMany(static locks => locks));

    /// <summary>The intents of a span, by key.</summary>
    public IEnumerable<Intent> In(KeySpan span) =>
        span.IsEmpty ? [] : _keys.GetViewBetween(span.Start, span.End).Where(key => key < span.End).Select(key => _byKey[key]);

    /// <summary>Loads the intents and shared locks of a span from storage, as if they were written now.</summary>
    public void Load(IOrderedReader reader, KeySpan span, MonoTime now)
    {
        var bounds = IntentKey.SpanBounds(span);
        using var cursor = reader.OpenCursor(bounds.Start, bounds.End);
        for (cursor.SeekAtOrAfter(bounds.Start); cursor.IsValid; cursor.MoveNext())
        {
            Put(Intent.Decode(cursor.Value), now);
        }
    }

    /// <summary>Adds an intent, replacing the key's existing one, or a shared lock, replacing the transaction's own.</summary>
    public void Put(Intent intent, MonoTime now, bool isNew = false)
    {
        if (intent.IsSharedLock)
        {
            TryRemove(intent.Key, intent.By.Id, out _);
            PutSharedLock(intent);
        }
        else
        {
            Remove(intent.Key);
            _byKey.Add(intent.Key, intent);
            _keys.Add(intent.Key);
            CountAtTime(intent, 1);
        }

        Bytes += SizeOf(intent);
        if (!_byTransaction.TryGetValue(intent.By.Id, out var keys))
        {
            _byTransaction.Add(intent.By.Id, keys = new(now) { HasCurrentSchema = isNew });
        }

        keys.Add(intent.Key);
        keys.Bytes += SizeOf(intent);
    }

    /// <summary>The intent of a key.</summary>
    public bool TryGet(Key key, [NotNullWhen(true)] out Intent? intent) => _byKey.TryGetValue(key, out intent);

    /// <summary>The intent or shared lock of a transaction on a key; null if it has neither.</summary>
    public Intent? Find(Key key, TransactionId id) =>
        _byKey.TryGetValue(key, out var intent) && intent.By.Id == id ? intent
        : _sharedLocks.TryGetValue(key, out var locks) ? Among(locks, id)
        : null;

    /// <summary>The lock that keeps a transaction, or a write outside one, from writing or sharing a key; null if there is none.</summary>
    public Intent? Against(Key key, TransactionId? self, bool isShared)
    {
        if (_byKey.TryGetValue(key, out var intent) && intent.By.Id != self)
        {
            return intent;
        }

        return !isShared && Holds > 0 && _sharedLocks.TryGetValue(key, out var others) && !PlantedBug.Is(BugHoldsNothing)
            ? FirstOfOthers(others, self)
            : null;
    }

    /// <summary>Notes in memory that a transaction is committed. Returns false if it has nothing here, or if that was known.</summary>
    public bool TryNoteCommitted(TransactionId id, HlcTimestamp at)
    {
        if (!_byTransaction.TryGetValue(id, out var keys) || keys.CommittedAt is not null)
        {
            return false;
        }

        keys.CommittedAt = at;
        return true;
    }

    /// <summary>True if a transaction is known to be committed.</summary>
    public bool IsCommitted(TransactionId id) => _byTransaction.GetValueOrDefault(id)?.CommittedAt is not null;

    /// <summary>
    /// The timestamp of the version for which an intent stands, if its transaction is known to be committed; else null. An intent that
    /// carries a request stands for none: it must keep other attempts of that request off until their record is written.
    /// </summary>
    public HlcTimestamp? VersionOf(Intent intent) => intent.IsSharedLock || (intent.Request.IsSome && !PlantedBug.Is(BugPassesCarried))
        ? null
        : _byTransaction[intent.By.Id].CommittedAt;

    /// <summary>The intents that stand for versions, the earliest transactions first.</summary>
    public IEnumerable<Intent> Committed() => _byTime.Select(static time => time.Id).Where(IsCommitted).Distinct()
        .SelectMany(id => Of(id).Select(key => Find(key, id)!)).Where(intent => VersionOf(intent) is not null);

    /// <summary>Removes a transaction's intent or shared lock from a key; false if it has none there.</summary>
    public bool TryRemove(Key key, TransactionId id, [NotNullWhen(true)] out Intent? intent)
    {
        intent = Find(key, id);
        if (intent is null)
        {
            return false;
        }

        if (!intent.IsSharedLock)
        {
            return Remove(key);
        }

        var locks = _sharedLocks[key];
        locks.Remove(intent);
        if (locks.Count == 0)
        {
            _sharedLocks.Remove(key);
        }

        Holds--;
        SwitchLock = intent.IsSwitchLock ? null : SwitchLock;
        Forget(intent);
        return true;
    }

    /// <summary>The keys on which a transaction has intents or shared locks here, in the order in which they were written.</summary>
    public IReadOnlyCollection<Key> Of(TransactionId id) => _byTransaction.TryGetValue(id, out var keys) ? keys : [];

    /// <summary>The size of the keys and values of a transaction here.</summary>
    public long BytesOf(TransactionId id) => _byTransaction.TryGetValue(id, out var keys) ? keys.Bytes : 0;

    /// <summary>Since when a transaction has intents or shared locks here, on this node's clock; now if it has none.</summary>
    public MonoTime Since(TransactionId id, MonoTime now) => _byTransaction.TryGetValue(id, out var keys) ? keys.Since : now;

    /// <summary>The first intent of a span that may become a version at or below a timestamp; null if there is none.</summary>
    public Intent? FirstLocked(KeySpan span, HlcTimestamp at)
    {
        if (at < Earliest || span.IsEmpty)
        {
            return null;
        }

        return In(span).FirstOrDefault(intent => intent.Timestamp <= at && CommitsAbove(intent.By.Id) < at);
    }

    /// <summary>The timestamp at or below which a transaction is known not to commit; zero if there is none.</summary>
    public HlcTimestamp CommitsAbove(TransactionId id) => _byTransaction.GetValueOrDefault(id)?.CommitsAbove ?? HlcTimestamp.Zero;

    /// <summary>
    /// True if scans may pass the intents of a transaction that commits later. The scans of a change of the schema must not pass those
    /// that were written before its fence.
    /// </summary>
    public bool MayBePushed(TransactionId id) => _byTransaction.GetValueOrDefault(id) is { HasCurrentSchema: true };

    /// <summary>Notes in memory that a transaction does not commit at or below a timestamp.</summary>
    public void NotePushed(TransactionId id, HlcTimestamp above)
    {
        if (MayBePushed(id))
        {
            _byTransaction[id].CommitsAbove = HlcTimestamp.Later(CommitsAbove(id), above);
        }
    }

    /// <inheritdoc cref="TransactionKeys.Unstaged"/>
    public ImmutableArray<Key> UnstagedKeysOf(TransactionId id) => _byTransaction.GetValueOrDefault(id)?.Unstaged ?? [];

    /// <summary>Notes the <see cref="TransactionKeys.Unstaged"/> keys in memory, so that a scan can push the transaction.</summary>
    public void NoteUnstaged(TransactionId id, ImmutableArray<Key> keys) => _byTransaction.GetValueOrDefault(id)?.Unstaged = keys;

    /// <summary>Notes that the range refuses the schema versions with which the present intents may have been written.</summary>
    public void NoteFence()
    {
        foreach (var keys in _byTransaction.Values)
        {
            keys.HasCurrentSchema = PlantedBug.Is(BugPassesOldSchema);
        }
    }

    /// <summary>The part of a span, around one of its keys, in which no key has an intent; empty if that key has one.</summary>
    public KeySpan FreeAround(Key key, KeySpan within)
    {
        if (_keys.Count == 0 || _byKey.ContainsKey(key))
        {
            return _keys.Count == 0 ? within : default;
        }

        // No row has the lowest possible key, so an empty key means that there is no intent on that side.
        var (before, behind) = (_keys.GetViewBetween(within.Start, key).Max, _keys.GetViewBetween(key, within.End).Min);
        return new(before.Length == 0 ? within.Start : before.Successor, behind.Length == 0 ? within.End : behind);
    }

    /// <summary>The transactions with intents at or below a timestamp, earliest first, then those with such shared locks.</summary>
    public IEnumerable<(HlcTimestamp Timestamp, TransactionTag By)> LockedBefore(HlcTimestamp timestamp)
    {
        foreach (var (at, id) in _byTime)
        {
            if (at > timestamp)
            {
                break;
            }

            yield return (at, _atTime[(at, id)].By);
        }

        foreach (var shared in _sharedLocks.Values.SelectMany(static locks => locks).Where(shared => shared.Timestamp <= timestamp))
        {
            yield return (shared.Timestamp, shared.By);
        }
    }

    /// <summary>Removes all entries from a key on: they now belong to the right half of a split.</summary>
    public void DropFrom(Key key)
    {
        foreach (var dropped in All.Where(held => held.Key >= key).ToArray())
        {
            TryRemove(dropped.Key, dropped.By.Id, out _);
        }
    }

    /// <summary>Removes all entries.</summary>
    public void Clear()
    {
        _byKey.Clear();
        _keys.Clear();
        _sharedLocks.Clear();
        _byTime.Clear();
        _atTime.Clear();
        _byTransaction.Clear();
        (Holds, Bytes, SwitchLock) = (0, 0, null);
    }

    private static long SizeOf(Intent intent) => intent.Key.Length + (intent.Value?.Length ?? 0);

    private static Intent? Among(List<Intent> locks, TransactionId id) => locks.Find(shared => shared.By.Id == id);

    private static Intent? FirstOfOthers(List<Intent> locks, TransactionId? self) =>
        locks.Find(shared => shared.By.Id != self && !shared.IsReceipt);

    private void CountAtTime(Intent intent, int change)
    {
        var time = (intent.Timestamp, intent.By.Id);
        ref var entry = ref CollectionsMarshal.GetValueRefOrAddDefault(_atTime, time, out var exists);
        entry = (intent.By, entry.Count + change);
        if (!exists)
        {
            _byTime.Add(time);
        }
        else if (entry.Count == 0)
        {
            _byTime.Remove(time);
            _atTime.Remove(time);
        }
    }

    private void PutSharedLock(Intent shared)
    {
        if (!_sharedLocks.TryGetValue(shared.Key, out var locks))
        {
            _sharedLocks.Add(shared.Key, locks = []);
        }

        locks.Add(shared);
        Holds++;
        SwitchLock = shared.IsSwitchLock ? shared : SwitchLock;
    }

    private bool Remove(Key key)
    {
        if (!_byKey.Remove(key, out var intent))
        {
            return false;
        }

        _keys.Remove(key);
        CountAtTime(intent, -1);
        Forget(intent);
        return true;
    }

    private void Forget(Intent intent)
    {
        Bytes -= SizeOf(intent);
        var keys = _byTransaction[intent.By.Id];
        keys.Remove(intent.Key);
        keys.Bytes -= SizeOf(intent);
        if (keys.Count == 0)
        {
            _byTransaction.Remove(intent.By.Id);
        }
    }
}
