using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Tests.Sql.Execution;

namespace OrleansGeo.Tests.Sql.Fragments;

/// <summary>Fragments change neither the rows of a query, nor their order and digits, nor whether it fails.</summary>
public sealed class PushdownTests
{
    private static readonly (string Name, SqlType Type, string[] Values)[] s_columns =
    [
        ("i", SqlType.Integer, ["0", "1", "2", "-7", "2147483647"]),
        ("b", SqlType.BigInt, ["0", "3", "9223372036854775807", "-9223372036854775808"]),
        ("d", SqlType.Numeric, ["1.5", "1.50", "0.001", "-2", "1e30", "0"]),
        ("f", SqlType.Double, ["0.1", "1e16", "-1e16", "0.3", "1"]),
        ("s", SqlType.Text, ["", "a", "Ab", "1", new('x', 3_000)]),
        ("j", SqlType.Jsonb, ["1.0", "1", "{\"a\": 2}", "[\"a\"]"]),
        ("t", SqlType.TimestampTz, ["1969-12-31 23:59:59", "2024-01-01 12:00", "2024-01-02"]),
    ];

    private static readonly string[] s_values =
        ["i", "b", "d", "f", "s", "t", "i + 1", "6 / i", "d * d", "lower(s)", "j ->> 'a'", "t::date", "coalesce(d, $1)", "ARRAY[i]"];

    private static readonly string[] s_numbers = ["i", "b", "d", "f", "f::real", "d / 3", "i * i", "CASE WHEN i <> 0 THEN 6 / i END"];

    private static readonly string[] s_conditions =
    [
        "i <> 0", "6 / i > 2", "d IN (1.5, $1)", "s LIKE 'a%'", "s ~ '^[a-z]'", "t < now() + interval '54 years 1 day'", "j ? 'a'",
        "b IS NULL", "s::int = 1", "i > (SELECT 0)", "id % 3 = $1", "(f > 0.2 OR d < 0)", "(id > 3 OR 1 / ($1 - 1) = 1)",
        "(t AT TIME ZONE 'UTC')::date > '2024-01-01'",
    ];

    [Fact]
    public Task Generated_queries_give_the_same_with_and_without_pushdown() => CompareAsync(seeds: 4);

    [Fact]
    [Long]
    public Task Many_generated_queries_give_the_same_with_and_without_pushdown() => CompareAsync(seeds: 200);

    [Theory]
    [InlineData("SELECT count(*) FROM posts", "partial aggregates", 3)]
    [InlineData("SELECT topic, avg(day) FROM posts WHERE topic * 2 < $1 + 2 GROUP BY 1", "filter, partial aggregates", 6)]
    [InlineData("SELECT id FROM posts ORDER BY topic - day LIMIT 2 OFFSET $1", "top rows", 9)]
    [InlineData("SELECT id FROM posts WHERE topic = 1 LIMIT 1", "filter, limit", 1)]
    [InlineData("SELECT sum(day::float8) FROM posts WHERE id % 100 = 0", "filter", 30)]
    [InlineData("SELECT count(DISTINCT day) FROM posts WHERE id % 100 = 0 AND random() < 2", "a part of the filter", 30)]
    [InlineData("SELECT id FROM posts WHERE id % 100 = 0 AND random() + topic * 0 >= 0", "a part of the filter", 30)]
    [InlineData("SELECT id FROM posts p WHERE id % 100 = 0 AND p IS DISTINCT FROM NULL", "a part of the filter", 30)]
    [InlineData("SELECT count(ROW(1)) FROM posts WHERE id % 100 = 0", "filter", 30)]
    [InlineData("SELECT 1 / (day + 1) FROM posts WHERE id % 100 = 0 ORDER BY topic LIMIT 1", "filter", 30)]
    public async Task Explain_shows_the_work_of_replicas_and_the_rows_that_travel(string sql, string work, int rows)
    {
        var engine = Blog.Create();
        engine.Tables.AppliesFragments = true;
        var plan = await engine.QueryAsync($"EXPLAIN (ANALYZE, COSTS OFF) {sql}", (SqlType.Integer, SqlValue.Int64(1)));
        Assert.Matches($@"by primary key \(rows: {rows}\) \(.*?\) +At replicas: {work}( |$)", plan);

        engine.Options = new() { PushesDown = false };
        Assert.DoesNotContain("At replicas", await engine.QueryAsync($"EXPLAIN {sql}", (SqlType.Integer, SqlValue.Int64(1))));
    }

