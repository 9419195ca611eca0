namespace OrleansGeo.Hosting;

/// <summary>The largest value of the current period and the one before it. One thread at a time adds values; any thread may read.</summary>
/// <param name="period">The length of a period, in the unit of the times.</param>
internal sealed class RecentMaximum(long period)
{
    private long _periodEnd = long.MinValue;
    private long _current;
    private long _both;

    public long Value => Volatile.Read(ref _both);

    public void Add(long value, long now)
    {
        if (now >= _periodEnd)
        {
            Volatile.Write(ref _both, _current);
            (_current, _periodEnd) = (0, now + period);
        }

        if (value > _current)
        {
            _current = value;
            Volatile.Write(ref _both, Math.Max(_both, value));
        }
    }
}
