using System.Diagnostics;

namespace OrleansGeo.Storage.RocksDb;

/// <summary>
/// The only thread that waits for the disk. Syncs requested while one is running share the next one; all group commits above rely on this.
/// Callers continue on their own scheduler, never on this thread.
/// </summary>
internal sealed class SyncThread : IDisposable
{
    private readonly Lock _gate = new();

    // Without spinning: the next sync follows new work, and spinning would take the core that this work needs.
    private readonly ManualResetEventSlim _woken = new(false, 0);
    private readonly Action _sync;
    private readonly Thread _thread;
    private TaskCompletionSource? _requested;
    private bool _isStopping;

    /// <summary>Starts the thread. If a sync throws, all callers that wait for it get the exception.</summary>
    internal SyncThread(string name, Action sync)
    {
        _sync = sync;
        _thread = new(Run) { IsBackground = true, Name = name };
        _thread.Start();
    }

    internal Action<TimeSpan>? Ended { get; set; }

    /// <summary>Completes after a sync that begins after this call.</summary>
    internal Task SyncAsync()
    {
        Task synced;
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isStopping, this);
            synced = (_requested ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }

        // Set the event outside the lock, because the woken thread takes the lock immediately.
        _woken.Set();
        return synced;
    }

    /// <summary>Completes the requested syncs and ends the thread.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            if (_isStopping)
            {
                return;
            }

            _isStopping = true;
            _woken.Set();
        }

        _thread.Join();
        _woken.Dispose();
    }

    private void Run()
    {
        while (true)
        {
            _woken.Wait();
            TaskCompletionSource? asked;
            lock (_gate)
            {
                asked = _requested;
                _requested = null;
                if (!_isStopping)
                {
                    _woken.Reset();
                }
                else if (asked is null)
                {
                    return;
                }
            }

            if (asked is not null)
            {
                SyncFor(asked);
            }
        }
    }

    private void SyncFor(TaskCompletionSource asked)
    {
        try
        {
            var started = Stopwatch.GetTimestamp();
            _sync();
            Ended?.Invoke(Stopwatch.GetElapsedTime(started));
            asked.SetResult();
        }
        catch (Exception failure)
        {
            asked.SetException(failure);
        }
    }
}
