using System.Collections.Concurrent;
using OrleansGeo.Ranges;

namespace OrleansGeo.Hosting;

/// <summary>
/// Runs the work of a node on the thread pool, on one thread at a time. An idle node uses no thread, and may borrow that of a caller.
/// </summary>
/// <param name="unhandled">Receives the exceptions of posted actions.</param>
/// <param name="besideThreads">The threads for scans, and for other work beside the scheduler; null for all cores, and all but one.</param>
internal sealed class SerialTaskScheduler(Action<Exception> unhandled, int? besideThreads = null)
    : NodeScheduler(unhandled), IThreadPoolWorkItem
{
    /// <summary>After this many work items, a busy node queues behind other work of the pool, so that all nodes get their share.</summary>
    public const int DrainMax = 256;

    // The same after so much time.
    private const long DrainMicrosMax = 2_000;

    // To read the processor time takes over a microsecond, which is a tenth of a get. So it is estimated from random drains.
    private const int DrainsPerSample = 32;

    // A client that sends without waiting would keep its thread, and the pool may have no other.
    private const int BorrowedInSuccessionMax = 32;

    private static readonly long s_ticksPerMicro = Math.Max(1, TimeProvider.System.TimestampFrequency / 1_000_000);

    private readonly TaskCompletionSource _halted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentQueue<NodeWork> _arrived = new();
    private readonly WorkQueues _queues = new();
    private readonly Prng _sampling = new(1);
    private readonly RecentMaximum _longestTurn = new(30 * TimeProvider.System.TimestampFrequency);

    private readonly (TaskScheduler All, TaskScheduler Scans) _beside =
        (CreateBeside(besideThreads ?? Environment.ProcessorCount - 1), CreateBeside(besideThreads ?? Environment.ProcessorCount));

    // 1 from when a drain is queued on the pool until it finds no more work.
    private int _active;
    private long _busyNanos;
    private int _borrowed;
    private volatile bool _stopped;

    // The empty context in which the pool runs a drain.
    private ExecutionContext? _poolContext;

    // Set while the thread of a caller drains. It returns to the caller as soon as this task is complete.
    private Task? _answer;

    /// <summary>Measures each piece of work, or null.</summary>
    public TurnProfiler? Profiler { get; init; }

    /// <summary>The number of waiting work items.</summary>
    public int Waiting => _arrived.Count + _queues.Count;

    public override TimeSpan LongestTurn => TimeProvider.System.GetElapsedTime(0, _longestTurn.Value);

    public override TimeSpan Now => TimeProvider.System.GetElapsedTime(0);

    public override TimeSpan BusyTime => TimeSpan.FromTicks(Volatile.Read(ref _busyNanos) / TimeSpan.NanosecondsPerTick);

    public override int ScanThreads => _beside.Scans.MaximumConcurrencyLevel;

    public override Task<T> RunBesideAsync<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.DenyChildAttach, _beside.All);

    public override Task<T> ScanBesideAsync<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.DenyChildAttach, _beside.Scans);

    public override void RunRequest(object caller, Action<object?> action, object? state, Task answer)
    {
        if (Running is not null || _stopped || _poolContext is not { } context || _borrowed >= BorrowedInSuccessionMax
            || Interlocked.Exchange(ref _active, 1) == 1)
        {
            base.RunRequest(caller, action, state, answer);
            return;
        }

        (_answer, _borrowed) = (answer, _borrowed + 1);
        _arrived.Enqueue(new(action, state, WorkKind.Request, caller));
        ExecutionContext.Run(context, static self => ((SerialTaskScheduler)self!).Run(), this);
    }

    public override void Stop()
    {
        _stopped = true;
        _arrived.Clear();
    }

    /// <summary>
    /// Raises the minimum of the process's pool, so that it has a thread for each core while all pieces beside the node run. Otherwise a
    /// request would wait for a piece of a scan at each of its steps: the socket, the node, and the disk.
    /// </summary>
    public void ReservePoolThreads()
    {
        ThreadPool.GetMinThreads(out var workers, out var ports);
        ThreadPool.SetMinThreads(Math.Max(workers, Environment.ProcessorCount + _beside.All.MaximumConcurrencyLevel + ScanThreads), ports);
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
        _poolContext ??= ExecutionContext.Capture();
        _borrowed = 0;
        Run();
    }

    protected override void Enqueue(NodeWork work)
    {
        if (_stopped)
        {
            return;
        }

        _arrived.Enqueue(work);

        // A drain that is running checks the queue again before it ends.
        if (!IsCurrent)
        {
            Wake();
        }
    }

    protected override void Drain()
    {
        var began = TimeProvider.System.GetTimestamp();
        var until = began + (DrainMicrosMax * s_ticksPerMicro);
        for (var i = 0; i < DrainMax && began < until && !_stopped && _answer is not { IsCompleted: true } && HasWork(); i++)
        {
            var work = _queues.Take();
            Profiler?.Begin();
            Execute(work);
            Profiler?.End(work);
            var ended = TimeProvider.System.GetTimestamp();
            _queues.Charge((ended - began) / s_ticksPerMicro);
            _longestTurn.Add(ended - began, ended);
            began = ended;
        }

        if (_stopped)
        {
            _arrived.Clear();
            _queues.Clear();
        }
    }

    // Each piece is a work item of its own, so the drain of a node never waits in the pool for longer than one takes.
    private static TaskScheduler CreateBeside(int threads) =>
        new ConcurrentExclusiveSchedulerPair(Default, Math.Max(1, threads), maxItemsPerTask: 1).ConcurrentScheduler;

    private void Run()
    {
        if (_sampling.Below(DrainsPerSample) == 0)
        {
            var began = BootTimeProvider.ThreadNanos();
            Enter();
            Volatile.Write(ref _busyNanos, _busyNanos + ((BootTimeProvider.ThreadNanos() - began) * DrainsPerSample));
        }
        else
        {
            Enter();
        }

        _answer = null;
        if (_stopped)
        {
            _halted.TrySetResult();
            return;
        }

        if (!_arrived.IsEmpty || _queues.Count > 0)
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
            return;
        }

        // The exchange is a full fence. If other work is enqueued now, either this thread sees it, or the other thread sees 0 and queues a
        // drain.
        Interlocked.Exchange(ref _active, 0);
        if (!_arrived.IsEmpty || _stopped)
        {
            Wake();
        }
    }

    private bool HasWork()
    {
        while (_arrived.TryDequeue(out var work))
        {
            _queues.Add(work);
        }

        return _queues.Count > 0;
    }

    private void Wake()
    {
        if (Interlocked.Exchange(ref _active, 1) == 0)
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }
}
