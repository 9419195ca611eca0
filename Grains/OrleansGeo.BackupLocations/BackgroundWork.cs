using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace OrleansGeo.BackupLocations;

/// <summary>Keeps the work on backup files away from the threads and the cache that requests use.</summary>
internal static partial class BackgroundWork
{
    private const int PriorityOfProcess = 0;
    private const int Niceness = 10;
    private const int DontNeed = 4;

    /// <summary>
    /// Runs work on a new thread with a low priority. Nodes run on the thread pool, which has about one thread for each core. A few
    /// checksums or syncs at once would take them all.
    /// </summary>
    public static Task<T> RunAsync<T>(Func<T> work) => Task.Factory.StartNew(
        () =>
        {
            // Linux ignores Thread.Priority. There, this call applies to the calling thread only (setpriority(2)).
            if (OperatingSystem.IsLinux() && !Thread.CurrentThread.IsThreadPoolThread)
            {
                _ = SetPriority(PriorityOfProcess, 0, Niceness);
            }

            return work();
        },
        CancellationToken.None, TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously,
        TaskScheduler.Default);

    /// <summary>Removes a synced file from the cache of the operating system, where it would displace the files of the database.</summary>
    public static void DropFromCache(SafeFileHandle file)
    {
        if (OperatingSystem.IsLinux() && Environment.Is64BitProcess)
        {
            _ = Advise(file, 0, 0, DontNeed);
        }
    }

    [LibraryImport("libc", EntryPoint = "setpriority")]
    private static partial int SetPriority(int which, int who, int niceness);

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    private static partial int Advise(SafeFileHandle file, long offset, long length, int advice);
}
