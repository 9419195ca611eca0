namespace OrleansGeo.Tests.Unit.Primitives;

public sealed class HlcClockTests
{
    private const long Wall = 1_763_704_800_000;
    private const long JumpMillis = 288_000;
    private static readonly MonoTime s_start = new(5_000_000);

    [Fact]
    public void Readings_only_increase_when_the_wall_clock_jumps()
    {
        var chance = new Prng(1);
        var clock = new HlcClock(HlcTimestamp.Zero);
        var (mono, offset, last) = (s_start, 0L, HlcTimestamp.Zero);
        for (var i = 0; i < 100_000; i++)
        {
            mono = mono.AddMicros(chance.Below(3000));
            offset = chance.Chance(0.01) ? chance.Between(-JumpMillis, JumpMillis) : offset;
            var reading = clock.Now(Wall + offset + (mono.Micros / 1000), mono);
            Assert.True(reading > last, $"step {i}: {reading} is not after {last}");
            Assert.Equal(reading, clock.Last);
            last = reading;
        }
    }

    [Theory]
    [InlineData(0, 500)]
    [InlineData(0.5, 1900)]
    [InlineData(0.9, 1100)]
    [InlineData(0.9999, 700)]
    [InlineData(1, 1001)]
    [InlineData(-1, 300)]
    public void A_reading_keeps_up_with_elapsed_time_despite_a_slow_wall_clock(double wallRate, int stepMicros)
    {
        var clock = new HlcClock(HlcTimestamp.Zero);
        var first = clock.Now(Wall, s_start);
        for (var i = 1; i <= 20_000; i++)
        {
            var elapsed = (long)i * stepMicros;
            var reading = clock.Now(Wall + (long)(elapsed * wallRate / 1000), s_start.AddMicros(elapsed));
            var gone = reading.WallMillis - first.WallMillis;
            Assert.True(gone >= elapsed / 1000, $"after {elapsed} µs the clock has gone from {first} to {reading}");
        }
    }

    [Fact]
    public void A_reading_keeps_up_with_elapsed_time_despite_wall_clock_jumps()
    {
        var chance = new Prng(2);
        var clock = new HlcClock(HlcTimestamp.Zero);
        var (mono, offset, lead) = (s_start, 0L, 0L);
        for (var i = 0; i < 100_000; i++)
        {
            mono = mono.AddMicros(chance.Below(3000));
            offset = chance.Chance(0.01) ? chance.Between(-JumpMillis, JumpMillis) : offset;
            var reading = clock.Now(Wall + offset + (mono.Micros / 1000), mono);

            // The lead over the monotonic clock may only grow, except for rounding to a millisecond.
            var ahead = (reading.WallMillis * 1000) - mono.Micros;
            Assert.True(ahead >= lead - 1000, $"step {i}: the lead fell from {lead} to {ahead} µs");
            lead = Math.Max(lead, ahead);
        }
    }

    [Fact]
    public void The_clock_follows_forward_jumps_and_ignores_backward_jumps()
    {
        var clock = new HlcClock(HlcTimestamp.Zero);
        Assert.Equal(Wall, clock.Now(Wall, s_start).WallMillis);
        Assert.Equal(Wall + JumpMillis, clock.Now(Wall + JumpMillis, s_start.AddMicros(1000)).WallMillis);
        Assert.Equal(Wall + JumpMillis + 5, clock.Now(Wall - JumpMillis, s_start.AddMicros(6000)).WallMillis);
    }

    [Fact]
    public void Readings_within_one_millisecond_differ_by_the_counter()
    {
        var clock = new HlcClock(HlcTimestamp.Zero);
        var first = clock.Now(Wall, s_start);
        Assert.Equal(first.Next, clock.Now(Wall, s_start));
        Assert.Equal(first.Next.Next, clock.Now(Wall - 7, s_start));
    }

    [Fact]
    public void A_full_counter_advances_to_the_next_millisecond()
    {
        var clock = new HlcClock(new HlcTimestamp(((ulong)Wall << 16) | 0xFFFF));
        Assert.Equal(HlcTimestamp.FromMillis(Wall + 1), clock.Now(Wall, s_start));
    }

    [Fact]
    public void Every_reading_is_above_the_floor()
    {
        var floor = HlcTimestamp.FromMillis(Wall + 1_000_000);
        Assert.True(new HlcClock(floor).Now(Wall, s_start) > floor);
    }

