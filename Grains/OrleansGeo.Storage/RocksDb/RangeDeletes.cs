using System.Diagnostics.CodeAnalysis;

namespace OrleansGeo.Storage.RocksDb;

/// <summary>
/// Lists the keys of a span that will be deleted, if there are few. RocksDB's range deletes are meant for large spans: after each one, the
/// next read sorts all range deletes in memory again. A log that is truncated repeatedly from its start makes that quadratic (measured: 29
/// gets/s after 500 such truncations). So few keys are deleted one by one.
/// </summary>
internal sealed unsafe class RangeDeletes(NativeHandle db, HandleCount count)
{
    private const int KeysMax = 4096;

    // The scan steps over deleted keys that are not compacted yet. Above this number, one range delete is cheaper.
    private const ulong SkippedMax = 16384;

    // The scan reads the values too, and few keys may have large ones.
    private const ulong BytesMax = 1 << 20;

    /// <summary>Lists the stored keys from start up to, not including, end; false if there are too many or listing fails.</summary>
    internal bool TryList(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end, [NotNullWhen(true)] out List<byte[]>? keys)
    {
        if (BytesInTables(start, end) > BytesMax)
        {
            keys = null;
            return false;
        }

        var options = RocksDbNative.ReadOptionsCreate();
        RocksDbNative.ReadOptionsMaxSkipped(options, SkippedMax);
        using var iterator = new NativeIterator(db, options, start, end, count);
        keys = [];
        iterator.SeekToStart();
        while (RocksDbNative.IteratorValid(iterator.Value) != 0 && keys.Count < KeysMax)
        {
            nuint length;
            var bytes = RocksDbNative.IteratorKey(iterator.Value, &length);
            keys.Add(new ReadOnlySpan<byte>(bytes, (int)length).ToArray());
            RocksDbNative.IteratorNext(iterator.Value);
        }

        byte* error = null;
        RocksDbNative.IteratorError(iterator.Value, &error);
        if (RocksDbError.Take(error) is null && keys.Count < KeysMax)
        {
            return true;
        }

        keys = null;
        return false;
    }

    private ulong BytesInTables(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        byte* error = null;
        var bytes = RocksDbNative.ApproximateSize(db.Value, start, end, &error);
        return RocksDbError.Take(error) is null ? bytes : ulong.MaxValue;
    }
}