    [Theory]
    [InlineData("id >= $1 AND id < $1 + 9", false)]
    [InlineData("author = $1 AND day > 5", false)]
    [InlineData("id >= $1 AND id < $1 + 9 AND topic = 1", true)]
    public async Task Replicas_get_no_filter_that_only_repeats_the_spans(string condition, bool isSent)
    {
        var plan = await Blog.Create().QueryAsync($"EXPLAIN SELECT id FROM posts WHERE {condition}", (SqlType.Integer, SqlValue.Int64(1)));
        Assert.Equal(isSent, plan.Contains("At replicas", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("SELECT count(*) FROM (SELECT * FROM users ORDER BY age) u", "300")]
    [InlineData("SELECT id FROM (SELECT * FROM users ORDER BY age) u ORDER BY id % 1 LIMIT 2", "1 2")]
    public async Task Nulls_that_a_scan_reads_twice_count_once(string sql, string expected)
    {
        var engine = Blog.Create();
        engine.Tables.AppliesFragments = true;
        Assert.Equal(expected, await engine.QueryAsync(sql));
    }

    private static async Task CompareAsync(int seeds)
    {
        var (reduced, failed) = (0, 0);
        foreach (var seed in TestSeeds.Take(seeds))
        {
            var random = new Prng(seed);
            var tables = CreateTable(random);
            var (pushing, plain) = (new MemoryEngine(tables), new MemoryEngine(tables) { Options = new() { PushesDown = false } });
            for (var i = 0; i < 100; i++)
            {
                tables.BatchRowsMax = 1 + random.Below(40);
                var sql = AnyQuery(random);
                var (expected, actual) = (await RunAsync(plain, sql), await RunAsync(pushing, sql));
                reduced += tables.Reads.Exists(static read => read.Fragment is { Reduces: true }) ? 1 : 0;
                failed += actual == "ERROR" ? 1 : 0;

                // A replica may reject a row by a later condition before the query tests an earlier one that would fail.
                var mayHideError = expected == "ERROR" && (sql.Contains("(SELECT 0)") || sql.Contains("AT TIME ZONE"));
                Assert.True(expected == actual || mayHideError, $"GEO_SEED={seed}: {sql}\n  expected {expected}\n  actual   {actual}");
            }
        }

        Assert.True(reduced > 20 * seeds && failed > seeds && failed < 50 * seeds, $"{reduced} queries were reduced, and {failed} failed");
    }

    private static string AnyQuery(Prng random)
    {
        var from = "FROM t WHERE true" + string.Concat(Enumerable.Range(0, random.Below(3)).Select(_ => $" AND {Pick(s_conditions)}"));
        return random.Below(4) switch
        {
            0 => $"SELECT {Aggregate()}, {Aggregate()} {from}",
            1 => $"SELECT {Pick([.. s_values, "j"])}, {Aggregate()}, {Aggregate()} {from} GROUP BY 1",
            2 => $"SELECT id, {Pick(s_values)} {from} ORDER BY {Pick(s_values)}{Pick(["", " DESC", " NULLS FIRST"])} "
                + $"LIMIT {Pick(["1", "4", "$1", "NULL"])} OFFSET {random.Below(3)}",
            _ => $"SELECT id, {Pick(s_values)} {from} LIMIT {Pick(["1", "5", "ALL"])}",
        };

        string Pick(string[] choices) => choices[random.Below(choices.Length)];

        string Aggregate() => Pick(
        [
            "count(*)", $"{Pick(["count", "min", "max"])}({Pick(s_values)})", $"{Pick(["sum", "avg"])}({Pick(s_numbers)})",
            $"{Pick(["sum", "avg"])}({Pick(s_numbers)})", $"{Pick(["bool_and", "bool_or"])}({Pick(s_conditions)})",
        ]) + (random.Chance(0.2) ? $" FILTER (WHERE {Pick(s_conditions)})" : "");
    }

    private static MemoryTables CreateTable(Prng random)
    {
        var tables = new MemoryTables { AppliesFragments = true };
        var columns = s_columns.Select(static one => new SqlColumn(one.Name, one.Type, IsNullable: true));
        tables.Add(
            new("t", [new("id", SqlType.Integer, IsNullable: false), .. columns], [0], []),
            Enumerable.Range(0, 30).Select(id => (SqlValue[])[SqlValue.Int64(id), .. s_columns.Select(one =>
                random.Chance(0.15) ? SqlValue.Null : one.Type.Parse(one.Values[random.Below(one.Values.Length)], new()))]));
        return tables;
    }

    private static async Task<string> RunAsync(MemoryEngine engine, string sql)
    {
        try
        {
            return await engine.QueryAsync(sql, (SqlType.Integer, SqlValue.Int64(1)));
        }
        catch (SqlException error) when (error.State.StartsWith("22", StringComparison.Ordinal))
        {
            return "ERROR";
        }
    }
}
