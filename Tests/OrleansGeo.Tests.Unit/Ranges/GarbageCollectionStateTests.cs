using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Transactions;

namespace OrleansGeo.Tests.Unit.Ranges;

public sealed class GarbageCollectionStateTests
{
    private const long IntervalMicros = 100;
    private static readonly MonoTime s_start = new(1_000);
    private readonly GarbageCollectionState _round = new();

    [Fact]
    public void An_unknown_range_is_due_for_collection() => Assert.True(_round.IsDue(HlcTimestamp.Zero, s_start));

    [Fact]
    public void An_idle_range_without_garbage_is_not_visited_again()
    {
        _round.Begin();
        _round.End(HlcTimestamp.Max, s_start, IntervalMicros);
        Assert.False(_round.IsDue(new(ulong.MaxValue - 1), MonoTime.Forever));
    }

    [Theory]
    [InlineData(6, false)]
    [InlineData(7, true)]
    [InlineData(9, true)]
    public void Garbage_added_during_a_round_is_collected_when_it_expires(ulong upTo, bool isDue)
    {
        _round.Begin();
        _round.Note(new(9));
        _round.Note(new(7));
        _round.End(HlcTimestamp.Max, s_start, IntervalMicros);
        Assert.Equal(isDue, _round.IsDue(new(upTo), s_start.AddMicros(1_000)));
    }

    [Fact]
    public void The_result_of_a_round_covers_earlier_notes()
    {
        _round.Note(new(3));
        _round.Begin();
        _round.End(new(8), s_start, IntervalMicros);
        Assert.False(_round.IsDue(new(7), MonoTime.Forever));
        Assert.True(_round.IsDue(new(8), MonoTime.Forever));
    }

    [Fact]
    public void An_abandoned_round_changes_nothing()
    {
        _round.Begin();
        _round.End(HlcTimestamp.Max, s_start, IntervalMicros);
        _round.Note(new(5));
        _round.Begin();
        _round.Abandon();
        Assert.False(_round.IsRunning);
        Assert.True(_round.IsDue(new(5), MonoTime.Forever));
    }

    [Fact]
    public void Rounds_become_rarer_while_they_find_little_garbage()
    {
        foreach (var (looked, found, interval) in new[]
        {
            (100, 25, 1), (100, 24, 2), (100, 0, 4), (100, 0, 8), (100, 0, 16), (100, 0, 32), (100, 0, 64), (100, 0, 64), (100, 90, 1),
        })
        {
            _round.Begin();
            _round.Count(looked, found, new(1));
            _round.End(new(1), s_start, IntervalMicros);
            Assert.False(_round.IsDue(new(1), s_start.AddMicros((interval * IntervalMicros) - 1)));
            Assert.True(_round.IsDue(new(1), s_start.AddMicros(interval * IntervalMicros)));
        }
    }

    [Fact]
    public void Many_new_versions_shorten_the_time_until_the_next_round()
    {
        _round.Begin();
        _round.Count(100, 0, new(1));
        _round.End(new(1), s_start, IntervalMicros);
        _round.Begin();
        _round.Count(10, 1, new(1));
        _round.End(new(1), s_start, IntervalMicros);
        for (var i = 0; i < 9; i++)
        {
            _round.Note(new(2));
        }

        Assert.False(_round.IsDue(new(1), s_start.AddMicros((4 * IntervalMicros) - 1)));
        _round.Note(new(2));
        Assert.True(_round.IsDue(new(1), s_start.AddMicros(IntervalMicros)));
        Assert.False(_round.IsDue(new(1), s_start.AddMicros(IntervalMicros - 1)));
    }

    [Fact]
    public void A_threshold_round_trips_and_applies_from_the_start_of_its_range()
    {
        var (storage, key, value) = (new OrleansGeo.Tests.Unit.Transactions.SortedReader(), new CodecWriter(), new CodecWriter());
        foreach (var (start, at) in new[] { (new Key([1]), 10UL), (new Key([2]), 20UL) })
        {
            VersionThreshold.EncodeKey(key, start);
            VersionThreshold.Encode(value, new(at));
            storage.Put(key.Written, value.Written);
        }

        Assert.Equal(new HlcTimestamp(10), VersionThreshold.Load(storage, new(new([1]), new([2]))));
        Assert.Equal(new HlcTimestamp(20), VersionThreshold.Load(storage, new(new([2]), Key.Max)));
        Assert.Equal(HlcTimestamp.Zero, VersionThreshold.Load(storage, new(new([3]), Key.Max)));
        Assert.Throws<CodecException>(() => VersionThreshold.Decode([9, 0, 0, 0, 0, 0, 0, 0, 0]));
        Assert.Equal(new HlcTimestamp(7), RangeCommand.ReadAdvance(RangeCommand.Advance(new(7))));
        Assert.Equal(CommandKind.Advance, RangeCommand.KindOf(RangeCommand.Advance(new(7))));
    }
}
