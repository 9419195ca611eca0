using OrleansGeo.Ranges;

namespace OrleansGeo.Tests.Unit.Ranges;

/// <summary>The rate of an oversized range, for one writer that sends a write whenever it may.</summary>
public sealed class WriteThrottleTests
{
    private const int RowBytes = 100_000;
    private static readonly long s_limit = new NodeOptions { Name = "n1", Region = "r", Zone = "a" }.OversizedBytes;

    [Fact]
    public void Six_thousand_large_writes_of_one_row_lose_only_seconds()
    {
        Assert.InRange(Write(RowBytes, static (bytes, _) => bytes >= 6_000L * RowBytes).Seconds, 1, 3);
    }

    [Theory]
    [InlineData(RowBytes)]
    [InlineData(10)]
    public void A_row_that_is_written_for_25_hours_stays_below_seven_gibibytes(int requestBytes)
    {
        var (bytes, _) = Write(requestBytes, static (_, seconds) => seconds >= 25 * 3_600);
        Assert.InRange(bytes, 5L << 30, 7L << 30);
    }

    [Fact]
    public void A_refused_write_does_not_delay_later_ones()
    {
        var (throttle, now) = (new WriteThrottle(s_limit), new MonoTime(1));
        Assert.Equal(now, throttle.Reserve(s_limit / 16, (s_limit, 0), now, now));
        Assert.Null(throttle.Reserve(RowBytes, (s_limit, 0), now, now.AddMicros(999_999)));
        Assert.Equal(now.AddMicros(1_000_000), throttle.Reserve(RowBytes, (s_limit, 0), now, now.AddMicros(1_000_000)));
    }

    [Fact]
    public void A_long_wait_ends_when_the_range_has_shrunk()
    {
        var (throttle, now) = (new WriteThrottle(s_limit), new MonoTime(1));
        Assert.Equal(now, throttle.Reserve(20 << 20, (7L << 30, 0), now, now));
        Assert.Null(throttle.Reserve(RowBytes, (7L << 30, 0), now, now.AddMicros(3_600_000_000)));
        Assert.NotNull(throttle.Reserve(RowBytes, (600 << 20, 0), now, now.AddMicros(1_000_000)));
    }

    // Each request writes a whole row, as a patch does. The count of written bytes begins again whenever the size is estimated.
    private static (long Bytes, double Seconds) Write(int requestBytes, Func<long, double, bool> isOver)
    {
        var (throttle, now, size, written) = (new WriteThrottle(s_limit), new MonoTime(0), s_limit, 0L);
        while (!isOver(size, now.Micros / 1e6))
        {
            now = throttle.Reserve(requestBytes, (size, written), now, now.AddMicros(1L << 40))!.Value;
            (size, written) = (size + RowBytes, (written > 4 << 20 ? 0 : written) + RowBytes);
        }

        return (size, now.Micros / 1e6);
    }
}
