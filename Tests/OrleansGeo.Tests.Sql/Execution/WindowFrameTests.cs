using OrleansGeo.Tests.Sql.Transcripts;

namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>Tests frames that are larger than those of the transcripts.</summary>
public sealed class WindowFrameTests(WindowFrameTests.Server server) : IClassFixture<WindowFrameTests.Server>
{
    // Equal numbers with different scales show which of them min and max keep.
    private const string Rows = """
        (SELECT id, id % 2 AS part, nullif(id * id % 41, 5) AS k, round(nullif(id * 7 % 11, 3), id % 3) AS v
        FROM generate_series(1, 260) id) s
        """;

    private static readonly string[] s_bounds =
    [
        "UNBOUNDED PRECEDING", "70 PRECEDING", "9 PRECEDING", "0 PRECEDING", "CURRENT ROW", "2 FOLLOWING", "50 FOLLOWING",
        "UNBOUNDED FOLLOWING",
    ];

    private static readonly string[] s_exclusions = ["NO OTHERS", "CURRENT ROW", "GROUP", "TIES"];

    private static readonly string[] s_orders = ["k", "k DESC", "k NULLS FIRST", "k DESC NULLS LAST"];

    // The order of peers is not defined, so these functions do not depend on it.
    private static readonly string[] s_calls =
    [
        "count(*)", "sum(v)", "avg(id) FILTER (WHERE v > 2)", "min(id)", "bool_or(v = 1)", "stddev(v)", "sum(id * interval '1 day')",
        "sum(id::float8)", "first_value(k)", "last_value(k)", "nth_value(k, 40)",
    ];

    private readonly MemoryEngine _engine = new(new());

    [Theory]
    [InlineData("sum(n) OVER (ORDER BY n ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING)", "2666866670000")]
    [InlineData("max(n) OVER (ORDER BY n RANGE BETWEEN 5000 PRECEDING AND 5000 FOLLOWING EXCLUDE CURRENT ROW)", "287507499")]
    [InlineData("sum(n::float8) OVER (ORDER BY n ROWS UNBOUNDED PRECEDING)::bigint", "1333533340000")]
    [InlineData("last_value(n) OVER (ORDER BY n / 2 GROUPS BETWEEN 9000 PRECEDING AND UNBOUNDED FOLLOWING)", "400000000")]
    public async Task A_large_frame_does_not_read_its_rows_for_each_row(string call, string sum)
    {
        // Quadratic work would need more than 20,000 yields.
        _engine.YieldsMax = 200;
        Assert.Equal(sum, await _engine.QueryAsync($"SELECT sum(x) FROM (SELECT {call} AS x FROM generate_series(1, 20000) n) s"));
    }

    // cume_dist makes the window wait for the end of the partition. The first batch ends within a group of peers.
    [Theory]
    [InlineData("ROWS")]
    [InlineData("RANGE")]
    [InlineData("GROUPS")]
    public async Task A_row_that_leaves_before_its_partition_has_ended_has_the_same_results(string unit)
    {
        foreach (var (_, frame) in FramesOf(unit))
        {
            var (early, late) = (await RunAsync(frame, "0"), await RunAsync(frame, "0 * cume_dist() OVER w"));
            Assert.True(early.SequenceEqual(late), frame);
        }

        async Task<IEnumerable<string>> RunAsync(string frame, string zero) => await TranscriptTests.RunAsync(_engine, $"""
            SELECT count(*) OVER w, sum(n) OVER w, last_value(n) OVER w, ({zero})::int
            FROM generate_series(1, 1100) n WINDOW w AS (ORDER BY n / 7 {frame})
            """);
    }

    [Fact]
    public async Task Lead_waits_for_a_row_of_the_next_batch() => Assert.Equal("0", await _engine.QueryAsync("""
        SELECT count(*) FROM (SELECT n, lead(n, n % 7 - 2) OVER (ORDER BY n) a, lag(n, -3) OVER (ORDER BY -n) b
            FROM generate_series(1, 3000) n) s
        WHERE n BETWEEN 10 AND 2990 AND (a, b) IS DISTINCT FROM (n + n % 7 - 2, n - 3)
        """));

    [Fact]
    [Long]
    public async Task All_frames_give_the_results_of_PostgreSQL()
    {
        await using var database = await ReferenceDatabase.CreateAsync(server.Connect(), "");
        var windows =
            from unit in (string[])["ROWS", "RANGE", "GROUPS"]
            from frame in FramesOf(unit)
            select (unit, $"ORDER BY {s_orders[frame.Number % s_orders.Length]}{(unit == "ROWS" ? ", id" : "")} {frame.Text}");
        foreach (var (unit, window) in windows)
        {
            var calls = s_calls.Concat(unit == "ROWS" ? ["max(v)", "md5(string_agg(id::text, ',') OVER w)"] : [])
                .Select(call => call.Contains("OVER") ? call : $"{call} OVER w");
            var sql = $"SELECT id, {string.Join(", ", calls)} FROM {Rows} WINDOW w AS (PARTITION BY part {window}) ORDER BY id";
            var (expected, actual) = (database.Run(sql), await TranscriptTests.RunAsync(_engine, sql));
            Assert.True(
                ResultText.Fails(expected) ? ResultText.Fails(actual, ResultText.StateOf(expected)) : expected.SequenceEqual(actual),
                ResultText.Difference(sql, [.. expected.Except(actual)], [.. actual.Except(expected)]));
        }
    }

    private static IEnumerable<(int Number, string Text)> FramesOf(string unit) =>
        from start in Enumerable.Range(0, s_bounds.Length - 1)
        from end in Enumerable.Range(1, s_bounds.Length - 1)
        from exclusion in s_exclusions.Index()
        select (start + end + exclusion.Index, $"{unit} BETWEEN {s_bounds[start]} AND {s_bounds[end]} EXCLUDE {exclusion.Item}");

    public sealed class Server : ReferenceServer;
}
