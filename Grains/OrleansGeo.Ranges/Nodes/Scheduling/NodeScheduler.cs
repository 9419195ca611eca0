namespace OrleansGeo.Ranges;

/// <summary>
/// Runs all work of a node or of its gateway, one piece at a time: tasks, posted actions, and the continuations of both. While work runs,
/// the scheduler is <see cref="TaskScheduler.Current"/> and owns <see cref="SynchronizationContext.Current"/>. So every await continues on
/// this scheduler, and as bulk work if it began as that. <see cref="WorkQueues"/> chooses the order.
/// </summary>
internal abstract class NodeScheduler : TaskScheduler
{
    private static readonly Action<object?> s_drain = static state => ((NodeScheduler)state!).Drain();

    [ThreadStatic]
    private static NodeScheduler? s_running;

    private readonly Context _context;
    private readonly Context _urgent;
    private readonly Context _background;
    private Action? _atEndOfPiece;

    // The piece of another scheduler that has made the last visit; 0 if own work has run since.
    private long _visitorPiece;

    /// <summary>
    /// Creates a scheduler. The callback receives exceptions of posted actions and <c>async void</c> methods, on the scheduler itself.
    /// </summary>
    protected NodeScheduler(Action<Exception> unhandled)
    {
        ArgumentNullException.ThrowIfNull(unhandled);
        Unhandled = unhandled;
        _context = new(this, WorkKind.Own);
        _urgent = new(this, WorkKind.Urgent);
        _background = new(this, WorkKind.BulkStep, this);
    }

    /// <summary>The scheduler whose work the calling thread runs now, or null.</summary>
    public static NodeScheduler? Running => s_running;

    /// <summary>True while the calling thread runs this scheduler's work.</summary>
    public bool IsCurrent => ReferenceEquals(s_running, this);

    /// <summary>The longest time for which one piece of work has recently kept all others waiting. Any thread may read it.</summary>
    public abstract TimeSpan LongestTurn { get; }

    /// <summary>The time since some fixed moment, to measure how long work was queued. Any thread may read it.</summary>
    public abstract TimeSpan Now { get; }

    /// <summary>The processor time of all work so far, without that beside the scheduler. Any thread may read it.</summary>
    public virtual TimeSpan BusyTime => TimeSpan.Zero;

    /// <summary>The number of the piece of work that is running.</summary>
    public long Piece { get; private set; }

    /// <summary>The caller of that piece, if it is bulk work; else null.</summary>
    public object? BulkCaller { get; private set; }

    /// <summary>The number of pieces of <see cref="ScanBesideAsync"/> that can run at once.</summary>
    public virtual int ScanThreads => 1;

    public sealed override int MaximumConcurrencyLevel => 1;

    protected Action<Exception> Unhandled { get; }

    /// <summary>
    /// Queues an action behind the node's own work, without creating a task. Never runs it at once. Can be called from any thread.
    /// </summary>
    public void Post(Action<object?> action, object? state) => Enqueue(new(action, state));

    /// <summary>Like <see cref="Post"/>, ahead of all work that is not urgent.</summary>
    public void PostUrgent(Action<object?> action, object? state) => Enqueue(new(action, state, WorkKind.Urgent));

    /// <summary>Like <see cref="Post"/>, for the arrival of an envelope.</summary>
    public void PostEnvelope(Lane lane, Action<object?> action, object? state) =>
        Enqueue(new(action, state, lane == Lane.Liveness ? WorkKind.Urgent : WorkKind.Own));

    /// <summary>Like <see cref="Post"/>, as one piece of a caller's bulk work. What it awaits continues as the node's own work.</summary>
    public void PostBulkStep(object caller, Action<object?> action, object? state) =>
        Enqueue(new(action, state, WorkKind.BulkStep, caller));

    /// <summary>Queues an action for the running piece of another scheduler: as a bulk step, if that piece is bulk work.</summary>
    public void PostFor(NodeScheduler sender, Action<object?> action, object? state) =>
        Enqueue(new(action, state, sender.BulkCaller is null ? WorkKind.Own : WorkKind.BulkStep, sender.BulkCaller));

    /// <summary>Like <see cref="Post"/>, for the beginning of a request.</summary>
    /// <param name="caller">Equal for all requests of one caller.</param>
    /// <param name="isBulk">The request may read or write many rows.</param>
    /// <param name="action">Begins the request.</param>
    /// <param name="state">Its argument.</param>
    public void PostRequest(object caller, bool isBulk, Action<object?> action, object? state) => Enqueue(isBulk
        ? new(action, state, WorkKind.Bulk, caller, new Context(this, WorkKind.BulkStep, caller))
        : new(action, state, WorkKind.Request, caller));

    /// <summary>
    /// Like <see cref="PostRequest"/> for a small request. If the node is idle, the calling thread may do its work, until the task is
    /// complete or the node is idle again. So the caller must hold no lock.
    /// </summary>
    public virtual void RunRequest(object caller, Action<object?> action, object? state, Task answer) =>
        PostRequest(caller, isBulk: false, action, state);

    /// <summary>Until the result is disposed, awaits continue as urgent work. Later awaits of those continuations do not.</summary>
    public WorkScope EnterUrgent() => new(_urgent);

    /// <summary>Until the result is disposed, awaits continue as bulk work of the node itself.</summary>
    public WorkScope EnterBackground() => new(_background);

    /// <summary>Until the result is disposed, awaits continue as the node's own work. Use it for work that others may wait for.</summary>
    public WorkScope EnterOwn() => new(_context);

