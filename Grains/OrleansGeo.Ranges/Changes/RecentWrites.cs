using System.Runtime.InteropServices;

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

    // The memory that an entry counts for in addition to its key.
    private const int OverheadBytes = 80;
    private const long SliceMs = 100;

    // Oldest first. An object for each write would live long enough to give the garbage collector work.
    private readonly List<Slice> _slices = [];
    private long _bytes;

    public HlcTimestamp Floor { get; private set; } = floor;

    public KeySpan Covered { get; private set; } = new(Key.Max, Key.Max);

    /// <summary>When a feed last read the replica.</summary>
    public MonoTime LastRead { get; set; }

    public void Add(Key key, HlcTimestamp at)
    {
        if (at <= Floor)
        {
            return;
        }

        var slice = SliceOf(at);
        slice.Writes.WriteTimestamp(at);
        slice.Writes.WriteKey(key);
        slice.Newest = HlcTimestamp.Later(slice.Newest, at);
        slice.Bytes += key.Length + OverheadBytes;
        _bytes += key.Length + OverheadBytes;
        while (_slices is [var oldest, ..] && (_bytes > BytesMax || at.WallMillis - oldest.Newest.WallMillis > KeptMs))
        {
            _slices.RemoveAt(0);
            _bytes -= oldest.Bytes;
            Floor = HlcTimestamp.Later(Floor, oldest.Newest);
        }
    }

    /// <summary>Notes that all stored versions of a span were added. Of two separate spans, the first is kept.</summary>
    public void Cover(KeySpan searched) => Covered = searched.End < Covered.Start ? searched
        : searched.Start > Covered.End ? Covered
        : new(searched.Start < Covered.Start ? searched.Start : Covered.Start, searched.End > Covered.End ? searched.End : Covered.End);

    /// <summary>Returns the key of each version in a span between two timestamps, unordered; null if storage must be searched.</summary>
    public List<Key>? Find(KeySpan span, HlcTimestamp after, HlcTimestamp upTo)
    {
        if ((after < Floor && !PlantedBug.Is(BugIgnoresFloor)) || !Covered.Contains(span))
        {
            return null;
        }

        var keys = new List<Key>();
        for (var i = CountBefore(after); i < _slices.Count && _slices[i].Number <= upTo.WallMillis / SliceMs; i++)
        {
            for (var reader = new CodecReader(_slices[i].Writes.Written); reader.Remaining > 0;)
            {
                var at = reader.ReadTimestamp();
                var key = reader.ReadBytes();
                if (at > after && at <= upTo && key.SequenceCompareTo(span.Start.Span) >= 0 && key.SequenceCompareTo(span.End.Span) < 0)
                {
                    keys.Add(new(key.ToArray()));
                }
            }

            if (keys.Count > SortedMax)
            {
                return null;
            }
        }

        return keys;
    }

    private Slice SliceOf(HlcTimestamp at)
    {
        var (i, number) = (CountBefore(at), at.WallMillis / SliceMs);
        if (i == _slices.Count || _slices[i].Number != number)
        {
            _slices.Insert(i, new(number));
        }

        return _slices[i];
    }

    // The number of slices that end before a timestamp.
    private int CountBefore(HlcTimestamp at)
    {
        var found = CollectionsMarshal.AsSpan(_slices).BinarySearch(new SliceNumber(at.WallMillis / SliceMs));
        return found < 0 ? ~found : found;
    }

    private readonly struct SliceNumber(long number) : IComparable<Slice>
    {
        public int CompareTo(Slice? other) => number.CompareTo(other!.Number);
    }

    // The writes of a tenth of a second, each as its timestamp and its key. They are in no order, and may be repeated.
    private sealed class Slice(long number)
    {
        public long Number => number;

        public CodecWriter Writes { get; } = new(32);

        public HlcTimestamp Newest { get; set; }

        public long Bytes { get; set; }
    }
}
