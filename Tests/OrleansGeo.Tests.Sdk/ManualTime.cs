namespace OrleansGeo.Tests.Sdk;

/// <summary>A clock that only the test moves. Timers fire while it moves past them.</summary>
internal sealed class ManualTime(DateTimeOffset start = default) : TimeProvider
{
    private readonly List<ManualTimer> _timers = [];
    private long _ticks;

    public TimeSpan Now => TimeSpan.FromTicks(GetTimestamp());

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Interlocked.Read(ref _ticks);

    public override DateTimeOffset GetUtcNow() => start.AddTicks(GetTimestamp());

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        lock (_timers)
        {
            _timers.Add(new(this, dueTime, GetTimestamp() + dueTime.Ticks, () => callback(state)));
            return _timers[^1];
        }
    }

    /// <summary>Waits until some code waits for this long.</summary>
    public Task UntilDelayAsync(TimeSpan delay) => Eventually.HoldsAsync($"a delay of {delay} begins", () => HasDelay(delay));

    public bool HasDelay(TimeSpan delay)
    {
        lock (_timers)
        {
            return _timers.Exists(timer => timer.Delay == delay);
        }
    }

    public void Advance(TimeSpan time)
    {
        List<ManualTimer> due;
        lock (_timers)
        {
            var now = Interlocked.Add(ref _ticks, time.Ticks);
            due = _timers.FindAll(timer => timer.DueAt <= now);
            _timers.RemoveAll(due.Contains);
        }

        due.ForEach(static timer => timer.Fire());
    }

    /// <summary>
    /// Moves the clock from timer to timer until the work has ended. Continuations of a timer run before the next step, so the order is
    /// deterministic. This requires a thread without a synchronization context. Only cancelled operations end on another thread, and the
    /// clock waits for them.
    /// </summary>
    public T Run<T>(Func<Task<T>> work)
    {
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            var running = work();
            while (!running.IsCompleted)
            {
                if (!Step() && !((IAsyncResult)running).AsyncWaitHandle.WaitOne(TimeSpan.FromMinutes(1)))
                {
                    throw new InvalidOperationException("the work waits, but not for a timer");
                }
            }

            return running.GetAwaiter().GetResult();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    private bool Step()
    {
        ManualTimer? next;
        lock (_timers)
        {
            next = _timers.MinBy(static timer => timer.DueAt);
            if (next is null)
            {
                return false;
            }

            Interlocked.Exchange(ref _ticks, Math.Max(_ticks, next.DueAt));
            _timers.Remove(next);
        }

        next.Fire();
        return true;
    }

    private sealed class ManualTimer(ManualTime owner, TimeSpan delay, long dueAt, Action fire) : ITimer
    {
        public TimeSpan Delay => delay;

        public long DueAt => dueAt;

        public void Fire() => fire();

        public bool Change(TimeSpan dueTime, TimeSpan period) => throw new NotSupportedException();

        public void Dispose()
        {
            lock (owner._timers)
            {
                owner._timers.Remove(this);
            }
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
