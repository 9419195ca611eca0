namespace OrleansGeo.Ranges;

/// <summary>
/// Runs all work of one node, one piece at a time and in order: tasks, posted actions, and the continuations of both. While work runs, the
/// scheduler is <see cref="TaskScheduler.Current"/> and owns <see cref="SynchronizationContext.Current"/>. So every await continues on this
/// scheduler, whether a task or a posted action started the work.
/// </summary>
internal abstract class NodeScheduler : TaskScheduler
{
    private static readonly Action<object?> s_drain = static state => ((NodeScheduler)state!).Drain();

    [ThreadStatic]
    private static NodeScheduler? s_running;

    private readonly Action<Exception> _unhandled;
    private readonly Context _context;

    /// <summary>
    /// Creates a scheduler. The callback receives exceptions of posted actions and <c>async void</c> methods, on the scheduler itself.
    /// </summary>
    protected NodeScheduler(Action<Exception> unhandled)
    {
        ArgumentNullException.ThrowIfNull(unhandled);
        _unhandled = unhandled;
        _context = new(this);
    }

    /// <summary>The scheduler whose work the calling thread runs now, or null.</summary>
    public static NodeScheduler? Running => s_running;

    /// <summary>True while the calling thread runs this scheduler's work.</summary>
    public bool IsCurrent => ReferenceEquals(s_running, this);

    /// <summary>The longest time for which one piece of work has recently kept all others waiting. Any thread may read it.</summary>
    public abstract TimeSpan LongestTurn { get; }

    public sealed override int MaximumConcurrencyLevel => 1;

    /// <summary>
    /// Queues an action behind all earlier work, without creating a task. Never runs it at once. Can be called from any thread.
    /// </summary>
    public void Post(Action<object?> action, object? state) => Enqueue(new(action, state));

    /// <summary>
    /// Runs work that needs no state of the node beside the scheduler, so that requests do not wait for it. Several pieces may run at
    /// once, but they leave a core to the node. A piece should take a few milliseconds at most.
    /// </summary>
    public abstract Task<T> RunBesideAsync<T>(Func<T> work);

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
            _unhandled(e);
        }
    }

    protected sealed override void QueueTask(Task task) => Enqueue(new(task, null));

    protected sealed override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => IsCurrent && TryExecuteTask(task);

    protected sealed override IEnumerable<Task> GetScheduledTasks() => [];

    private sealed class Context(NodeScheduler scheduler) : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state) => scheduler.Enqueue(new(d, state));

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

/// <summary>One piece of a node's work: a task, or a delegate with its state.</summary>
/// <param name="Body">A <see cref="Task"/>, an <see cref="Action{T}"/> of object, or a <see cref="SendOrPostCallback"/>.</param>
/// <param name="State">The argument of a delegate.</param>
internal readonly record struct NodeWork(object Body, object? State);
