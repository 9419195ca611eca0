using System.Runtime.InteropServices;

namespace OrleansGeo.Storage.RocksDb;

/// <summary>A manual compaction that rewrites all tables, also those of the last level. It runs on a thread of its own.</summary>
internal sealed unsafe partial class FullCompaction(NativeHandle db) : IDisposable
{
    // BottommostLevelCompaction::kForce. Otherwise a table that only moves to the last level would keep its deleted keys.
    private const byte ForcesLastLevel = 2;

    private readonly Task _running = Task.Factory.StartNew(
        () => Run(db), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public bool HasEnded => _running.IsCompleted;

    /// <summary>Blocks until the compaction has closed the memtable, which is its first step.</summary>
    public void AwaitEmptyMemtable() => SpinWait.SpinUntil(() => HasEnded || IsMemtableEmpty());

    /// <summary>Cancels the compaction, and all later ones.</summary>
    public void Dispose()
    {
        DisableManualCompaction(db.Value);
        _running.Wait();
    }

    private static void Run(NativeHandle db)
    {
        var options = OptionsCreate();
        OptionsLastLevel(options, ForcesLastLevel);

        // Otherwise it may wait for other compactions before it closes the memtable.
        OptionsAllowWriteStall(options, 1);
        CompactRange(db.Value, options, null, 0, null, 0);
        OptionsDestroy(options);
    }

    private bool IsMemtableEmpty()
    {
        ulong entries = 0;
        return RocksDbNative.PropertyInt(db.Value, "rocksdb.num-entries-active-mem-table", &entries) == 0 && entries == 0;
    }

    [LibraryImport(RocksDbNative.Library, EntryPoint = "rocksdb_compactoptions_create")]
    private static partial nint OptionsCreate();

    [LibraryImport(RocksDbNative.Library, EntryPoint = "rocksdb_compactoptions_destroy")]
    private static partial void OptionsDestroy(nint options);

    [LibraryImport(RocksDbNative.Library, EntryPoint = "rocksdb_compactoptions_set_bottommost_level_compaction")]
    private static partial void OptionsLastLevel(nint options, byte value);

    [LibraryImport(RocksDbNative.Library, EntryPoint = "rocksdb_compactoptions_set_allow_write_stall")]
    private static partial void OptionsAllowWriteStall(nint options, byte value);

    [LibraryImport(RocksDbNative.Library, EntryPoint = "rocksdb_compact_range_opt")]
    private static partial void CompactRange(nint db, nint options, byte* start, nuint startLength, byte* end, nuint endLength);

    [LibraryImport(RocksDbNative.Library, EntryPoint = "rocksdb_disable_manual_compaction")]
    private static partial void DisableManualCompaction(nint db);
}
