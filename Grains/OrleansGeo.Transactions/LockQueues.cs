namespace OrleansGeo.Transactions;

/// <summary>A position in the queues for locked keys.</summary>
/// <param name="Since">When the request began. Retries keep it: the request that began earlier goes first.</param>
/// <param name="Arrival">The order of arrival at this node, as a unique number.</param>
internal readonly record struct LockQueuePosition(HlcTimestamp Since, long Arrival) : IComparable<LockQueuePosition>
{
    /// <summary>
    /// The node that executes the transaction; none for other requests. With it, transactions that began at the same time have the same
    /// order in all ranges, as in <see cref="TransactionTag.GoesBefore"/>.
    /// </summary>
    public NodeId Coordinator { get; init; }

    public int CompareTo(LockQueuePosition other) =>
        (Since, Coordinator.Value, Arrival).CompareTo((other.Since, other.Coordinator.Value, other.Arrival));
}

/// <summary>A key that a request needs.</summary>
/// <param name="Key">The key.</param>
/// <param name="IsShared">True if the request only reads the key, which other requests may do at the same time.</param>
internal readonly record struct LockNeed(Key Key, bool IsShared);

/// <summary>
/// Requests that wait for locked keys, in the order in which they began. A request stays in the queues of all its keys until it is done. So
/// no later request takes one of its keys while it waits for another one, and a request for many busy keys makes progress.
/// </summary>
/// <typeparam name="T">The type of the requests.</typeparam>
internal sealed class LockQueues<T>(int waitingMax)
    where T : class
{
    private readonly Dictionary<Key, KeyQueue> _byKey = [];
    private readonly SortedDictionary<LockQueuePosition, (T Request, IReadOnlyList<LockNeed> Needs)> _requests = [];

    /// <summary>The number of waiting requests.</summary>
    public int Waiting => _requests.Count;

    /// <summary>All requests, in the order in which they began.</summary>
    public IEnumerable<T> All => _requests.Values.Select(static waiting => waiting.Request);

    /// <summary>
    /// Adds a request to the queues of its keys, or keeps its position if it is already there. False if too many requests wait.
    /// </summary>
    /// <param name="place">The request's position in every queue.</param>
    /// <param name="request">The request.</param>
    /// <param name="needs">Its keys. If a key occurs twice, its first mention counts.</param>
    public bool TryEnter(LockQueuePosition place, T request, IReadOnlyList<LockNeed> needs)
    {
        if (_requests.ContainsKey(place))
        {
            return true;
        }

        if (_requests.Count >= waitingMax)
        {
            return false;
        }

        _requests.Add(place, (request, needs));
        foreach (var (key, isShared) in needs)
        {
            if (!_byKey.TryGetValue(key, out var queue))
            {
                _byKey.Add(key, queue = new());
            }

            queue.Add(new(place, request, isShared));
        }

        return true;
    }

    /// <summary>
    /// Removes a request from all queues, and adds the keys that other requests may now get. Does nothing if the position belongs to
    /// another request.
    /// </summary>
    public void Leave(LockQueuePosition place, T request, Queue<Key> awaited)
    {
        if (!_requests.TryGetValue(place, out var waiting) || !ReferenceEquals(waiting.Request, request))
        {
            return;
        }

        _requests.Remove(place);
        foreach (var (key, _) in waiting.Needs)
        {
            if (_byKey.TryGetValue(key, out var queue) && queue.Remove(place))
            {
                awaited.Enqueue(key);
            }

            if (queue is { Entries.Count: 0 })
            {
                _byKey.Remove(key);
            }
        }
    }

    /// <summary>True if a request that began earlier waits for the key and the two cannot share it.</summary>
    public bool IsBehind(Key key, LockQueuePosition place, bool isShared) =>
        _requests.Count > 0 && _byKey.TryGetValue(key, out var queue) && queue.First(isShared) is { } first && first.CompareTo(place) < 0;

    /// <summary>The requests that may get a key next: the first of its queue, or all shared ones at its head.</summary>
    public List<T> Next(Key key)
    {
        var next = new List<T>();
        if (_byKey.TryGetValue(key, out var queue))
        {
            foreach (var entry in queue.Entries)
            {
                if (next.Count > 0 && !entry.IsShared)
                {
                    break;
                }

                next.Add(entry.Request);
                if (!entry.IsShared)
                {
                    break;
                }
            }
        }

        return next;
    }

    /// <summary>The request at a position; null if there is none.</summary>
    public T? At(LockQueuePosition place) => _requests.TryGetValue(place, out var waiting) ? waiting.Request : null;

    /// <summary>The requests that wait for a key, in order.</summary>
    public IEnumerable<T> For(Key key) => _byKey.TryGetValue(key, out var queue) ? queue.Entries.Select(static entry => entry.Request) : [];

    /// <summary>Removes and returns all requests, in the order in which they began.</summary>
    public List<T> TakeAll()
    {
        List<T> all = [.. All];
        _requests.Clear();
        _byKey.Clear();
        return all;
    }

    private readonly record struct Entry(LockQueuePosition Place, T Request, bool IsShared);

    // The positions of exclusive requests have their own list: many requests may share a key, and none of them should scan all others.
    private sealed class KeyQueue
    {
        private readonly List<LockQueuePosition> _exclusive = [];

        public List<Entry> Entries { get; } = [];

        public void Add(Entry entry)
        {
            var position = PositionOf(Entries, static one => one.Place, entry.Place);
            if (position < Entries.Count && Entries[position].Place == entry.Place)
            {
                return;
            }

            Entries.Insert(position, entry);
            if (!entry.IsShared)
            {
                _exclusive.Insert(PositionOf(_exclusive, static one => one, entry.Place), entry.Place);
            }
        }

        // True if other requests may now get the key. A shared request blocks only an exclusive one directly behind it.
        public bool Remove(LockQueuePosition place)
        {
            var position = PositionOf(Entries, static one => one.Place, place);
            if (position == Entries.Count || Entries[position].Place != place)
            {
                return false;
            }

            var isShared = Entries[position].IsShared;
            Entries.RemoveAt(position);
            if (!isShared)
            {
                _exclusive.RemoveAt(PositionOf(_exclusive, static one => one, place));
            }

            return Entries.Count > 0 && (!isShared || (position == 0 && !Entries[0].IsShared));
        }

        // The first request that cannot share the key with another one.
        public LockQueuePosition? First(bool isOtherShared) =>
            !isOtherShared ? Entries[0].Place
            : _exclusive.Count > 0 ? _exclusive[0]
            : null;

        private static int PositionOf<TItem>(List<TItem> items, Func<TItem, LockQueuePosition> placeOf, LockQueuePosition place)
        {
            var (low, high) = (0, items.Count);
            while (low < high)
            {
                var middle = (low + high) / 2;
                (low, high) = placeOf(items[middle]).CompareTo(place) < 0 ? (middle + 1, high) : (low, middle);
            }

            return low;
        }
    }
}
