using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// The row locks of a node, and the transactions that wait for them in the order of their arrival. A transaction waits for one key at a
/// time. A released lock goes directly to the first waiters that can have it, so no other request can take it in between. As in
/// PostgreSQL, a request waits only for holders, and not for other waiters. Each strength on a key is a lock of its own. Pure.
/// <para>
/// Holders that are committing can offer their locks. One waiter of their node then gets the key beside them. See docs/adr/0075.
/// </para>
/// </summary>
internal sealed class RowLockTable
{
    /// <summary>Test builds only: a released lock goes to the waiter that came last.</summary>
    public const string BugServesLast = "locks.serves-last-waiter";

    /// <summary>Test builds only: a late release also ends a lock that its owner has asked for again.</summary>
    public const string BugReleasesLate = "locks.releases-late";

    /// <summary>Test builds only: the transactions of one node can keep an offered lock from the first waiter for ever.</summary>
    public const string BugAlwaysOvertakes = "pipelines.always-overtakes";

    private const int EntryBytes = 200;

    // An offered lock may skip waiters that cannot follow, but only in a long queue, and only so often before its first waiter is served.
    private const int LongQueue = 4;
    private const int OvertakenMax = 32;

    // The first lock of each key. The others follow it in the order of their grants.
    private readonly Dictionary<Key, Entry> _locks = [];
    private readonly Dictionary<Key, List<Holder>> _queues = [];
    private readonly SortedDictionary<TransactionId, Holder> _holders = [];

    /// <summary>The number of locked keys.</summary>
    public int Count => _locks.Count;

    /// <summary>The estimated memory.</summary>
    public long Bytes { get; private set; }

    /// <summary>The transactions that hold locks or wait for one, in the order of their ids.</summary>
    public IReadOnlyCollection<Holder> Holders => _holders.Values;

    public Holder? Find(TransactionId id) => _holders.GetValueOrDefault(id);

    public bool IsLocked(Key key) => _locks.ContainsKey(key);

    /// <summary>Returns a lock of a transaction; null if it does not have it.</summary>
    public Entry? EntryOf(Key key, TransactionId owner, LockStrength strength)
    {
        var entry = _locks.GetValueOrDefault(key);
        while (entry is not null && (entry.Holder.Owner.Id != owner || entry.Strength != strength))
        {
            entry = entry.Next;
        }

        return entry;
    }

    /// <summary>Returns all locks on a key, the oldest first.</summary>
    public IEnumerable<Entry> EntriesOf(Key key)
    {
        for (var entry = _locks.GetValueOrDefault(key); entry is not null; entry = entry.Next)
        {
            yield return entry;
        }
    }

    /// <summary>Returns the oldest lock of another transaction that conflicts with a strength; null if there is none.</summary>
    public Entry? Against(Key key, TransactionId self, LockStrength strength) => Against(key, self, strength, passing: null);

    /// <summary>True if a transaction has followed another that still has the key.</summary>
    public bool IsBehindOffer(Key key, TransactionId self) =>
        PassingOf(key, self) == LockPassing.Follows && OfferOf(key) is not null;

    /// <summary>Locks keys in their order. It stops at the first for which it must wait, and joins its queue.</summary>
    /// <returns>The transaction. It has all keys unless it <see cref="Holder.WaitsFor"/> one.</returns>
    public Holder Lock(LockOwner owner, ImmutableArray<Key> keys, LockStrength strength, long serial)
    {
        var holder = HolderOf(owner);
        foreach (var key in keys)
        {
            if (EntryOf(key, owner.Id, strength) is { } own)
            {
                own.Serial = Math.Max(own.Serial, serial);
            }
            else if (Against(key, owner.Id, strength) is null)
            {
                Add(key, new(holder, strength) { Serial = serial });
            }
            else
            {
                Enqueue(holder, key, strength);
                break;
            }
        }

        return holder;
    }

    /// <summary>Adds a lock of the previous leaseholder. Returns false if another transaction has the key.</summary>
    public bool TryAdopt(RowLock one)
    {
        if (Against(one.Key, one.Owner.Id, one.Strength, one.Passing) is not null)
        {
            return false;
        }

        if (EntryOf(one.Key, one.Owner.Id, one.Strength) is not { } entry)
        {
            Add(one.Key, entry = new(HolderOf(one.Owner), one.Strength));
        }

        (entry.Serial, entry.Passing) = (Math.Max(entry.Serial, one.Serial), one.Passing);
        return true;
    }

