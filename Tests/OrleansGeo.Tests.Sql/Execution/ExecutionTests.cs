namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>Tests which rows an expression is evaluated for, and the limits of memory and work.</summary>
public sealed class ExecutionTests
{
    private readonly MemoryEngine _engine = Blog.Create();

    [Theory]
    [InlineData("SELECT 6 / (3 - n) FROM generate_series(1, 5) n LIMIT 2", "3 6")]
    [InlineData("SELECT count(*) FROM (SELECT * FROM users WHERE id <> 0) u WHERE 9 / id > 1", "4")]
    [InlineData("SELECT count(*) FROM users u JOIN (VALUES (1), (2)) v (id) USING (id) WHERE 9 / u.id > 1", "2")]
    [InlineData("SELECT count(*) FROM (SELECT id FROM users GROUP BY id HAVING sum(id) > 0) u WHERE 9 / id > 1", "4")]
    [InlineData("SELECT count(*) FROM (VALUES (0), (3)) v (n) LEFT JOIN users u ON n <> 0 AND u.id = 9 / n", "2")]
    [InlineData("SELECT count(*) FROM (VALUES (1)) v (n) WHERE EXISTS (SELECT FROM comments WHERE author = n AND 9 / author > 1)", "1")]
    [InlineData("SELECT sum(9 / id) FILTER (WHERE id > 0) FROM users", "23")]
    [InlineData("SELECT CASE WHEN id = 1 THEN (SELECT 9 / u.id) ELSE 0 END FROM users u ORDER BY id LIMIT 2", "0 9")]
    [InlineData("SELECT coalesce(1, (SELECT id FROM users))", "1")]
    [InlineData("SELECT 1 / coalesce((SELECT u.id + 1), 0) FROM users u WHERE id = 0", "1")]
    [InlineData("WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT i FROM n LIMIT 3", "1 2 3")]
    public async Task A_row_that_the_query_excludes_causes_no_error(string sql, string expected) =>
        Assert.Equal(expected, await _engine.QueryAsync(sql));

    [Theory]
    [InlineData("SELECT 6 / (3 - n) FROM generate_series(1, 5) n LIMIT 3", "22012")]
    [InlineData("SELECT * FROM users u JOIN posts p ON author = u.id WHERE 9 / u.id > 1", "22012")]
    [InlineData("SELECT * FROM users WHERE id = 1 / 0", "22012")]
    [InlineData("SELECT (SELECT id FROM posts WHERE author = u.id) FROM users u", "21000")]
    [InlineData("SELECT * FROM users u, LATERAL (SELECT 9 / day FROM posts WHERE author = u.id) p", "22012")]
    public Task A_needed_row_reports_its_error(string sql, string state) => ExpectAsync(sql, state);

    [Theory]
    [InlineData("SELECT count(DISTINCT (SELECT random())) FROM users", "1")]
    [InlineData("SELECT count(DISTINCT (SELECT random() + u.id / 1000)) FROM users u", "300")]
    [InlineData("WITH r AS (SELECT random() x) SELECT count(DISTINCT (SELECT x + u.id / 1000 FROM r)) FROM users u", "1")]
    [InlineData("SELECT count(*) FROM (SELECT random() x FROM users) r WHERE x <> x", "0")]
    [InlineData("SELECT sum(CASE WHEN random() < 0.5 THEN (SELECT 1 + 0 * u.id) END) BETWEEN 120 AND 180 FROM users u", "t")]
    [InlineData("SELECT count(*) FROM (SELECT n FROM (VALUES (1.0), (1.00)) v (n) WHERE (SELECT n::text) = '1.00') s", "1")]
    public async Task Expressions_run_as_often_as_in_PostgreSQL(string sql, string expected) =>
        Assert.Equal(expected, await _engine.QueryAsync(sql));

    [Theory]
    [InlineData("SELECT array_agg(n) FROM numbers")]
    [InlineData("SELECT json_agg(numbers) FROM numbers")]
    [InlineData("SELECT json_object_agg(n, n) FROM numbers")]
    [InlineData("SELECT ARRAY(SELECT n FROM numbers)")]
    [InlineData("SELECT string_agg(repeat('a', 9000), '') OVER (ROWS 9 PRECEDING) FROM generate_series(1, 10)")]
    public Task Values_count_against_the_memory_limit(string query) => ExpectWithinLimitsAsync(query, SqlStates.OutOfMemory);

    [Theory]
    [Long]
    [InlineData("SELECT n FROM numbers ORDER BY -n")]
    [InlineData("SELECT DISTINCT n FROM numbers")]
    [InlineData("SELECT n FROM numbers GROUP BY n")]
    [InlineData("SELECT count(DISTINCT n) FROM numbers")]
    [InlineData("SELECT count(*) OVER () FROM numbers")]
    [InlineData("SELECT 1 EXCEPT SELECT n FROM numbers")]
    [InlineData("SELECT 0 IN (SELECT n FROM numbers)")]
    [InlineData("SELECT DISTINCT ROW(repeat('a', 10000), n) FROM generate_series(1, 2000) n")]
    [InlineData("SELECT FROM numbers JOIN generate_series(1, 1000000000) m ON m = n")]
    [InlineData("SELECT FROM (WITH m AS MATERIALIZED (TABLE numbers) SELECT max(n) FROM m) s")]
    [InlineData("SELECT FROM (WITH RECURSIVE r (i) AS (SELECT 1 UNION SELECT i + 1 FROM r) SELECT max(i) FROM r) s")]
    public Task Held_rows_count_against_the_quota(string query) => ExpectWithinLimitsAsync(query, SqlStates.ConfiguredLimitExceeded);

