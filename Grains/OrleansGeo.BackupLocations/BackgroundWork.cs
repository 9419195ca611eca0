using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace OrleansGeo.BackupLocations;

/// <summary>
/// Keeps the work on backup files away from the threads and the cache that requests use. Each location has its own, so that a file system
/// that hangs does not stop the others.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore needs no disposal while its wait handle is not used.")]
internal sealed partial class BackgroundWork
{
    private const int ThreadsMax = 8;
    private const int DontNeed = 4;
    private readonly SemaphoreSlim _threads = new(ThreadsMax);

    /// <summary>
    /// Runs work on a new thread. Nodes run on the thread pool, which has about one thread for each core, so a few checksums or syncs at
    /// once would take them all. The priority is not lowered: on Linux, a thread of the pool that this one starts would inherit it.
    /// </summary>
    public async Task<T> RunAsync<T>(Func<T> work)
    {
        await _threads.WaitAsync().ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            return await Task.Factory.StartNew(
                work, CancellationToken.None, TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously,
                TaskScheduler.Default).ConfigureAwait(false);
        }
        finally
        {
            _threads.Release();
        }
    }

    /// <summary>Removes a synced file from the cache of the operating system, where it would displace the files of the database.</summary>
    public static void DropFromCache(SafeFileHandle file)
    {
        if (OperatingSystem.IsLinux() && Environment.Is64BitProcess)
        {
            _ = Advise(file, 0, 0, DontNeed);
        }
    }

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    private static partial int Advise(SafeFileHandle file, long offset, long length, int advice);
}