    /// <summary>Offers the locks of a transaction on a key. Returns the waiters that have got a lock.</summary>
    public List<Holder> Offer(Key key, TransactionId owner)
    {
        for (var entry = _locks.GetValueOrDefault(key); entry is not null; entry = entry.Next)
        {
            entry.Passing = entry.Holder.Owner.Id == owner ? LockPassing.Offered : entry.Passing;
        }

        return PassOn(key);
    }

    /// <summary>Gives a key to the waiters that can have it, and returns them.</summary>
    public List<Holder> PassOn(Key key)
    {
        var granted = new List<Holder>();
        PassOn(key, granted);
        return granted;
    }

    /// <summary>Releases locks of a transaction, unless it has asked for them after a serial. It also leaves their queues.</summary>
    /// <param name="holder">The transaction.</param>
    /// <param name="keys">The keys.</param>
    /// <param name="strength">The strength of the locks; null for all.</param>
    /// <param name="serial">The serial.</param>
    /// <returns>The waiters that have got a lock.</returns>
    public List<Holder> Unlock(Holder holder, ImmutableArray<Key> keys, LockStrength? strength, long serial)
    {
        if (holder.WaitsFor is { } awaited && (strength ?? holder.Wants) == holder.Wants && keys.Contains(awaited))
        {
            StopWaiting(holder);
        }

        var granted = new List<Holder>();
        foreach (var key in keys)
        {
            if (Remove(key, holder, strength, PlantedBug.Is(BugReleasesLate) ? long.MaxValue : serial))
            {
                PassOn(key, granted);
            }
        }

        if (holder is { Keys.Count: 0, WaitsFor: null })
        {
            _holders.Remove(holder.Owner.Id);
        }

        return granted;
    }

    private Holder HolderOf(LockOwner owner)
    {
        if (!_holders.TryGetValue(owner.Id, out var holder))
        {
            _holders.Add(owner.Id, holder = new(owner));
        }

        return holder;
    }

    // Without a given part in a pipeline, the transaction has that of its own locks.
    private Entry? Against(Key key, TransactionId self, LockStrength strength, LockPassing? passing)
    {
        var entry = _locks.GetValueOrDefault(key);
        while (entry is not null && !(entry.Stops(self, strength) && !entry.SharesPipeline(passing ??= PassingOf(key, self))))
        {
            entry = entry.Next;
        }

        return entry;
    }

    private LockPassing PassingOf(Key key, TransactionId owner)
    {
        var entry = _locks.GetValueOrDefault(key);
        while (entry is not null && (entry.Passing == LockPassing.None || entry.Holder.Owner.Id != owner))
        {
            entry = entry.Next;
        }

        return entry?.Passing ?? LockPassing.None;
    }

    private void Add(Key key, Entry entry)
    {
        if (_locks.TryGetValue(key, out var last))
        {
            while (last.Next is not null)
            {
                last = last.Next;
            }

            last.Next = entry;
        }
        else
        {
            _locks.Add(key, entry);
        }

        entry.Holder.Keys.Add(key);
        Bytes += EntryBytes + key.Length;
    }

    // Returns true if it has removed a lock.
    private bool Remove(Key key, Holder holder, LockStrength? strength, long serial)
    {
        var (hasRemoved, keepsKey, previous) = (false, false, default(Entry));
        for (var entry = _locks.GetValueOrDefault(key); entry is not null; entry = entry.Next)
        {
            if (entry.Holder == holder && (strength ?? entry.Strength) == entry.Strength && entry.Serial <= serial)
            {
                Unlink(key, previous, entry);
                hasRemoved = true;
            }
            else
            {
                keepsKey |= entry.Holder == holder;
                previous = entry;
            }
        }

        if (!keepsKey)
        {
            holder.Keys.Remove(key);
        }

        return hasRemoved;
    }

    private void Unlink(Key key, Entry? previous, Entry entry)
    {
        Bytes -= EntryBytes + key.Length;
        if (previous is not null)
        {
            previous.Next = entry.Next;
        }
        else if (entry.Next is { } next)
        {
            _locks[key] = next;
        }
        else
        {
            _locks.Remove(key);
        }
    }