    [Theory]
    [InlineData("SELECT n FROM generate_series(1, 20000) n ORDER BY -n LIMIT 2", "20000 19999")]
    [InlineData("SELECT count(*) FROM generate_series(1, 20000) n JOIN (VALUES (5)) v (m) ON m = n", "1")]
    [InlineData("SELECT count(*) FROM (VALUES (5), (0)) v (m) LEFT JOIN generate_series(1, 20000) n ON m = n", "2")]
    [InlineData("SELECT (SELECT count(*) FROM generate_series(1, 20000) n WHERE n % 4 = m) FROM generate_series(3, 4) m", "5000 0")]
    [InlineData("WITH RECURSIVE r (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r WHERE i < 9000) SELECT max(i) FROM r", "9000")]
    public async Task Rows_that_need_not_be_held_pass_in_little_memory(string sql, string expected)
    {
        _engine.Options = new() { Limits = new() { MemoryBytesMax = 300_000 } };
        Assert.Equal(expected, await _engine.QueryAsync(sql));
        Assert.Equal(0, _engine.Disk.FilesCreated);
    }

    [Theory]
    [InlineData("SELECT count(*) FROM generate_series(1, 1000000000)")]
    [InlineData("SELECT FROM posts a, posts b WHERE a.id + b.id < 0")]
    [InlineData("SELECT FROM posts a WHERE day < 900 AND -1 > ANY (SELECT id + a.id FROM posts)")]
    [InlineData("SELECT max(length(repeat('x', 1000000 + id))) FROM users")]
    [InlineData("WITH RECURSIVE r AS (SELECT 1 UNION ALL SELECT 1 FROM r) SELECT count(*) FROM r")]
    public Task Long_work_yields_so_that_the_host_can_end_it(string sql)
    {
        _engine.YieldsMax = 10;
        return ExpectAsync(sql, SqlStates.QueryCanceled);
    }

    [Fact]
    public async Task A_join_of_many_tables_reads_each_once()
    {
        var joins = Enumerable.Range(1, 40).Select(i => $" JOIN users u{i} ON u{i}.id = u{i - 1}.age");

        Assert.Equal("User1", await _engine.QueryAsync($"SELECT u40.name FROM users u0{string.Concat(joins)} WHERE u0.id = 1"));
        Assert.Equal(41, _engine.Tables.RowsRead);
    }

    [Fact]
    public async Task Nested_subqueries_and_projections_do_not_multiply_the_plan()
    {
        var lookups = Enumerable.Range(0, 30).Aggregate("1", (inner, _) => $"(SELECT age FROM users WHERE id = {inner})");
        var doublings = Enumerable.Range(0, 40).Aggregate("users", (inner, _) => $"(SELECT id + id AS id FROM {inner} u WHERE id = 0)");

        Assert.Equal("1", await _engine.QueryAsync($"SELECT {lookups}"));
        Assert.Equal(30, _engine.Tables.Reads.Count);
        Assert.Equal("0", await _engine.QueryAsync($"SELECT id FROM {doublings} u"));
    }

    [Fact]
    public async Task A_correlated_subquery_that_gives_a_span_runs_once()
    {
        var lookups = Enumerable.Range(0, 6).Aggregate("u.id", (inner, _) => $"(SELECT age FROM users WHERE id = {inner})");

        Assert.Equal("1 2", await _engine.QueryAsync($"SELECT {lookups} FROM users u WHERE id IN (1, 2) ORDER BY 1"));
        Assert.Equal(7, _engine.Tables.Reads.Count);
    }

    [Fact]
    public Task A_long_condition_over_many_tables_is_refused() => ExpectAsync(
        $"SELECT FROM ({string.Join(" UNION ALL ", Enumerable.Repeat("TABLE users", 500))}) u "
            + $"WHERE id IN ({string.Join(", ", Enumerable.Range(0, 3000))})",
        SqlStates.TooComplex);

    private Task ExpectWithinLimitsAsync(string query, string state)
    {
        (_engine.Options, _engine.FileBytesMax) = (new() { Limits = new() { MemoryBytesMax = 100_000 } }, 200_000);
        return ExpectAsync($"WITH numbers AS (SELECT n FROM generate_series(1, 1000000000) n) {query}", state);
    }

    private async Task ExpectAsync(string sql, string state) =>
        Assert.Equal(state, (await Assert.ThrowsAsync<SqlException>(() => _engine.RunAsync(sql))).State);
}
