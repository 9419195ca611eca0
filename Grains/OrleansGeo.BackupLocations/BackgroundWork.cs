using System.Diagnostics.CodeAnalysis;

namespace OrleansGeo.BackupLocations;

/// <summary>
/// Keeps the work on backup files away from the threads that requests use. Each location has its own, so that a file system that hangs
/// does not stop the others.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore needs no disposal while its wait handle is not used.")]
internal sealed class BackgroundWork
{
    private const int ThreadsMax = 8;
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
}