    private void PassOn(Key key, List<Holder> granted)
    {
        if (!_queues.TryGetValue(key, out var queue))
        {
            return;
        }

        var first = granted.Count;
        foreach (var waiter in PlantedBug.Is(BugServesLast) ? [.. Enumerable.Reverse(queue)] : queue)
        {
            if (Against(key, waiter.Owner.Id, waiter.Wants) is null)
            {
                Add(key, new(waiter, waiter.Wants));
                granted.Add(waiter);
            }
        }

        if (granted.Count == first && ChooseFollower(key, queue) is { } follower)
        {
            Add(key, new(follower, follower.Wants) { Passing = LockPassing.Follows });
            granted.Add(follower);
        }

        for (var i = first; i < granted.Count; i++)
        {
            StopWaiting(granted[i]);
        }
    }

    private Entry? OfferOf(Key key)
    {
        var entry = _locks.GetValueOrDefault(key);
        while (entry is { Passing: not LockPassing.Offered })
        {
            entry = entry.Next;
        }

        return entry;
    }

    // Only the node of the offers knows the version that the follower must change.
    private Holder? ChooseFollower(Key key, List<Holder> queue)
    {
        if (OfferOf(key)?.Holder.Owner.Node is not { } node
            || queue.Find(waiter => waiter.MayFollow && waiter.Owner.Node == node) is not { } follower
            || Against(key, follower.Owner.Id, follower.Wants, LockPassing.Follows) is not null)
        {
            return null;
        }

        return follower == queue[0] || (queue.Count >= LongQueue && queue[0].Overtaken++ < OvertakenMax)
            || PlantedBug.Is(BugAlwaysOvertakes) ? follower : null;
    }

    private void Enqueue(Holder holder, Key key, LockStrength strength)
    {
        if (holder.WaitsFor == key && holder.Wants == strength)
        {
            return;
        }

        StopWaiting(holder);
        if (!_queues.TryGetValue(key, out var queue))
        {
            _queues.Add(key, queue = []);
        }

        queue.Add(holder);
        (holder.WaitsFor, holder.Wants, holder.Overtaken) = (key, strength, 0);
    }

    private void StopWaiting(Holder holder)
    {
        if (holder.WaitsFor is { } key && _queues[key].Remove(holder) && _queues[key].Count == 0)
        {
            _queues.Remove(key);
        }

        holder.WaitsFor = null;
    }

    /// <summary>A transaction with its locks on this node.</summary>
    internal sealed class Holder(LockOwner owner)
    {
        public LockOwner Owner => owner;

        public SortedSet<Key> Keys { get; } = [];

        public Key? WaitsFor { get; set; }

        /// <summary>The strength with which it waits.</summary>
        public LockStrength Wants { get; set; }

        /// <inheritdoc cref="RangeOperation.LockRows.MayFollow"/>
        public bool MayFollow { get; set; }

        /// <summary>How often an offered lock has skipped it while it was the first waiter.</summary>
        public int Overtaken { get; set; }

        /// <summary>The nodes that have got some of its locks with a lease. Its own node may not know them.</summary>
        public ImmutableSortedSet<NodeId> Heirs { get; set; } = [];

        /// <summary>Its request that waits for an answer; null between two requests.</summary>
        public PostponedOperation? Request { get; set; }

        /// <summary>The number of checks since its node last showed that it is alive.</summary>
        public int SilentChecks { get; set; }
    }

    /// <summary>One lock of a transaction on a key.</summary>
    internal sealed class Entry(Holder holder, LockStrength strength)
    {
        public Holder Holder => holder;

        public LockStrength Strength => strength;

        /// <inheritdoc cref="RowLock.Serial"/>
        public long Serial { get; set; }

        /// <summary>Null until the lock is granted.</summary>
        public LockProof? Proof { get; set; }

        public LockPassing Passing { get; set; } = LockPassing.None;

        /// <summary>The next lock on the same key.</summary>
        public Entry? Next { get; set; }

        /// <summary>True if it keeps a transaction from a lock on its key.</summary>
        public bool Stops(TransactionId other, LockStrength wanted) => holder.Owner.Id != other && strength.ConflictsWith(wanted);

        /// <summary>True if it can be held beside a conflicting lock. Of all locks in a pipeline, only one is not offered.</summary>
        public bool SharesPipeline(LockPassing other) =>
            (Passing, other) is (LockPassing.Offered, not LockPassing.None) or (not LockPassing.None, LockPassing.Offered);

        public RowLock ToLock(Key key) => new(key, holder.Owner) { Serial = Serial, Strength = strength };
    }
}