    /// <summary>
    /// Runs work that needs no state of the node beside the scheduler, so that requests do not wait for it. Several pieces may run at
    /// once, but they leave a core to the node. A piece should take a few milliseconds at most.
    /// </summary>
    public abstract Task<T> RunBesideAsync<T>(Func<T> work);

    /// <summary>The same for one of many pieces of a scan. These may use all cores. Other work waits for one such piece at most.</summary>
    public virtual Task<T> ScanBesideAsync<T>(Func<T> work) => RunBesideAsync(work);

    /// <summary>The same for a piece of a long read of the storage. If all cores are busy, other work runs first.</summary>
    public virtual Task<T> ScanWithLowPriorityAsync<T>(Func<T> work) => ScanBesideAsync(work);

    /// <inheritdoc cref="IGatewayHost.RunOnOwnThreadAsync"/>
    public abstract Task<T> RunOnOwnThreadAsync<T>(Func<T> work);

    /// <summary>
    /// Gives the state of an idle scheduler to the running piece of another, until <see cref="Release"/>. No work runs meanwhile. Returns
    /// false if the scheduler has work, or has stopped.
    /// </summary>
    public abstract bool TryHold();

    /// <summary>Does the same for a scheduler that may have work. Blocks until it has ended its next few pieces.</summary>
    public abstract void Hold();

    /// <summary>Ends a hold, in the piece that began it.</summary>
    public abstract void Release();

    /// <summary>
    /// During a hold: until the result is disposed, the calling code is this scheduler's own work. The visits of one piece count as one
    /// piece here, with its <see cref="BulkCaller"/>. Only <see cref="TaskScheduler.Current"/> stays that of the visitor.
    /// </summary>
    public VisitScope BeginVisit()
    {
        var visitor = s_running!;
        (Piece, _visitorPiece, BulkCaller) = (_visitorPiece == visitor.Piece ? Piece : Piece + 1, visitor.Piece, visitor.BulkCaller);
        return new(this);
    }

    /// <summary>Runs an action at the end of the running piece. A piece has at most one; it replaces an earlier one.</summary>
    public void AtEndOfPiece(Action action) => _atEndOfPiece = action;

    /// <summary>
    /// Drops all queued and later work. Work that is running ends normally. Dropped tasks never complete. Can be called from any thread.
    /// </summary>
    public abstract void Stop();

    /// <summary>Queues work. Drops it after the scheduler has stopped.</summary>
    protected abstract void Enqueue(NodeWork work);

    /// <summary>Runs queued work through <see cref="Execute"/>. Called by <see cref="Enter"/> on the thread that entered.</summary>
    protected abstract void Drain();

    /// <summary>
    /// Runs queued work on the calling thread. The work runs inside a task of this scheduler, because only a running task sets
    /// <see cref="TaskScheduler.Current"/>, which ContinueWith and StartNew use by default.
    /// </summary>
    protected void Enter()
    {
        var outerRunning = s_running;
        var outerContext = SynchronizationContext.Current;
        s_running = this;
        SynchronizationContext.SetSynchronizationContext(_context);
        try
        {
            var drain = new Task(s_drain, this, TaskCreationOptions.DenyChildAttach);
            drain.RunSynchronously(this);
            drain.GetAwaiter().GetResult();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(outerContext);
            s_running = outerRunning;
        }
    }

    /// <summary>Runs one piece of work.</summary>
    protected void Execute(NodeWork work)
    {
        using var scope = new WorkScope(work.Context ?? _context);
        (Piece, _visitorPiece, BulkCaller) = (Piece + 1, 0, work.Kind >= WorkKind.Bulk ? work.Caller : null);
        try
        {
            switch (work.Body)
            {
                case Action<object?> action:
                    action(work.State);
                    break;
                case SendOrPostCallback callback:
                    callback(work.State);
                    break;
                case Task task:
                    TryExecuteTask(task);
                    break;
            }
        }
        catch (Exception e)
        {
            Unhandled(e);
        }
        finally
        {
            if (_atEndOfPiece is { } action)
            {
                _atEndOfPiece = null;
                action();
            }
        }
    }

    protected sealed override void QueueTask(Task task) => Enqueue(new(task, null));

    protected sealed override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => IsCurrent && TryExecuteTask(task);

    protected sealed override IEnumerable<Task> GetScheduledTasks() => [];

    /// <summary>Sets the context of the awaits that follow, and restores the previous one at its end.</summary>
    internal readonly ref struct WorkScope
    {
        private readonly SynchronizationContext? _outer = SynchronizationContext.Current;

        public WorkScope(SynchronizationContext context) => SynchronizationContext.SetSynchronizationContext(context);

        public void Dispose() => SynchronizationContext.SetSynchronizationContext(_outer);
    }

    /// <summary>Makes a scheduler the running one, and restores the previous one at its end.</summary>
    internal readonly ref struct VisitScope
    {
        private readonly NodeScheduler? _visitor = s_running;
        private readonly WorkScope _context;

        public VisitScope(NodeScheduler visited)
        {
            _context = visited.EnterOwn();
            s_running = visited;
        }

        public void Dispose()
        {
            s_running = _visitor;
            _context.Dispose();
        }
    }

    private sealed class Context(NodeScheduler scheduler, WorkKind kind, object? caller = null) : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state) =>
            scheduler.Enqueue(new(d, state, kind, caller, kind == WorkKind.BulkStep ? this : null));

        public override void Send(SendOrPostCallback d, object? state)
        {
            if (!scheduler.IsCurrent)
            {
                throw new NotSupportedException("a blocking Send to the scheduler of a node is not supported; use Post");
            }

            d(state);
        }

        public override SynchronizationContext CreateCopy() => this;
    }
}
