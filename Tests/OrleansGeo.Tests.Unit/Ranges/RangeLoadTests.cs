using OrleansGeo.Ranges;

namespace OrleansGeo.Tests.Unit.Ranges;

/// <summary>The load of a range, and the key at which a busy range is split.</summary>
public sealed class RangeLoadTests
{
    private const int Table = 7;
    private const long Limit = 1_000;
    private static readonly LoadLimits s_limits = new(Limit * RangeCosts.ReadMicros);
    private static readonly KeySpan s_range = TableKeys.Span(Table);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Evenly_spread_requests_are_divided_near_their_middle(ulong seed)
    {
        var prng = new Prng(seed);
        var key = Choose(200, _ => Row(prng.Below(10_000)));
        Assert.True(key > Row(4_000).Start && key < Row(6_000).Start, $"{key}");
    }

    [Fact]
    public void Two_busy_rows_are_separated()
    {
        var prng = new Prng(5);
        Assert.Equal(Row(1).Start, Choose(200, _ => Row(prng.Below(2))));
    }

    [Theory]
    [InlineData(100)]
    [InlineData(85)]
    public void No_key_divides_the_requests_of_a_single_busy_row(int percent)
    {
        var prng = new Prng(5);
        Assert.Null(Choose(200, _ => Row(prng.Below(100) < percent ? 5_000 : prng.Below(10_000))));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public void No_key_divides_rows_that_are_inserted_in_order(int direction) =>
        Assert.Null(Choose(200, i => Row(5_000 + (direction * i))));

    [Fact]
    public void Inserts_in_order_are_separated_from_as_many_reads_of_old_rows()
    {
        var prng = new Prng(5);
        var key = Choose(200, i => Row(prng.Chance(0.5) ? prng.Below(1_000) : 10_000 + i));
        Assert.True(key > Row(500).Start && key <= Row(10_000).Start, $"{key}");
    }

    [Fact]
    public void No_key_divides_requests_for_the_whole_range()
    {
        var prng = new Prng(5);
        Assert.Null(Choose(200, _ => prng.Chance(0.6) ? s_range : Row(prng.Below(10_000))));
    }

    [Fact]
    public void The_key_shows_only_the_first_letters_of_a_row()
    {
        var (left, right) = (Text("anna@example.org"), Text("maria@example.org"));
        Assert.Equal(Text("m").Start, Choose(200, i => i % 2 == 0 ? left : right));
    }

    [Fact]
    public void The_key_does_not_show_the_row_after_which_a_scan_continues()
    {
        var (left, right) = (Text("anna@example.org"), new KeySpan(Text("maria@example.org").End, s_range.End));
        Assert.Equal(Text("m").Start, Choose(200, i => i % 2 == 0 ? left : right));
    }

    [Fact]
    public void Only_a_load_that_stays_above_the_limit_is_high()
    {
        var load = new RangeLoad(new(9), default);
        Assert.All(Run(load, 0, 60, Limit), Assert.False);
        Assert.All(Run(load, 60, 9, 2 * Limit), Assert.False);
        Assert.All(Run(load, 69, 2, Limit / 2), Assert.False);
        Assert.Equal([false, true], Run(load, 71, 15, 2 * Limit).Distinct());
        var key = load.ChooseKey(s_range);
        Assert.True(key > Row(300).Start && key < Row(700).Start, $"{key}");

        load.Restart(0, new(86_000_000));
        Assert.Null(load.ChooseKey(s_range));
        Assert.All(Run(load, 86, 9, 2 * Limit), Assert.False);
    }

    [Theory]
    [InlineData(240, false)]
    [InlineData(260, true)]
    public void A_write_counts_as_four_reads(int writesPerSecond, bool isHigh)
    {
        var load = new RangeLoad(new(9), default);
        var result = false;
        for (var (second, writes) = (1, 0); second <= 12; second++)
        {
            for (var i = 0; i < writesPerSecond; i++, writes++)
            {
                load.Count(RangeCosts.ReadMicros, isOwnCall: false, isWrite: true);
            }

            result = load.IsHigh(s_limits, writes, new(second * 1_000_000L));
        }

        Assert.Equal(isHigh, result);
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(100, false)]
    public void Calls_of_the_own_gateway_are_not_load_to_share(int ownPercent, bool isHigh)
    {
        var (load, result) = (new RangeLoad(new(9), default), false);
        for (var second = 1; second <= 12; second++)
        {
            for (var i = 0; i < Limit / 2; i++)
            {
                load.Count(RangeCosts.ReadMicros, isOwnCall: i % 100 < ownPercent, isWrite: false);
            }

            result = load.IsHigh(s_limits with { Shared = s_limits.Whole / 8 }, 0, new(second * 1_000_000L));
        }

        Assert.Equal(isHigh, result);
    }

    [Fact]
    public void The_key_divides_the_cost_and_not_the_number_of_requests()
    {
        var (load, prng) = (new RangeLoad(new(9), default), new Prng(3));
        for (var second = 1; second <= 12; second++)
        {
            for (var i = 0; i < 1_000; i++)
            {
                var (micros, row) = i % 100 == 0 ? (50_000, prng.Between(9_000, 9_999)) : (RangeCosts.ReadMicros, prng.Below(9_000));
                if (load.Count(micros, isOwnCall: false, isWrite: false))
                {
                    load.Sample(Row(row));
                }
            }

            load.IsHigh(s_limits, 0, new(second * 1_000_000L));
        }

        var key = load.ChooseKey(s_range);
        Assert.True(key > Row(9_300).Start && key < Row(9_700).Start, $"{key}");
    }

    [Theory]
    [InlineData(RangeCosts.ReadMicros, true)]
    [InlineData(5_000, false)]
    public void A_range_with_a_few_costly_requests_is_not_cold(int micros, bool isLow)
    {
        var (load, result) = (new RangeLoad(new(9), default), false);
        for (var second = 0; second <= 12; second++)
        {
            load.Count(micros, isOwnCall: false, isWrite: false);
            result = load.IsLow(requestsMax: 10, microsMax: 1_000, 5_000_000, new(second * 1_000_000L));
        }

        Assert.Equal(isLow, result);
    }

    [Fact]
    public void Requests_with_keys_on_both_sides_prevent_a_split_among_few_nodes()
    {
        var prng = new Prng(5);
        KeySpan[] requests = [.. Enumerable.Range(0, 200).Select(i => i % 4 == 0 ? s_range : Row(prng.Below(10_000)))];
        Assert.NotNull(RangeLoad.ChooseKey(requests, s_range));
        Assert.Null(RangeLoad.ChooseKey(requests, s_range, avoidsCrossing: true));
    }

    // One result a second.
    private static List<bool> Run(RangeLoad load, int fromSecond, int seconds, long perSecond)
    {
        var prng = new Prng(3);
        var results = new List<bool>();
        for (var second = fromSecond + 1; second <= fromSecond + seconds; second++)
        {
            for (var i = 0; i < perSecond; i++)
            {
                if (load.Count(RangeCosts.ReadMicros, isOwnCall: false, isWrite: false))
                {
                    load.Sample(Row(prng.Below(1_000)));
                }
            }

            results.Add(load.IsHigh(s_limits, 0, new(second * 1_000_000L)));
        }

        return results;
    }

    private static Key? Choose(int count, Func<int, KeySpan> requestOf) =>
        RangeLoad.ChooseKey([.. Enumerable.Range(0, count).Select(requestOf)], s_range);

    private static KeySpan Row(long id) => KeySpan.Of(TableKeys.Row(Table, TableKeys.PrimaryIndex, Datum.FromInt64(id)));

    private static KeySpan Text(string id) => KeySpan.Of(TableKeys.Row(Table, TableKeys.PrimaryIndex, Datum.FromString(id)));
}
