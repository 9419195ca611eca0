namespace OrleansGeo.Ranges;

/// <summary>
/// All timers of a node, on one timer of its <see cref="TimeProvider"/>. Callbacks run on the node's scheduler and never early. They run in
/// the order of their due times; with the same due time, the one that was added first runs first.
/// </summary>
internal sealed class NodeTimers : IDisposable
{
    private readonly PriorityQueue<Action, (MonoTime Due, long Sequence)> _due = new();
    private readonly NodeClock _clock;
    private readonly Action<Exception> _failed;
    private readonly ITimer _timer;
    private MonoTime _armedFor = MonoTime.Forever;
    private long _sequence;
    private bool _disposed;

    public NodeTimers(NodeClock clock, NodeScheduler scheduler, Action<Exception> failed)
    {
        _clock = clock;
        _failed = failed;
        _timer = clock.Time.CreateTimer(
            _ => scheduler.PostUrgent(static self => ((NodeTimers)self!).Fire(), this), null,
            Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Runs a callback once, at or after the given time.</summary>
    public void At(MonoTime due, Action callback)
    {
        _due.Enqueue(callback, (due, _sequence++));
        Arm();
    }

    /// <summary>Runs a callback at intervals, until the node stops. The first interval begins at the given time.</summary>
    public void Every(MonoTime from, long micros, Action callback) => At(from.AddMicros(micros), () =>
    {
        Every(_clock.Mono(), micros, callback);
        callback();
    });

    public void Dispose()
    {
        _disposed = true;
        _due.Clear();
        _timer.Dispose();
    }

    private void Fire()
    {
        _armedFor = MonoTime.Forever;

        // Timers that a callback adds wait for the next firing. Otherwise a callback that asks to run at once, again and again, would block
        // the node.
        var last = _sequence;
        while (!_disposed && _due.TryPeek(out _, out var at) && at.Due <= _clock.Mono() && at.Sequence < last)
        {
            try
            {
                _due.Dequeue()();
            }
            catch (Exception failure)
            {
                _failed(failure);
            }
        }

        Arm();
    }

    private void Arm()
    {
        if (_disposed || !_due.TryPeek(out _, out var at) || at.Due >= _armedFor)
        {
            return;
        }

        _armedFor = at.Due;
        var micros = Math.Max(0, at.Due.MicrosSince(_clock.Mono()));

        // Timers of .NET count whole milliseconds. Round up, so that they do not fire early and have to be set again.
        _timer.Change(TimeSpan.FromMilliseconds((micros + 999) / 1000), Timeout.InfiniteTimeSpan);
    }
}
