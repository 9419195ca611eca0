namespace OrleansGeo.BackupLocations;

/// <summary>How long a call may show no progress.</summary>
/// <param name="Time">The limit.</param>
/// <param name="Factor">The factor by which it was raised; null for a limit that is never raised.</param>
internal readonly record struct SilenceLimit(TimeSpan Time, int? Factor = null);

/// <summary>
/// Chooses how long the calls of one location may show no progress. Sockets and proxies buffer megabytes, so a slow transfer can look like
/// a dead connection. The limit for files therefore doubles when a transfer has exceeded it. Thread-safe.
/// </summary>
internal sealed class SilenceLimits(TimeProvider time)
{
    private const int FactorMax = 16;

    // The first limit lets buffers deliver a whole file at this speed.
    private const double BytesPerSecond = 128 << 10;
    private static readonly TimeSpan s_raisedTime = TimeSpan.FromHours(1);
    private readonly Lock _lock = new();
    private (int Factor, long At) _raised = (1, 0);

    /// <summary>The limit of a call that transfers no file.</summary>
    public static SilenceLimit Fixed { get; } = new(TimeSpan.FromSeconds(15));

    /// <summary>Returns the limit for reading or writing a file.</summary>
    public SilenceLimit OfFile(int sentBytes)
    {
        lock (_lock)
        {
            var factor = time.GetElapsedTime(_raised.At) < s_raisedTime ? _raised.Factor : 1;
            return new((Fixed.Time + TimeSpan.FromSeconds(sentBytes / BytesPerSecond)) * factor, factor);
        }
    }

    /// <summary>Records that a call has exceeded its limit.</summary>
    public void Exceeded(SilenceLimit limit)
    {
        lock (_lock)
        {
            _raised = limit.Factor is { } factor ? (Math.Min(2 * factor, FactorMax), time.GetTimestamp()) : _raised;
        }
    }
}
