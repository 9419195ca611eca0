using OrleansGeo.Ranges;
using OrleansGeo.Storage.Memory;

namespace OrleansGeo.Simulation;

/// <summary>
/// The scheduler of one process of a node in virtual time. Each work item is an event and takes a few microseconds of a virtual core, so
/// that nodes interleave differently with every seed. A paused scheduler keeps its work. A stopped one drops it.
/// Work that reads much takes longer: a microsecond for each move of a cursor, during which the node does nothing else. A world
/// with <see cref="WorkCosts"/> gives all work a duration, so that nodes have a limited throughput.
/// A node whose gateway has a scheduler of its own is sometimes busy for it, and sometimes continues in the middle of the gateway's piece.
/// </summary>
internal sealed class SimNodeScheduler : NodeScheduler
{
    // Less reading is part of the random duration of all work.
    private const long NotableMoves = 1_000;

    private const double BusyChance = 0.25;
    private const double ContinuesChance = 0.3;

    private static readonly Action<object?> s_step = static state => ((SimNodeScheduler)state!).Step();

    private readonly WorkQueues _queue = new();
    private readonly SimWorld _world;
    private readonly Prng _prng;
    private readonly string _label;
    private readonly long _costMicrosMax;
    private NodeWork _current;
    private bool _isArmed;
    private bool _isHeld;
    private long _workEndsAtMicros;
    private long _costMicros;
    private long _movesBeside;
    private long _longestMicros;
    private long _besideFreeAtMicros;
    private long _spentMicros;
    private long _busyMicros;

    /// <summary>Creates a scheduler. Exceptions of work items go to the callback. Without a callback they fail the run.</summary>
    public SimNodeScheduler(SimWorld world, string name, Action<Exception>? unhandled = null, long costMicrosMax = 50)
        : base(unhandled ?? (e => world.Fail($"{name} threw {e.GetType().Name}: {e.Message}", e)))
    {
        _world = world;
        _label = name + "'s work";
        _costMicrosMax = costMicrosMax;
        _prng = world.Prng.Fork(1);
        Name = name;
    }

    /// <summary>The scheduler of this node's gateway, if it has one of its own.</summary>
    public SimNodeScheduler? Gateway { get; private set; }

    /// <summary>The name in traces.</summary>
    public string Name { get; }

    /// <summary>True after <see cref="Stop"/>.</summary>
    public bool IsStopped { get; private set; }

    /// <summary>The end of the current pause.</summary>
    public long PausedUntilMicros { get; private set; }

    /// <summary>The number of waiting work items.</summary>
    public int Waiting => _queue.Count;

    /// <summary>The number of calls of <see cref="RunBesideAsync"/> and <see cref="RunOnOwnThreadAsync"/>.</summary>
    public int RunsBeside { get; private set; }

    /// <summary>The time that work on a thread of its own takes. It delays no other work.</summary>
    public long OwnThreadMicros { get; set; }

    /// <summary>True during work that a real node does on another thread.</summary>
    public bool IsBeside { get; private set; }

    /// <summary>Pauses the process, like SIGSTOP. New work waits until the end of the pause.</summary>
    public void Pause(long micros)
    {
        PausedUntilMicros = Math.Max(PausedUntilMicros, _world.NowMicros + micros);
        Gateway?.Pause(micros);
    }

    /// <summary>Creates <see cref="Gateway"/>.</summary>
    public SimNodeScheduler CreateGateway() => Gateway = new(_world, $"{Name}'s gateway", Unhandled, _costMicrosMax);

    /// <inheritdoc />
    public override bool TryHold()
    {
        MayContinue();
        return _isHeld = !IsStopped && IsIdle && _world.NowMicros >= ReadyAtMicros && !_prng.Chance(BusyChance);
    }

    /// <inheritdoc />
    public override void Hold()
    {
        MayContinue();
        _isHeld = true;
    }

    /// <inheritdoc />
    public override void Release()
    {
        Invariant.Holds(_isHeld);
        _isHeld = false;
    }

    /// <summary>Makes the running piece of work longer.</summary>
    public void Spend(long micros) => _spentMicros += micros;

    /// <summary>The time that work has taken by its <see cref="WorkCosts"/>.</summary>
    public override TimeSpan BusyTime => TimeSpan.FromMicroseconds(_busyMicros);

