using OrleansGeo.Transactions;

namespace OrleansGeo.Tests.Unit.Transactions;

public sealed class TimestampCacheTests
{
    private const int Unbounded = 1_000_000;

    [Fact]
    public void Without_eviction_the_cache_returns_the_exact_read_timestamps()
    {
        for (var seed = 0UL; seed < 60; seed++)
        {
            var chance = new Prng(seed);
            var cache = new TimestampCache(Unbounded, Unbounded, HlcTimestamp.Zero);
            var model = new Model();
            for (var step = 0; step < 200; step++)
            {
                RecordOne(chance, cache, model);
                var (key, span) = (Draw.Key(chance), Draw.Span(chance));
                Assert.True(model.Max(KeySpan.Of(key)) == cache.MaxRead(key), $"seed {seed}, step {step}, key {key}");
                Assert.True(model.Max(span) == cache.MaxRead(span), $"seed {seed}, step {step}, span {span}");
            }
        }
    }

    [Fact]
    public void The_cache_never_returns_too_low_a_timestamp_and_respects_its_limit()
    {
        for (var seed = 0UL; seed < 100; seed++)
        {
            var chance = new Prng(seed);
            var entriesMax = chance.Below(40) + 4;
            var cache = new TimestampCache(entriesMax, chance.Chance(0.5) ? Unbounded : 30, HlcTimestamp.Zero);
            var model = new Model();
            for (var step = 0; step < 300; step++)
            {
                RecordOne(chance, cache, model);
                var (key, span) = (Draw.Key(chance), Draw.Span(chance));
                Assert.True(cache.MaxRead(key) >= model.Max(KeySpan.Of(key)), $"seed {seed}, step {step}, key {key}");
                Assert.True(cache.MaxRead(span) >= model.Max(span), $"seed {seed}, step {step}, span {span}");
                Assert.InRange(cache.Entries, 0, entriesMax);
            }
        }
    }

    [Fact]
    public void Eviction_removes_the_older_half()
    {
        var cache = new TimestampCache(100, Unbounded, HlcTimestamp.Zero);
        for (var i = 1; i <= 1_000; i++)
        {
            cache.Record(new Key([(byte)(i >> 8), (byte)i]), new((ulong)i));
        }

        Assert.Equal(1_000UL, cache.MaxRead(new Key([1_000 >> 8, 1_000 & 0xFF])).Value);
        Assert.InRange(cache.LowWater.Value, 890UL, 960UL);
        Assert.Equal(cache.LowWater, cache.MaxRead(new Key([9, 9])));
    }

    [Fact]
    public void A_new_cache_covers_every_key_up_to_its_low_water_mark()
    {
        var cache = new TimestampCache(100, Unbounded, new(5));
        cache.Record(new Key([1]), new(7));
        cache.RaiseLowWater(new(6));
        cache.RaiseLowWater(new(3));
        Assert.Equal((new HlcTimestamp(7), new HlcTimestamp(6)), (cache.MaxRead(new Key([1])), cache.MaxRead(new Key([2]))));
    }

    [Fact]
    public void Repeated_scans_of_one_span_need_no_more_space()
    {
        var cache = new TimestampCache(100, Unbounded, HlcTimestamp.Zero);
        for (var i = 1UL; i <= 1_000; i++)
        {
            cache.Record(new KeySpan(new([1]), new([5])), new(i));
            cache.Record(new KeySpan(new([2]), new([4])), new(i));
        }

        Assert.Equal((2, HlcTimestamp.Zero), (cache.Entries, cache.LowWater));
    }

    [Fact]
    public void A_planted_bug_loses_evicted_timestamps()
    {
        PlantedBug.Active = TimestampCache.BugForgetsReads;
        try
        {
            var cache = new TimestampCache(4, Unbounded, HlcTimestamp.Zero);
            for (byte i = 1; i < 10; i++)
            {
                cache.Record(new Key([i]), new(i));
            }

            Assert.Equal(HlcTimestamp.Zero, cache.MaxRead(new Key([1])));
        }
        finally
        {
            PlantedBug.Active = null;
        }
    }

    private static void RecordOne(Prng chance, TimestampCache cache, Model model)
    {
        var at = Draw.Timestamp(chance, 1_000);
        var key = Draw.Key(chance);
        if (chance.Chance(0.6))
        {
            cache.Record(key, at);
            model.Reads.Add((KeySpan.Of(key), at));
            return;
        }

        var span = Draw.Span(chance);
        cache.Record(span, at);
        model.Reads.Add((span, at));
    }

    private sealed class Model
    {
        public List<(KeySpan Span, HlcTimestamp At)> Reads { get; } = [];

        public HlcTimestamp Max(KeySpan span) => Reads
            .Where(read => !read.Span.Intersect(span).IsEmpty).Select(read => read.At).Append(HlcTimestamp.Zero).Max();
    }
}
