namespace OrleansGeo.Ranges;

/// <summary>
/// Gives the writes of an oversized range their turns. At the limit, the range accepts a sixteenth of it in a second, and half as much for
/// each further multiple of the limit. So its size grows only with the logarithm of time, and no writer is refused permanently.
/// </summary>
internal sealed class WriteThrottle(long limitBytes)
{
    private const int SecondsForLimit = 16;
    private const double BytesPerSecondMin = 4_096;

    private MonoTime _next = MonoTime.Never;
    private long _writtenBefore = long.MaxValue;
    private long _reserved;
    private long _sizeBefore;

    /// <summary>Returns how many bytes a range of a size accepts in a second.</summary>
    public double BytesPerSecond(long sizeBytes) =>
        Math.Max(BytesPerSecondMin, limitBytes / SecondsForLimit / Math.Pow(2, ((double)sizeBytes / limitBytes) - 1));

    /// <summary>Reserves the next turn for a write, and returns its time; null if that would be after <paramref name="latest"/>.</summary>
    /// <param name="bytes">The size of the write.</param>
    /// <param name="range">The size of the range, and a count of the bytes applied to it, which may begin again at zero.</param>
    /// <param name="now">The current time.</param>
    /// <param name="latest">The latest time for which the write may wait.</param>
    public MonoTime? Reserve(long bytes, (long Size, long Written) range, MonoTime now, MonoTime latest)
    {
        // The bytes that wait are paid at the rate of today, so garbage collection ends a long wait.
        if (_next != MonoTime.Never && _next > now && range.Size < _sizeBefore)
        {
            _next = now.AddMicros((long)(_next.MicrosSince(now) * BytesPerSecond(_sizeBefore) / BytesPerSecond(range.Size)));
        }

        _sizeBefore = range.Size;

        // A small patch writes a whole row. What was applied beyond the reserved bytes delays the next writes.
        var applied = _writtenBefore == long.MaxValue ? 0 : range.Written - (range.Written >= _writtenBefore ? _writtenBefore : 0);
        var extra = Math.Max(0, applied - _reserved);
        (_writtenBefore, _reserved) = (range.Written, Math.Clamp(_reserved - applied, 0, limitBytes / SecondsForLimit));
        _next = _next == MonoTime.Never ? now : _next.AddMicros(MicrosFor(extra, range.Size));
        var turn = _next > now ? _next : now;
        if (turn > latest)
        {
            return null;
        }

        _next = turn.AddMicros(MicrosFor(bytes, range.Size));
        _reserved += bytes;
        return turn;
    }

    private long MicrosFor(long bytes, long sizeBytes) => (long)(bytes * 1e6 / BytesPerSecond(sizeBytes));
}
