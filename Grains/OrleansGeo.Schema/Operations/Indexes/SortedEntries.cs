namespace OrleansGeo.Schema.Operations;

/// <summary>
/// The index entries of many pages of rows, which it returns in the order of their keys. Each page is sorted alone, and the pages are
/// merged while their entries are taken, so that no call takes long. Pure.
/// </summary>
internal sealed class SortedEntries
{
    /// <summary>Test builds only: the entries count as read with the last page, so they replace what was written since the first.</summary>
    public const string BugTakesLastTime = "indexes.fill-takes-last-time";

    /// <summary>Test builds only: of two entries with the same key, the later one is dropped.</summary>
    public const string BugDropsRepeated = "indexes.fill-drops-repeated";

    // The rest of each page, by its first key. Of equal keys, that of the earlier page comes first.
    private readonly PriorityQueue<ReadOnlyMemory<KeyWrite>, (Key First, int Page)> _pages = new();
    private int _added;
    private Key? _last;

    /// <summary>The memory of all entries that were added.</summary>
    public long Bytes { get; private set; }

    /// <summary>The earliest timestamp at which their rows were read.</summary>
    public HlcTimestamp ReadAt { get; private set; } = HlcTimestamp.Max;

    public bool IsEmpty => _pages.Count == 0;

    /// <summary>Adds the sorted entries of rows that were read at a timestamp.</summary>
    public void Add(KeyWrite[] page, HlcTimestamp readAt)
    {
        if (page.Length > 0)
        {
            _pages.Enqueue(page, (page[0].Key, _added++));
            Bytes += page.Sum(static put => HeapSize.EntryBytes + HeapSize.Of(put.Key) + put.Value.Length);
            ReadAt = PlantedBug.Is(BugTakesLastTime) ? readAt : HlcTimestamp.Earlier(ReadAt, readAt);
        }
    }

    /// <summary>Removes the first entries. Those with the key of an earlier entry are returned separately.</summary>
    public (KeyWrite[] Distinct, List<KeyWrite> Repeated) Take(int count)
    {
        var (distinct, repeated) = (new List<KeyWrite>(count), new List<KeyWrite>());
        for (var taken = 0; taken < count && _pages.TryDequeue(out var page, out var order); taken++)
        {
            (order.First == _last ? repeated : distinct).Add(page.Span[0]);
            _last = order.First;
            if (page.Length > 1)
            {
                _pages.Enqueue(page[1..], (page.Span[1].Key, order.Page));
            }
        }

        return ([.. distinct], PlantedBug.Is(BugDropsRepeated) ? [] : repeated);
    }
}
