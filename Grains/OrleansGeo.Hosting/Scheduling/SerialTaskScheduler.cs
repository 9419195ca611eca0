using System.Collections.Concurrent;
using OrleansGeo.Ranges;

namespace OrleansGeo.Hosting;

/// <summary>
/// Runs the work of a node on the thread pool, on one thread at a time. An idle node uses no thread.
/// </summary>
/// <param name="unhandled">Receives the exceptions of posted actions.</param>
/// <param name="besideThreads">The threads for work beside the scheduler; null for all cores but one.</param>
internal sealed class SerialTaskScheduler(Action<Exception> unhandled, int? besideThreads = null)
    : NodeScheduler(unhandled), IThreadPoolWorkItem
{
    /// <summary>After this many work items, a busy node queues behind other work of the pool, so that all nodes get their share.</summary>
    public const int DrainMax = 256;

    private readonly TaskCompletionSource _halted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentQueue<NodeWork> _queue = new();
    private readonly RecentMaximum _longestTurn = new(30 * TimeProvider.System.TimestampFrequency);

    // Each piece is a work item of its own, so the drain of a node never waits in the pool for longer than one takes.
    private readonly TaskScheduler _beside = new ConcurrentExclusiveSchedulerPair(
        Default, besideThreads ?? Math.Max(1, Environment.ProcessorCount - 1), maxItemsPerTask: 1).ConcurrentScheduler;

    // 1 from when a drain is queued on the pool until it finds no more work.
    private int _active;
    private volatile bool _stopped;

    /// <summary>The number of waiting work items.</summary>
    public int Waiting => _queue.Count;

    public override TimeSpan LongestTurn => TimeProvider.System.GetElapsedTime(0, _longestTurn.Value);

    public override Task<T> RunBesideAsync<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.DenyChildAttach, _beside);

    public override void Stop()
    {
        _stopped = true;
        _queue.Clear();
    }

    /// <summary>Stops the scheduler. Completes when the work that is running has ended.</summary>
    public Task HaltAsync()
    {
        Stop();
        Wake();
        return _halted.Task;
    }

    void IThreadPoolWorkItem.Execute()
    {
        Enter();
        if (_stopped)
        {
            _halted.TrySetResult();
            return;
        }

        if (!_queue.IsEmpty)
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
            return;
        }

        // The exchange is a full fence. If other work is enqueued now, either this thread sees it, or the other thread sees 0 and queues a
        // drain.
        Interlocked.Exchange(ref _active, 0);
        if (!_queue.IsEmpty || _stopped)
        {
            Wake();
        }
    }

    protected override void Enqueue(NodeWork work)
    {
        if (_stopped)
        {
            return;
        }

        _queue.Enqueue(work);

        // A drain that is running checks the queue again before it ends.
        if (!IsCurrent)
        {
            Wake();
        }
    }

    protected override void Drain()
    {
        var began = TimeProvider.System.GetTimestamp();
        for (var i = 0; i < DrainMax && !_stopped && _queue.TryDequeue(out var work); i++)
        {
            Execute(work);
            var ended = TimeProvider.System.GetTimestamp();
            _longestTurn.Add(ended - began, ended);
            began = ended;
        }

        if (_stopped)
        {
            _queue.Clear();
        }
    }

    private void Wake()
    {
        if (Interlocked.Exchange(ref _active, 1) == 0)
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }
}
