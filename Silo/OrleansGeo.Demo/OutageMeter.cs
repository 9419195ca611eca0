using System.Diagnostics;

namespace OrleansGeo.Demo;

/// <summary>
/// Measures an outage: the longest time without an acknowledgement, counted from the last one before the fault. A gap that has not ended
/// counts too. All times come from one clock, and may be reported by several threads in any order.
/// </summary>
public sealed class OutageMeter
{
    private static readonly long s_began = Stopwatch.GetTimestamp();

    private readonly Lock _lock = new();
    private TimeSpan? _last;
    private TimeSpan? _watchedFrom;
    private TimeSpan _longest;

    /// <summary>The current time of a clock that all scripts share.</summary>
    public static TimeSpan Now => Stopwatch.GetElapsedTime(s_began);

    /// <summary>True once a request was acknowledged.</summary>
    public bool HasAcknowledged => HasAcknowledgedSince(TimeSpan.MinValue);

    /// <summary>Records an acknowledgement.</summary>
    public void Acknowledged(TimeSpan now)
    {
        lock (_lock)
        {
            _longest = Max(_longest, Open(now));
            _last = _last is { } last ? Max(last, now) : now;
        }
    }

    /// <summary>Starts measuring the longest gap. A gap that is open now counts from its start.</summary>
    public void Watch(TimeSpan now)
    {
        lock (_lock)
        {
            _watchedFrom = now;
            _longest = TimeSpan.Zero;
        }
    }

    /// <summary>Returns the longest gap since <see cref="Watch"/>, and whether it is still open.</summary>
    public (TimeSpan Longest, bool IsOpen) Read(TimeSpan now)
    {
        lock (_lock)
        {
            var open = Open(now);
            return open > _longest ? (open, true) : (_longest, false);
        }
    }

    /// <summary>Returns whether a request was acknowledged after a time.</summary>
    public bool HasAcknowledgedSince(TimeSpan moment)
    {
        lock (_lock)
        {
            return _last > moment;
        }
    }

    private TimeSpan Open(TimeSpan now) => now - (_last ?? _watchedFrom ?? now);

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;
}
