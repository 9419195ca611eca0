using System.Runtime.InteropServices;

namespace OrleansGeo.Transactions;

/// <summary>
/// The keys and spans that a leader has read for clients, each with the highest timestamp of a read, including keys that did not exist. A
/// write must be above that timestamp. The cache may return a timestamp that is too high, but never one that is too low.
/// <para>
/// Memory is bounded. Entries live in two generations. When the younger one is full, the older one is dropped, and the low-water mark rises
/// to the highest timestamp in it. So a dropped entry can only give some writes a higher timestamp; it never makes a read wrong.
/// </para>
/// </summary>
internal sealed class TimestampCache
{
    /// <summary>Test builds only: dropped entries do not raise the low-water mark.</summary>
    public const string BugForgetsReads = "timestamp-cache-forgets-reads";

    private readonly int _entriesMax;
    private readonly long _keyBytesMax;
    private Generation _young = new();
    private Generation _old = new();

    /// <summary>Creates an empty cache with limits on the entries and on the bytes of their keys.</summary>
    public TimestampCache(int entriesMax, long keyBytesMax, HlcTimestamp lowWater)
    {
        Invariant.Holds(entriesMax >= 4);
        _entriesMax = entriesMax;
        _keyBytesMax = keyBytesMax;
        LowWater = lowWater;
    }

    /// <summary>The timestamp up to which every key counts as read.</summary>
    public HlcTimestamp LowWater { get; private set; }

    /// <summary>The number of entries that count towards the limit.</summary>
    public int Entries => _young.Entries + _old.Entries;

    /// <summary>
    /// Treats every key as read up to a timestamp: a new leader starts above all reads that its predecessors may have served.
    /// </summary>
    public void RaiseLowWater(HlcTimestamp to) => LowWater = HlcTimestamp.Later(LowWater, to);

    /// <summary>Records that a key was read at a timestamp, whether or not it existed.</summary>
    public void Record(Key key, HlcTimestamp at)
    {
        if (at > LowWater)
        {
            _young.Record(key, at);
            RotateWhenFull();
        }
    }

    /// <summary>Records that a span was read at a timestamp, including the keys that did not exist.</summary>
    public void Record(KeySpan span, HlcTimestamp at)
    {
        if (at > LowWater && !span.IsEmpty)
        {
            _young.Record(span, at);
            RotateWhenFull();
        }
    }

    /// <summary>The highest timestamp at which a key may have been read.</summary>
    public HlcTimestamp MaxRead(Key key) => HlcTimestamp.Later(LowWater, HlcTimestamp.Later(_young.MaxRead(key), _old.MaxRead(key)));

    /// <summary>The highest timestamp at which a key of a span may have been read. Scans all entries.</summary>
    public HlcTimestamp MaxRead(KeySpan span) => span.IsEmpty
        ? LowWater
        : HlcTimestamp.Later(LowWater, HlcTimestamp.Later(_young.MaxRead(span), _old.MaxRead(span)));

    // A span adds up to two bounds, so reserve two: the entries never exceed the limit. The bytes may exceed it by the keys of one entry.
    private void RotateWhenFull()
    {
        if (_young.Entries + 2 <= _entriesMax / 2 && _young.KeyBytes <= _keyBytesMax / 2)
        {
            return;
        }

        if (!PlantedBug.Is(BugForgetsReads))
        {
            RaiseLowWater(_old.Highest);
        }

        (_young, _old) = (_old, _young);
        _young.Clear();
    }

    private sealed class Generation
    {
        private readonly Dictionary<Key, int> _index = [];
        private readonly List<(Key Key, HlcTimestamp At)> _points = [];
        private readonly SpanTimestamps _spans = new();
        private long _pointBytes;

        public int Entries => _points.Count + _spans.Count;

        public long KeyBytes => _pointBytes + _spans.KeyBytes;

        public HlcTimestamp Highest { get; private set; }

        public void Record(Key key, HlcTimestamp at)
        {
            Highest = HlcTimestamp.Later(Highest, at);
            ref var index = ref CollectionsMarshal.GetValueRefOrAddDefault(_index, key, out var known);
            if (!known)
            {
                index = _points.Count;
                _points.Add((key, at));
                _pointBytes += key.Length;
                return;
            }

            ref var point = ref CollectionsMarshal.AsSpan(_points)[index];
            point.At = HlcTimestamp.Later(point.At, at);
        }

        public void Record(KeySpan span, HlcTimestamp at)
        {
            Highest = HlcTimestamp.Later(Highest, at);
            _spans.Raise(span, at);
        }

        public HlcTimestamp MaxRead(Key key)
        {
            var inSpans = _spans.At(key);
            return _index.TryGetValue(key, out var index) ? HlcTimestamp.Later(inSpans, _points[index].At) : inSpans;
        }

        public HlcTimestamp MaxRead(KeySpan span)
        {
            var max = _spans.Max(span);
            foreach (var (key, at) in CollectionsMarshal.AsSpan(_points))
            {
                if (at > max && span.Contains(key))
                {
                    max = at;
                }
            }

            return max;
        }

        public void Clear()
        {
            _index.Clear();
            _points.Clear();
            _spans.Clear();
            _pointBytes = 0;
            Highest = HlcTimestamp.Zero;
        }
    }
}
