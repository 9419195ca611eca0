using System.Runtime.InteropServices;

namespace OrleansGeo.Storage.RocksDb;

/// <summary>
/// Returns the free memory of the C library to the operating system. glibc uses up to eight arenas for each core, and an arena keeps
/// freed memory. RocksDB allocates cache blocks on many threads, so without trimming the process grows to a multiple of the cache size.
/// </summary>
internal static unsafe class NativeHeapTrimmer
{
    // malloc_trim locks each arena in turn, which delays allocations. So the thread calls it only after the process has grown.
    private const long GrowthBytes = 64L << 20;
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);

    /// <summary>Starts a thread that runs until the process ends. Does nothing with another C library.</summary>
    internal static void Start()
    {
        if (OperatingSystem.IsLinux() && NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "malloc_trim", out var trim))
        {
            new Thread(() => Run(trim)) { IsBackground = true, Name = "heap trimmer" }.Start();
        }
    }

    private static void Run(nint trim)
    {
        for (var least = Environment.WorkingSet; ; Thread.Sleep(s_interval))
        {
            var used = Environment.WorkingSet;
            least = Math.Min(least, used);
            if (used - least >= GrowthBytes)
            {
                _ = ((delegate* unmanaged<nuint, int>)trim)(0);
                least = Environment.WorkingSet;
            }
        }
    }
}
