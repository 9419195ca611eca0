using System.Collections.Concurrent;
using OrleansGeo.Ranges;

namespace OrleansGeo.Hosting;

/// <summary>
/// Runs the work of a node or its gateway on the thread pool, on one thread at a time. An idle scheduler uses no thread, and may borrow
/// the caller's thread.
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

    // A client that sends without waiting would keep its thread, and the pool may have no other.
    private const int BorrowedInSuccessionMax = 32;

    // A longer drain has its processor time measured, and gives way to a hold. If all gave way, successive holds would stop all work.
    private const long ShortDrainMicros = 100;

    // So many times, two partners pass one thread to each other before they queue behind other work of the pool.
    private const int HandoversMax = 16;

    private static readonly long s_ticksPerMicro = Math.Max(1, TimeProvider.System.TimestampFrequency / 1_000_000);

    private readonly TaskCompletionSource _halted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentQueue<NodeWork> _arrived = new();
    private readonly WorkQueues _queues = new();
    private readonly ThreadTime _busy = new();
    private readonly RecentMaximum _longestTurn = new(30 * TimeProvider.System.TimestampFrequency);

    private readonly (TaskScheduler All, TaskScheduler Scans) _beside =
        (CreateBeside(besideThreads ?? Environment.ProcessorCount - 1), CreateBeside(besideThreads ?? Environment.ProcessorCount));

    // A drain or a hold locks _turn. A waiting thread locks _entrance first, so the other thread cannot lock _turn twice in a row.
    private readonly Lock _turn = new();
    private readonly Lock _entrance = new();

    private SerialTaskScheduler? _partner;

    // The running piece has given work to the partner, which was not woken yet.
    private bool _partnerHasWork;
    private volatile bool _isHoldWanted;

    // 1 from when a drain is queued on the pool until it finds no more work.
    private int _active;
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

    public override TimeSpan BusyTime => _busy.Total;

    public override int ScanThreads => _beside.Scans.MaximumConcurrencyLevel;

    private bool IsIdle => _arrived.IsEmpty && _queues.Count == 0;

    public override Task<T> RunBesideAsync<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.DenyChildAttach, _beside.All);

    public override Task<T> ScanBesideAsync<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.DenyChildAttach, _beside.Scans);

    public override Task<T> ScanWithLowPriorityAsync<T>(Func<T> work) => LowPriorityThreads.RunAsync(work);

    public override Task<T> RunOnOwnThreadAsync<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.DenyChildAttach | TaskCreationOptions.LongRunning, Default);

    public override void RunRequest(object caller, Action<object?> action, object? state, Task answer)
    {
        if (Running is not null || _stopped || _poolContext is not { } context || _borrowed >= BorrowedInSuccessionMax
            || !TryActivate())
        {
            base.RunRequest(caller, action, state, answer);
            return;
        }

        (_answer, _borrowed) = (answer, _borrowed + 1);
        _arrived.Enqueue(new(action, state, WorkKind.Request, caller));
        ExecutionContext.Run(context, static self => ((SerialTaskScheduler)self!).Run(), this);
    }

    /// <summary>
    /// Creates the scheduler for the gateway of this node. If one of the two becomes idle by giving work to the other, its thread does that
    /// work. So they use two threads only while both are busy. They stop together.
    /// </summary>
    public SerialTaskScheduler CreatePartner() => _partner = new(Unhandled) { _partner = this, Profiler = Profiler?.Copy() };

    public override bool TryHold()
    {
        if (Volatile.Read(ref _active) == 1 || !_turn.TryEnter())
        {
            return false;
        }

        if (_stopped || !IsIdle)
        {
            _turn.Exit();
            return false;
        }

        _busy.Begin();
        return true;
    }

    public override void Hold()
    {
        _isHoldWanted = true;
        TakeTurn();
        _isHoldWanted = false;
    }

    public override void Release()
    {
        EndTurn();
        if (!_arrived.IsEmpty)
        {
            Announce();
        }
    }

    public override void Stop()
    {
        _stopped = true;
        _arrived.Clear();
        if (_partner is { _stopped: false })
        {
            _partner.Stop();
        }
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

    /// <summary>Stops the scheduler and its partner. Completes when the work that is running has ended.</summary>
    public Task HaltAsync()
    {
        Stop();
        Wake();
        _partner?.Wake();
        return Task.WhenAll(_halted.Task, _partner?._halted.Task ?? Task.CompletedTask);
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

        // A drain or a hold checks the queue again before it ends.
        if (!IsCurrent)
        {
            Announce();
        }
    }

    protected override void Drain()
    {
        var began = TimeProvider.System.GetTimestamp();
        var (shortUntil, until) = (began + (ShortDrainMicros * s_ticksPerMicro), began + (DrainMicrosMax * s_ticksPerMicro));
        for (var i = 0; i < DrainMax && began < (_isHoldWanted ? shortUntil : until) && MayContinue() && HasWork(); i++)
        {
            if (TakePartnerWithWork() is { } partner)
            {
                partner.Wake();
            }

            if (began > shortUntil)
            {
                _busy.MeasureRest();
            }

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
        var (answer, running) = (_answer, this);
        for (var handovers = 0; ; handovers++)
        {
            var partner = running.DrainOnce();
            var keepsThread = running.Rest() && handovers < HandoversMax && answer is not { IsCompleted: true };
            if (partner is null || !partner.TryActivate())
            {
                return;
            }

            if (!keepsThread)
            {
                partner.Queue();
                return;
            }

            (running, partner._answer) = (partner, answer);
        }
    }

    // Returns the partner if it must be woken.
    private SerialTaskScheduler? DrainOnce()
    {
        TakeTurn();
        try
        {
            Enter();
            _answer = null;
            return TakePartnerWithWork();
        }
        finally
        {
            EndTurn();
        }
    }

    // Returns false if the scheduler has more work, for which it has queued another drain.
    private bool Rest()
    {
        if (_stopped)
        {
            _halted.TrySetResult();
            return true;
        }

        if (!IsIdle)
        {
            Queue();
            return false;
        }

        // The exchange is a full fence. If other work is enqueued now, either this thread sees it, or the other thread sees 0 and queues a
        // drain.
        Interlocked.Exchange(ref _active, 0);
        if (!_arrived.IsEmpty || _stopped)
        {
            Wake();
        }

        return true;
    }

    private bool MayContinue() => !_stopped && _answer is not { IsCompleted: true };

    private void TakeTurn()
    {
        lock (_entrance)
        {
            _turn.Enter();
        }

        _busy.Begin();
    }

    private void EndTurn()
    {
        _busy.End();
        _turn.Exit();
    }

    private SerialTaskScheduler? TakePartnerWithWork()
    {
        var partner = _partnerHasWork && !_partner!._arrived.IsEmpty ? _partner : null;
        _partnerHasWork = false;
        return partner;
    }

    private bool HasWork()
    {
        while (_arrived.TryDequeue(out var work))
        {
            _queues.Add(work);
        }

        return _queues.Count > 0;
    }

    // The partner decides after its piece whether the work needs another thread.
    private void Announce()
    {
        if (_partner is { IsCurrent: true } partner)
        {
            partner._partnerHasWork = true;
        }
        else
        {
            Wake();
        }
    }

    private void Wake()
    {
        if (TryActivate())
        {
            Queue();
        }
    }

    private bool TryActivate() => Interlocked.Exchange(ref _active, 1) == 0;

    private void Queue() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
}
