using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// The row locks of a node, and the transactions that wait for them in the order of their arrival. A transaction waits for one key at a
/// time. A released lock goes directly to the first waiter, so no other request can take it in between. Pure.
/// </summary>
internal sealed class RowLockTable
{
    /// <summary>Test builds only: a released lock goes to the waiter that came last.</summary>
    public const string BugServesLast = "locks.serves-last-waiter";

    /// <summary>Test builds only: a late release also ends a lock that its owner has asked for again.</summary>
    public const string BugReleasesLate = "locks.releases-late";

    private const int EntryBytes = 200;

    private readonly Dictionary<Key, Entry> _locks = [];
    private readonly SortedDictionary<TransactionId, Holder> _holders = [];

    public int Count => _locks.Count;

    /// <summary>The estimated memory.</summary>
    public long Bytes { get; private set; }

    /// <summary>The transactions that hold locks or wait for one, in the order of their ids.</summary>
    public IReadOnlyCollection<Holder> Holders => _holders.Values;

    public Holder? Find(TransactionId id) => _holders.GetValueOrDefault(id);

    public Entry? EntryOf(Key key) => _locks.GetValueOrDefault(key);

    /// <summary>Returns the locks that other transactions have on some keys.</summary>
    public ImmutableArray<RowLock> Against(IEnumerable<Key> keys, TransactionId self) =>
        [.. keys.Select(key => Against(key, self)).OfType<RowLock>()];

    /// <summary>Returns the lock that another transaction has on a key; null if there is none.</summary>
    public RowLock? Against(Key key, TransactionId self) => _locks.TryGetValue(key, out var entry) && entry.Holder.Owner.Id != self
        ? new RowLock(key, entry.Holder.Owner) { Serial = entry.Serial }
        : null;

    /// <summary>Locks keys in their order. It stops at the first that another transaction has locked, and joins its queue.</summary>
    /// <returns>The transaction. It has all keys unless it <see cref="Holder.WaitsFor"/> one.</returns>
    public Holder Lock(LockOwner owner, ImmutableArray<Key> keys, long serial)
    {
        if (!_holders.TryGetValue(owner.Id, out var holder))
        {
            _holders.Add(owner.Id, holder = new(owner));
        }

        foreach (var key in keys)
        {
            if (!_locks.TryGetValue(key, out var entry))
            {
                _locks.Add(key, new() { Holder = holder, Serial = serial });
                holder.Keys.Add(key);
                Bytes += EntryBytes + key.Length;
            }
            else if (entry.Holder == holder)
            {
                entry.Serial = Math.Max(entry.Serial, serial);
            }
            else
            {
                if (holder.WaitsFor != key)
                {
                    StopWaiting(holder);
                    (entry.Waiters ??= []).Add(holder);
                    holder.WaitsFor = key;
                }

                break;
            }
        }

        return holder;
    }

    /// <summary>Releases keys of a transaction, unless it has asked for them after a serial. It also leaves their queues.</summary>
    /// <returns>The waiters that have got a lock.</returns>
    public List<Holder> Unlock(Holder holder, ImmutableArray<Key> keys, long serial)
    {
        if (holder.WaitsFor is { } awaited && keys.Contains(awaited))
        {
            StopWaiting(holder);
        }

        var granted = new List<Holder>();
        foreach (var key in keys)
        {
            var isNeeded = EntryOf(key)?.Serial > serial && !PlantedBug.Is(BugReleasesLate);
            if (!isNeeded && holder.Keys.Remove(key) && PassOn(key) is { } next)
            {
                granted.Add(next);
            }
        }

        if (holder is { Keys.Count: 0, WaitsFor: null })
        {
            _holders.Remove(holder.Owner.Id);
        }

        return granted;
    }

    private Holder? PassOn(Key key)
    {
        var entry = _locks[key];
        if (entry.Waiters is not { Count: > 0 } waiters)
        {
            _locks.Remove(key);
            Bytes -= EntryBytes + key.Length;
            return null;
        }

        entry.Holder = PlantedBug.Is(BugServesLast) ? waiters[^1] : waiters[0];
        (entry.Serial, entry.Proof) = (0, null);
        StopWaiting(entry.Holder);
        entry.Holder.Keys.Add(key);
        return entry.Holder;
    }

    private void StopWaiting(Holder holder)
    {
        if (holder.WaitsFor is { } key)
        {
            _locks[key].Waiters!.Remove(holder);
            holder.WaitsFor = null;
        }
    }

    /// <summary>A transaction with its locks on this node.</summary>
    internal sealed class Holder(LockOwner owner)
    {
        public LockOwner Owner => owner;

        public SortedSet<Key> Keys { get; } = [];

        public Key? WaitsFor { get; set; }

        /// <summary>The nodes that have got some of its locks with a lease. Its own node may not know them.</summary>
        public ImmutableSortedSet<NodeId> Heirs { get; set; } = [];

        /// <summary>Its request that waits for an answer; null between two requests.</summary>
        public PostponedOperation? Request { get; set; }

        /// <summary>The number of checks since its node last showed that it is alive.</summary>
        public int SilentChecks { get; set; }
    }

    /// <summary>The lock of one key.</summary>
    internal sealed class Entry
    {
        public required Holder Holder { get; set; }

        /// <inheritdoc cref="RowLock.Serial"/>
        public long Serial { get; set; }

        /// <summary>Null until the lock is granted.</summary>
        public LockProof? Proof { get; set; }

        public List<Holder>? Waiters { get; set; }
    }
}
