using OrleansGeo.Storage.RocksDb;

namespace OrleansGeo.Ranges;

/// <summary>Opens the storage of a node on disk.</summary>
public static class NodeStorage
{
    private const long ReserveBytes = 256L << 20;

    private const int SharedMachineParts = 64;

    // The write buffers, the buffers of compactions, and the .NET runtime without its heap.
    private const long OtherMemoryBytes = 768L << 20;

    /// <summary>Returns the options of a node.</summary>
    /// <param name="memoryBytes">
    /// The memory that the process may use, half of which is for the heap of .NET; null for a cache of the default size.
    /// </param>
    public static RocksDbOptions OptionsFor(long? memoryBytes) => WithCache(((memoryBytes ?? 0) / 2) - OtherMemoryBytes);

    /// <summary>Returns the options of a node without a limit. It may share its machine, so its cache takes a small part.</summary>
    public static RocksDbOptions OptionsWithin(long machineBytes) => WithCache(machineBytes / SharedMachineParts);

    /// <summary>Returns <see cref="NodeOptions.ColumnBatchBytes"/> for a limit of the process, or else for its machine.</summary>
    public static long ColumnBatchBytesFor(long? memoryBytes, long machineBytes) =>
        Math.Min(memoryBytes / 16 ?? (2 * machineBytes / SharedMachineParts), 4L << 30);

    /// <summary>
    /// Opens the store in a folder as a node does, and tells the engine which keys are short-lived. Without options it holds a reserve of
    /// disk space. Throws as <see cref="RocksDbEngine.Open"/> does.
    /// </summary>
    public static RocksDbEngine Open(string folder, RocksDbOptions? options = null) =>
        RocksDbEngine.Open(
            folder,
            (options ?? OptionsFor(null)) with
            {
                LogKeys = LocalKeys.LogEntries,
                ShortLivedKeys = LocalKeys.ShortLived,
            });

    // No cache is smaller than the default of the engine.
    private static RocksDbOptions WithCache(long bytes)
    {
        var options = new RocksDbOptions { ReserveBytes = ReserveBytes };
        return options with { BlockCacheBytes = Math.Max(options.BlockCacheBytes, bytes) };
    }
}