    [Fact]
    public void Peeking_at_the_clock_does_not_advance_it()
    {
        var clock = new HlcClock(HlcTimestamp.Zero);
        Assert.Equal(HlcTimestamp.FromMillis(Wall), clock.Peek(Wall, s_start));
        Assert.Equal(HlcTimestamp.Zero, clock.Last);
        Assert.Equal(HlcTimestamp.FromMillis(Wall), clock.Now(Wall, s_start));
    }

    [Fact]
    public void A_remote_timestamp_is_accepted_up_to_ten_minutes_ahead()
    {
        var clock = new HlcClock(HlcTimestamp.Zero);
        var last = clock.Now(Wall, s_start);
        Assert.False(clock.TryObserve(HlcTimestamp.FromMillis(Wall + 600_001), Wall, s_start));
        Assert.False(clock.TryObserve(HlcTimestamp.Max, Wall, s_start));
        Assert.Equal(last, clock.Last);

        var remote = HlcTimestamp.FromMillis(Wall + 600_000);
        Assert.True(clock.TryObserve(remote, Wall, s_start));
        Assert.Equal(remote.Next, clock.Now(Wall, s_start));
    }

    [Fact]
    public void An_older_remote_timestamp_changes_nothing()
    {
        var clock = new HlcClock(HlcTimestamp.Zero);
        var last = clock.Now(Wall, s_start);
        Assert.True(clock.TryObserve(HlcTimestamp.FromMillis(Wall - JumpMillis), Wall, s_start));
        Assert.Equal(last, clock.Last);
    }

    [Fact]
    public void The_own_limit_of_a_node_raises_the_clock_without_bound()
    {
        var clock = new HlcClock(HlcTimestamp.Zero);
        var limit = HlcTimestamp.FromMillis(Wall + 86_400_000);
        clock.Raise(limit, Wall, s_start);
        clock.Raise(HlcTimestamp.Zero, Wall, s_start);
        Assert.Equal(limit.Next, clock.Now(Wall, s_start));
    }

    [Fact]
    public void A_clock_at_its_maximum_fails_instead_of_wrapping()
    {
        var clock = new HlcClock(HlcTimestamp.Zero);
        clock.Raise(HlcTimestamp.Max, Wall, s_start);
        Assert.Throws<InvariantViolationException>(() => clock.Now(Wall, s_start));
    }

    [Fact]
    public void The_clock_returns_its_earlier_value_even_when_it_was_ahead()
    {
        var clock = new HlcClock(HlcTimestamp.Zero);
        long At(long agoMs, long ms) => clock.Ago(agoMs, Wall + ms, s_start.AddMicros(ms * 1000)).WallMillis - Wall;
        clock.Now(Wall, s_start);
        Assert.Equal(-500, At(500, 0));

        // The clock is two seconds ahead at 1,000 ms, and stands still until 3,000 ms.
        Assert.True(clock.TryObserve(HlcTimestamp.FromMillis(Wall + 3_000), Wall + 1_000, s_start.AddMicros(1_000_000)));
        Assert.Equal(3_000, At(0, 1_500));
        Assert.Equal(3_000, At(400, 1_500));
        Assert.Equal(2_400, At(600, 1_500));
        Assert.Equal(3_000, At(2_000, 4_000));
        Assert.Equal(3_500, At(500, 4_000));
        Assert.Equal(500, At(3_500, 4_000));
    }

    [Fact]
    public void The_earlier_value_of_the_clock_covers_all_readings_until_then()
    {
        var chance = new Prng(3);
        var clock = new HlcClock(HlcTimestamp.Zero);
        var given = new List<(long Micros, HlcTimestamp Reading)>();
        var micros = 0L;
        for (var i = 0; i < 20_000; i++)
        {
            micros += chance.Below(5_000);
            var (wall, mono) = (Wall + (micros / 1000), s_start.AddMicros(micros));
            if (chance.Chance(0.001))
            {
                clock.TryObserve(HlcTimestamp.FromMillis(wall + chance.Below(4_000)), wall, mono);
            }

            given.Add((micros, clock.Now(wall, mono)));
            var (then, reading) = given[Math.Max(0, given.Count - 1 - chance.Below(4_000))];
            var ago = (micros - then) / 1000;
            var earlier = clock.Ago(ago, wall, mono);
            Assert.True(earlier.WallMillis + 1 >= reading.WallMillis, $"{ago} ms ago the clock showed {reading}, not {earlier}");
        }
    }
}
