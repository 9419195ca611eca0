using System.Collections.Concurrent;

namespace OrleansGeo.Testing;

/// <summary>A clock whose timers fire when the test says so. Only they move its timestamps.</summary>
public sealed class HandTime : TimeProvider
{
    private readonly ConcurrentQueue<HandTimer> _timers = [];
    private TimeSpan _now;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => _now.Ticks;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new HandTimer(() => callback(state), period);
        _timers.Enqueue(timer);
        return timer;
    }

    public void Advance(TimeSpan time) => _now += time;

    public void FireAll(TimeSpan period)
    {
        _now += period;
        foreach (var timer in _timers.Where(timer => timer.Period == period))
        {
            timer.Fire();
        }
    }

    private sealed class HandTimer(Action fire, TimeSpan period) : ITimer
    {
        public TimeSpan Period { get; } = period;

        public void Fire() => fire();

        public bool Change(TimeSpan dueTime, TimeSpan period) => true;

        public void Dispose()
        {
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
