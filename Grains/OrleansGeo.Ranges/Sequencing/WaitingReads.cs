using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>The reads that wait for intents. Each waits for one key at a time.</summary>
internal sealed class WaitingReads
{
    /// <summary>Test builds only: a read does not move up to the commit of an intent that was there before it.</summary>
    public const string BugReadsStayBelow = "reads.stay-below-commits";

    private readonly SortedDictionary<Key, List<PendingRead>> _byKey = [];

    public int Count { get; private set; }

    public IEnumerable<PendingRead> All => _byKey.Values.SelectMany(static reads => reads);

    public Key[] Keys() => [.. _byKey.Keys];

    public void Add(Key key, PendingRead read)
    {
        if (!_byKey.TryGetValue(key, out var reads))
        {
            _byKey.Add(key, reads = []);
        }

        reads.Add(read);
        Count++;
    }

    /// <summary>Removes and returns the reads that wait for a key; null if there are none.</summary>
    public List<PendingRead>? Take(Key key)
    {
        _byKey.Remove(key, out var reads);
        Count -= reads?.Count ?? 0;
        return reads;
    }

    /// <summary>Removes and returns the reads that match, in the order of their keys.</summary>
    public List<PendingRead> TakeAll(Predicate<PendingRead> matches)
    {
        var taken = new List<PendingRead>();
        Predicate<PendingRead> take = read =>
        {
            var isMatch = matches(read);
            if (isMatch)
            {
                taken.Add(read);
            }

            return isMatch;
        };
        foreach (var (key, reads) in _byKey.ToArray())
        {
            if (reads.RemoveAll(take) > 0 && reads.Count == 0)
            {
                _byKey.Remove(key);
            }
        }

        Count -= taken.Count;
        return taken;
    }

    // An intent was committed above its own timestamp. The commit may have been acknowledged before the waiting reads began that found the
    // intent.
    public void Raise(Intent intent, HlcTimestamp committedAt)
    {
        if (_byKey.Count == 0 || committedAt == intent.Timestamp || PlantedBug.Is(BugReadsStayBelow))
        {
            return;
        }

        foreach (var start in All.Select(static read => read.Start!))
        {
            // One intent of a transaction is enough, however many it has here.
            if (committedAt > start.Latest && intent.Timestamp <= start.At && start.Reads(intent.Key))
            {
                start.Latest = committedAt;
            }
        }
    }
}
