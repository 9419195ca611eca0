namespace OrleansGeo.Ranges;

/// <summary>
/// The keys that a replica has written recently, by timestamp. Storage is ordered by key, so without them a change feed would
/// read the whole range several times a second. A replica keeps them only while a feed reads it.
/// <para>
/// They are complete for the keys of <see cref="Covered"/> and the timestamps above <see cref="Floor"/>. The replica adds every version
/// that it applies. Versions that it applied earlier are added by the first search of storage, which extends the covered keys.
/// </para>
/// </summary>
/// <param name="floor">The keys of versions at or below this timestamp are not kept.</param>
internal sealed class RecentWrites(HlcTimestamp floor)
{
    /// <summary>Test builds only: the keys count as complete for timestamps whose keys were dropped.</summary>
    public const string BugIgnoresFloor = "changes.ignores-dropped-keys";

    /// <summary>How long a key is kept. It must exceed the time of a search of a whole table, or a feed would never catch up.</summary>
    public const long KeptMs = 120_000;

    private const long BytesMax = 4 << 20;

    // Every page sorts the keys of its window. With more of them, a search of storage blocks the node for a shorter time.
    private const int SortedMax = 10_000;

    // The memory of an entry in addition to its key.
    private const int OverheadBytes = 80;

    private readonly SortedSet<(HlcTimestamp At, Key Key)> _writes = [];
    private long _bytes;

    public HlcTimestamp Floor { get; private set; } = floor;

    public KeySpan Covered { get; private set; } = new(Key.Max, Key.Max);

    /// <summary>When a feed last read the replica.</summary>
    public MonoTime LastRead { get; set; }

    public void Add(Key key, HlcTimestamp at)
    {
        if (at > Floor && _writes.Add((at, key)))
        {
            _bytes += key.Length + OverheadBytes;
            while (_bytes > BytesMax || (_writes.Count > 0 && at.WallMillis - _writes.Min.At.WallMillis > KeptMs))
            {
                var oldest = _writes.Min;
                _writes.Remove(oldest);
                _bytes -= oldest.Key.Length + OverheadBytes;
                Floor = HlcTimestamp.Later(Floor, oldest.At);
            }
        }
    }

    /// <summary>Notes that all stored versions of a span were added. Of two separate spans, the first is kept.</summary>
    public void Cover(KeySpan searched) => Covered = searched.End < Covered.Start ? searched
        : searched.Start > Covered.End ? Covered
        : new(searched.Start < Covered.Start ? searched.Start : Covered.Start, searched.End > Covered.End ? searched.End : Covered.End);

    /// <summary>Returns the keys of a span with versions between two timestamps, in order; null if storage must be searched.</summary>
    public IEnumerable<Key>? Find(KeySpan span, HlcTimestamp after, HlcTimestamp upTo)
    {
        if ((after < Floor && !PlantedBug.Is(BugIgnoresFloor)) || !Covered.Contains(span))
        {
            return null;
        }

        var window = _writes.GetViewBetween((after.Next, Key.Min), (upTo, Key.Max));
        List<Key> keys = [.. window.Take(SortedMax + 1).Select(static one => one.Key)];
        return keys.Count > SortedMax ? null : keys.Where(span.Contains).Distinct().Order();
    }
}
