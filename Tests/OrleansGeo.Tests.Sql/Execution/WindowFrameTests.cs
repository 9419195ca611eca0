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

    [Fact]
    [Long]
    public async Task All_frames_give_the_results_of_PostgreSQL()
    {
        await using var database = await ReferenceDatabase.CreateAsync(server.Connect(), "");
        var windows =
            from unit in (string[])["ROWS", "RANGE", "GROUPS"]
            from start in Enumerable.Range(0, s_bounds.Length - 1)
            from end in Enumerable.Range(1, s_bounds.Length - 1)
            from exclusion in s_exclusions.Index()
            let order = s_orders[(start + end + exclusion.Index) % s_orders.Length]
            select (unit, $"ORDER BY {order}{(unit == "ROWS" ? ", id" : "")} {unit} BETWEEN {s_bounds[start]} AND {s_bounds[end]} "
                + $"EXCLUDE {exclusion.Item}");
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

    public sealed class Server : ReferenceServer;
}
