namespace OrleansGeo.Hosting;

/// <summary>
/// Adds up the processor time of periods of work, which follow each other on any threads. To read that time takes over a microsecond, which
/// is a tenth of a get. So short periods are estimated from random ones. Long ones are too few for that, and are measured.
/// </summary>
internal sealed class ThreadTime
{
    private const int PeriodsPerSample = 32;

    private readonly Prng _sampling = new(1);
    private long _nanos;
    private long _began;

    // How often the time since the last reading counts.
    private int _weight;

    /// <summary>The sum so far. Any thread may read it.</summary>
    public TimeSpan Total => TimeSpan.FromTicks(Volatile.Read(ref _nanos) / TimeSpan.NanosecondsPerTick);

    public void Begin() => ChangeWeight(_sampling.Below(PeriodsPerSample) == 0 ? PeriodsPerSample : 0);

    /// <summary>Measures the rest of a period that has proved long.</summary>
    public void MeasureRest() => ChangeWeight(1);

    public void End() => ChangeWeight(0);

    private void ChangeWeight(int weight)
    {
        if (weight != _weight)
        {
            var now = BootTimeProvider.ThreadNanos();
            Volatile.Write(ref _nanos, _nanos + ((now - _began) * _weight));
            (_began, _weight) = (now, weight);
        }
    }
}