    /// <summary>The longest piece of work since the process started.</summary>
    public override TimeSpan LongestTurn => TimeSpan.FromMicroseconds(_longestMicros);

    /// <inheritdoc />
    public override TimeSpan Now => TimeSpan.FromMicroseconds(_world.NowMicros);

    /// <summary>The same on every machine, so that a seed has one history.</summary>
    public override int ScanThreads => 3;

    /// <summary>Runs the work after all that is queued now. Its duration delays only its result, and other work of this kind.</summary>
    public override Task<T> RunBesideAsync<T>(Func<T> work)
    {
        var done = new TaskCompletionSource<T>();
        RunsBeside++;
        Post(_ => RunBeside(work, done), null);
        return done.Task;
    }

    /// <summary>Runs the work after <see cref="OwnThreadMicros"/>.</summary>
    public override Task<T> RunOnOwnThreadAsync<T>(Func<T> work)
    {
        var done = new TaskCompletionSource<T>();
        RunsBeside++;
        _world.At(_world.NowMicros + OwnThreadMicros, _label, _ => Post(_ => RunBeside(work, done), null), null);
        return done.Task;
    }

    /// <inheritdoc />
    public override void Stop()
    {
        _world.AssertInside(_label);
        IsStopped = true;
        _queue.Clear();
        Gateway?.Stop();
    }

    /// <inheritdoc />
    protected override void Enqueue(NodeWork work)
    {
        // The runtime calls this from a pool thread if a continuation has left the scheduler. An exception there would end the process.
        if (!_world.CheckInside(_label) || IsStopped)
        {
            return;
        }

        _queue.Add(work);
        Arm();
    }

    /// <inheritdoc />
    protected override void Drain()
    {
        var work = _current;
        _current = default;
        Execute(work);
    }

    private bool IsIdle => _queue.Count == 0;

    private long ReadyAtMicros => Math.Max(PausedUntilMicros, _workEndsAtMicros);

    private void MayContinue()
    {
        Invariant.Holds(!_isHeld);
        while (_prng.Chance(ContinuesChance) && TryRunNext())
        {
        }
    }

    private long MicrosOf(long moves) => _world.Costs?.OfMoves(moves) ?? (moves < NotableMoves ? 0 : moves);

    private void RunBeside<T>(Func<T> work, TaskCompletionSource<T> done)
    {
        var before = MemoryCursor.MovesOfThread;
        T result;
        try
        {
            IsBeside = true;
            result = work();
            IsBeside = false;
        }
        catch (Exception failure)
        {
            IsBeside = false;
            done.SetException(failure);
            return;
        }

        var moves = MemoryCursor.MovesOfThread - before;
        _movesBeside += moves;
        var micros = MicrosOf(moves) + (_world.BesideMicrosMax > 0 ? _prng.Between(1, _world.BesideMicrosMax) : 0);
        if (micros == 0)
        {
            done.SetResult(result);
            return;
        }

        _besideFreeAtMicros = Math.Max(_besideFreeAtMicros, _world.NowMicros) + micros;
        _world.At(_besideFreeAtMicros, _label, _ => Post(_ => done.SetResult(result), null), null);
    }

    private void Arm()
    {
        if (!_isArmed && _queue.Count > 0)
        {
            _isArmed = true;
            var start = Math.Max(_world.NowMicros, ReadyAtMicros);
            _costMicros = _prng.Between(1, _costMicrosMax);
            _world.At(start + _costMicros, _label, s_step, this);
        }
    }

    private void Step()
    {
        _isArmed = false;
        TryRunNext();
        Arm();
    }

    private bool TryRunNext()
    {
        if (IsStopped || IsIdle || _world.NowMicros < ReadyAtMicros)
        {
            return false;
        }

        _current = _queue.Take();
        var (before, cost) = (MemoryCursor.MovesOfThread - _movesBeside, _costMicros);
        _spentMicros = _current.Kind is WorkKind.Request or WorkKind.Bulk ? _world.Costs?.OfRequest ?? 0 : 0;
        Enter();
        var micros = _spentMicros + MicrosOf(MemoryCursor.MovesOfThread - _movesBeside - before);
        _busyMicros += _world.Costs is null ? 0 : micros;
        _queue.Charge(cost + micros);
        (_longestMicros, _workEndsAtMicros) = (Math.Max(_longestMicros, micros), _world.NowMicros + micros);
        return true;
    }
}
