using System.Globalization;
using System.Runtime.InteropServices;

namespace OrleansGeo.Storage.RocksDb;

// The backlog of RocksDB's background work, and compactions on request. A manual compaction of RocksDB would first write the memtable,
// whose log may not be synced yet.
public sealed unsafe partial class RocksDbEngine
{
    // Each read searches every table of the first level. Both limits are well below those at which RocksDB makes writes wait.
    private const int FirstLevelTablesMax = 16;
    private const ulong PendingCompactionBytesMax = 16UL << 30;

    public bool IsBehind
    {
        get
        {
            ThrowIfUnusable();
            ulong pending = 0;
            _ = RocksDbNative.PropertyInt(_db.Value, "rocksdb.estimate-pending-compaction-bytes", &pending);
            return AreTablesLate() || IsFirstLevelCrowded() || pending >= PendingCompactionBytesMax;
        }
    }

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

    /// <summary>The number of tables in the first level, all of which a compaction must still merge with the next level.</summary>
    internal int FirstLevelTables => int.TryParse(
        RocksDbError.Take(RocksDbNative.PropertyText(_db.Value, "rocksdb.num-files-at-level0")), CultureInfo.InvariantCulture,
        out var tables) ? tables : 0;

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

    private bool IsFirstLevelCrowded() => FirstLevelTables >= FirstLevelTablesMax;

    [LibraryImport(RocksDbNative.Library, EntryPoint = "rocksdb_suggest_compact_range")]
    private static partial void SuggestCompactRange(nint db, byte* start, nuint startLength, byte* end, nuint endLength, byte** error);
}
