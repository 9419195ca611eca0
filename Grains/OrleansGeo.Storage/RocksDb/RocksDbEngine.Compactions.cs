using System.Runtime.InteropServices;

namespace OrleansGeo.Storage.RocksDb;

// Compactions on request. A manual compaction of RocksDB would first write the memtable, whose log may not be synced yet.
public sealed unsafe partial class RocksDbEngine
{
    /// <summary>True while RocksDB runs a compaction.</summary>
    public bool IsCompacting
    {
        get
        {
            ThrowIfUnusable();
            ulong running = 0;
            return RocksDbNative.PropertyInt(_db.Value, "rocksdb.num-running-compactions", &running) == 0 && running > 0;
        }
    }

    /// <summary>Lets RocksDB merge the tables of a span into the next lower level, in the background.</summary>
    public void SuggestCompaction(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        ThrowIfUnusable();
        byte* error = null;
        fixed (byte* first = start, last = end)
        {
            SuggestCompactRange(_db.Value, first, (nuint)start.Length, last, (nuint)end.Length, &error);
        }

        ThrowOnRead(error);
    }

    [LibraryImport(RocksDbNative.Library, EntryPoint = "rocksdb_suggest_compact_range")]
    private static partial void SuggestCompactRange(nint db, byte* start, nuint startLength, byte* end, nuint endLength, byte** error);
}
