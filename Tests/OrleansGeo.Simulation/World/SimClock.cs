namespace OrleansGeo.Simulation;

/// <summary>
/// The clocks of one machine, which continue when its process restarts: a monotonic clock with its own rate, and a wall clock that follows
/// it and can be set.
/// </summary>
internal sealed class SimClock
{
    /// <summary>
    /// The time at which the world begins: 2026-01-01T00:00:00Z. The clocks of all machines are correct until a fault changes them.
    /// </summary>
    public static DateTimeOffset Epoch { get; } = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly SimWorld _world;
    private readonly Dictionary<long, SimTimer> _armed = [];
    private long _sinceMicros;
    private long _monoNanosThen;
    private TimeSpan _wallOffset;
    private long _timersMade;

    /// <summary>
    /// Creates the clocks of a machine. The monotonic clocks of machines begin at different values, as on machines that were started at
    /// different times.
    /// </summary>
    public SimClock(SimWorld world, long monoStartNanos)
    {
        _world = world;
        _sinceMicros = world.NowMicros;
        _wallOffset = TimeSpan.FromMicroseconds(world.NowMicros);
        _monoNanosThen = monoStartNanos;
        MonoStartNanos = monoStartNanos;
    }

    /// <summary>The value of the monotonic clock when the world began.</summary>
    public long MonoStartNanos { get; }

    /// <summary>How much the clocks of this machine are fast, in parts per million.</summary>
    public int DriftPpm { get; private set; }

    /// <summary>The monotonic clock, in nanoseconds.</summary>
    public long MonoNanos => _monoNanosThen + NanosIn(_world.NowMicros - _sinceMicros);

    /// <summary>The wall clock.</summary>
    public DateTimeOffset UtcNow => Epoch + TimeSpan.FromTicks((MonoNanos - MonoStartNanos) / 100) + _wallOffset;

    /// <summary>Sets the wall clock forward or back. This does not change the monotonic clock.</summary>
    public void JumpWall(TimeSpan by) => _wallOffset += by;

    /// <summary>Changes the rate of the clocks. Timers still fire at their time on this clock.</summary>
    public void SetDrift(int ppm)
    {
        _monoNanosThen = MonoNanos;
        _sinceMicros = _world.NowMicros;
        DriftPpm = ppm;

        // Use the order of creation, because the order in a dictionary is not deterministic.
        foreach (var timer in _armed.Values.OrderBy(timer => timer.Order).ToArray())
        {
            timer.Rearm();
        }
    }

    /// <summary>The first world time at which the monotonic clock has reached a value.</summary>
    internal long WorldMicrosAt(long monoNanos)
    {
        var left = monoNanos - _monoNanosThen;
        if (left <= 0)
        {
            return _sinceMicros;
        }

        var micros = left / 1000 * 1_000_000 / (1_000_000 + DriftPpm);
        while (NanosIn(micros) < left)
        {
            micros++;
        }

        return _sinceMicros + micros;
    }

    internal long NextTimerOrder() => _timersMade++;

    internal void Track(SimTimer timer, bool armed)
    {
        if (armed)
        {
            _armed[timer.Order] = timer;
        }
        else
        {
            _armed.Remove(timer.Order);
        }
    }

    private long NanosIn(long micros) => (micros * 1000) + (micros * DriftPpm / 1000);
}
