namespace OrleansGeo.Storage.RocksDb;

/// <summary>
/// Finds out whether memtables have anything in a span. Before RocksDB ingests a table there, it would write them to the disk, and all
/// writes would wait for that.
/// </summary>
internal sealed class MemtableProbe(NativeHandle db, HandleCount count)
{
    // Constants of rocksdb/c.h.
    private const int MemtableTier = 3;
    private const int CountingLevel = 2;
    private const int SkippedDeletesMetric = 11;

    // No cursor shows range deletes. Those of closed memtables come first.
    private readonly List<(byte[] Start, byte[] End)> _rangeDeletes = [];
    private int _inClosed;

    internal void NoteRangeDelete(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end) => _rangeDeletes.Add((start.ToArray(), end.ToArray()));

    /// <summary>Call it after the active memtable was closed.</summary>
    internal void NoteClosed() => _inClosed = _rangeDeletes.Count;

    /// <summary>Call it when all closed memtables are tables.</summary>
    internal void NoteAllStored()
    {
        _rangeDeletes.RemoveRange(0, _inClosed);
        _inClosed = 0;
    }

    /// <summary>True if a memtable has a pair or a delete from start up to, not including, end.</summary>
    internal bool Overlaps(byte[] start, byte[] end) => HasKeys(start, end) || _rangeDeletes.Exists(range =>
        start.AsSpan().SequenceCompareTo(range.End) < 0 && end.AsSpan().SequenceCompareTo(range.Start) > 0);

    private bool HasKeys(byte[] start, byte[] end)
    {
        var options = RocksDbNative.ReadOptionsCreate();
        RocksDbNative.ReadOptionsTier(options, MemtableTier);
        RocksDbNative.ReadOptionsMaxSkipped(options, 1);
        using var iterator = new NativeIterator(db, options, start, end, count);

        // A cursor shows no deleted keys either, but the counters of this thread do.
        using var counters = new NativeHandle(
            RocksDbNative.CountersCreate(), static (_, value) => RocksDbNative.CountersDestroy(value), count);
        RocksDbNative.SetCountersLevel(CountingLevel);
        var skipped = RocksDbNative.Counter(counters.Value, SkippedDeletesMetric);
        iterator.SeekToStart();
        return RocksDbNative.IteratorValid(iterator.Value) != 0 || RocksDbNative.Counter(counters.Value, SkippedDeletesMetric) != skipped;
    }
}
