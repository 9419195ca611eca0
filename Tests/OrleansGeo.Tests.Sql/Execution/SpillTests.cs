using OrleansGeo.Protocol;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Execution;

namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>Statements whose rows do not fit into memory.</summary>
[Long]
public sealed class SpillTests
{
    private const long MemoryBytes = 2 << 20;

    // Equal numbers with different scales show which of them an operator keeps. A tenth of the rows have the same s.
    private const string With = """
        WITH t AS NOT MATERIALIZED (
            SELECT n, n * 7919 % 30011 AS k, CASE WHEN n % 10 = 0 THEN 7 ELSE nullif(n * 31 % 50021, 62) END AS s,
                round(n * 7919 % 20011, n % 3) AS d, md5(n::text) AS m
            FROM generate_series(1, 60000) n)
        """;

    private readonly MemoryEngine _engine = new(new()) { Options = new() { Limits = new() { MemoryBytesMax = 1 << 30 } } };

    [Theory]
    [InlineData("SELECT n, d FROM t ORDER BY d")]
    [InlineData("SELECT n FROM t ORDER BY s DESC, left(m, 1) LIMIT 50000")]
    [InlineData("SELECT n FROM t ORDER BY k % 100 LIMIT 25000")]
    [InlineData("SELECT '9.255.255.0/8'::inet + k, set_masklen('::1'::inet + n, 120)::cidr FROM t ORDER BY 1, n")]
    [InlineData("SELECT DISTINCT d, n % 2 FROM t")]
    [InlineData("SELECT DISTINCT ON (k) k, n FROM t ORDER BY k, m DESC")]
    [InlineData("SELECT DISTINCT ON (s) n FROM t")]
    [InlineData("SELECT d FROM t UNION SELECT k FROM t")]
    [InlineData("SELECT DISTINCT n / 2 FROM generate_series(1, 1000000000) n LIMIT 50000")]
    [InlineData("SELECT 1 FROM generate_series(1, 1000000000) g JOIN t ON k = g AND m <> '' LIMIT 10")]
    [InlineData("SELECT DISTINCT n + 0 / (60000 - n) FROM t LIMIT 59999")]
    [InlineData("SELECT sum(n / 7.0::float8 ORDER BY m), count(DISTINCT m), sum(DISTINCT k / 7.0::float8), sum(DISTINCT d) FROM t")]
    [InlineData("SELECT n % 2, md5(string_agg(DISTINCT left(m, 4), '')), md5(array_agg(k ORDER BY s)::text) FROM t GROUP BY 1 ORDER BY 1")]
    [InlineData("SELECT n, rank() OVER w, lag(m, 20000) OVER w, sum(k) OVER w, cume_dist() OVER w FROM t WINDOW w AS (ORDER BY k)")]
    [InlineData("SELECT n, max(k) OVER (ORDER BY m GROUPS BETWEEN 9000 PRECEDING AND 50 FOLLOWING) FROM t")]
    [InlineData("SELECT n, row_number() OVER (PARTITION BY s ORDER BY m), count(*) OVER () FROM t")]
    [InlineData(", u AS MATERIALIZED (TABLE t) TABLE u UNION ALL TABLE u")]
    [InlineData("SELECT n, k + 20000 IN (SELECT s FROM t), k NOT IN (SELECT n * 2 FROM t) FROM t WHERE n % 50 = 0")]
    [InlineData("SELECT n, (s, k) IN (SELECT k, s FROM t), (nullif(n, 100), m) IN (SELECT n + 1, m FROM t) FROM t WHERE n % 50 = 0")]
    [InlineData("SELECT n, (SELECT max(m) FROM t i WHERE i.s = o.k) FROM t o WHERE n % 50 = 0")]
    public Task Spilled_rows_keep_their_order(string query) => CompareAsync(query, isOrdered: true);

    [Theory]
    [InlineData("SELECT d, count(*), sum(n / 7.0::float8), min(m), avg(k) FROM t GROUP BY d")]
    [InlineData("SELECT s, array_agg(n), count(DISTINCT k % 3), string_agg(m, '' ORDER BY k) FILTER (WHERE n > 9) FROM t GROUP BY s")]
    [InlineData("SELECT n % 50, md5(string_agg(m, '')) FROM t GROUP BY 1")]
    [InlineData("SELECT k FROM t INTERSECT ALL SELECT s FROM t")]
    [InlineData("SELECT s FROM t EXCEPT ALL SELECT k FROM t")]
    [InlineData("SELECT s FROM t EXCEPT SELECT n * 2 FROM t")]
    [InlineData("SELECT a.n, b.n FROM t a JOIN t b ON a.k = b.s")]
    [InlineData("SELECT a.n, b.n FROM t a LEFT JOIN t b ON a.s = b.k AND a.m < b.m")]
    [InlineData("SELECT a.n, b.n FROM t a FULL JOIN t b ON a.s = b.d AND a.n % 2 = b.n % 2")]
    [InlineData("SELECT n FROM t a WHERE EXISTS (SELECT FROM t b WHERE b.s = a.k AND b.m > a.m)")]
    [InlineData("SELECT n FROM t a WHERE NOT EXISTS (SELECT FROM t b WHERE b.k = a.s AND b.m > a.m)")]
    [InlineData("SELECT a.n, b.m FROM t a JOIN t b ON CASE WHEN a.n < 4 THEN 0 ELSE a.n END = b.n / 59000")]
    [InlineData("SELECT a.n, b.n FROM t a JOIN (SELECT n, m FROM t WHERE n < 9) b ON a.m < b.m, t c WHERE c.k = a.n")]
    [InlineData("""
        SELECT * FROM (WITH RECURSIVE r (i) AS (
            SELECT 1 UNION SELECT (i * f + 1) % 70001 FROM r, (VALUES (2), (3)) v (f)) TABLE r) s
        """)]
    [InlineData("SELECT * FROM (WITH RECURSIVE r (i) AS (SELECT 1 UNION SELECT i % 40000 + 1 FROM r) TABLE r) s")]
    [InlineData("SELECT * FROM (WITH RECURSIVE r AS (SELECT n, m FROM t UNION ALL SELECT n - 40000, m FROM r WHERE n > 0) TABLE r) s")]
    public Task Spilled_rows_give_the_same_result(string query) => CompareAsync(query, isOrdered: false);

    [Fact]
    public Task Operators_of_one_statement_share_its_memory() => CompareAsync(
        """
        , u AS MATERIALIZED (SELECT DISTINCT k, m FROM t)
        SELECT m, rank() OVER (ORDER BY c, m) FROM (
            SELECT a.m, count(DISTINCT c.m) c FROM u a JOIN u b USING (k) JOIN t c ON c.m = b.m JOIN u e ON e.m = c.m GROUP BY 1) g
        """,
        isOrdered: false);

    [Fact]
    public Task Values_of_all_representations_return_from_the_file() => CompareAsync(
        """
        SELECT n, 'é😀' || m, repeat(m, n % 40), m::uuid, decode(m, 'hex'), n * interval '1 mon 1 s', d * 1e30, 'NaN'::numeric,
            -n / 3.0::real, jsonb_build_object(m, d, 'a', ARRAY[s]), to_json(m), ARRAY[m, NULL], row_to_json(r), r, ARRAY[r],
            n % 2 = 0, 23::regtype
        FROM (SELECT *, ROW(d, ROW(m, s)) AS r FROM t WHERE n < 4000 ORDER BY m OFFSET 0) s ORDER BY k
        """,
        isOrdered: true);

    [Fact]
    public async Task Partial_groups_of_replicas_spill()
    {
        const string Query = "SELECT day, count(*), sum(author), avg(topic), max(id) FROM posts GROUP BY day ORDER BY day";
        var engine = Blog.Create();
        var expected = await engine.QueryAsync(Query);
        (engine.Tables.AppliesFragments, engine.Tables.BatchRowsMax, engine.WorkBytesMax) = (true, 100, 20_000);

        Assert.Equal(expected, await engine.QueryAsync(Query));
        Assert.NotNull(Assert.Single(engine.Tables.Reads).Fragment?.Grouping);
        Assert.Equal("1000", await engine.QueryAsync("SELECT count(*) FROM (SELECT day FROM posts GROUP BY day) g"));
        Assert.Equal(2, engine.Disk.FilesCreated);
    }

    [Theory]
    [InlineData("SELECT author, count(*) FROM posts GROUP BY author ORDER BY author DESC LIMIT 30")]
    [InlineData("SELECT author, max(day) FROM posts GROUP BY day, author ORDER BY author, day LIMIT 200")]
    [InlineData("SELECT author, string_agg(repeat('x', 99), '') FROM posts GROUP BY author ORDER BY author DESC LIMIT 30")]
    [InlineData("SELECT u.id, p.author FROM users u LEFT JOIN posts p ON p.author = u.age ORDER BY u.id DESC LIMIT 150")]
    [InlineData("SELECT id, g FROM posts LEFT JOIN generate_series(1, (SELECT 2500)) g ON g = id * 7 % 2900 ORDER BY id DESC LIMIT 1100")]
    public async Task Plans_without_a_sort_keep_the_order_of_their_index(string query)
    {
        var engine = Blog.Create();
        var expected = await engine.QueryAsync(query);
        Assert.DoesNotContain("Sort", await engine.QueryAsync($"EXPLAIN {query}"), StringComparison.Ordinal);
        engine.WorkBytesMax = 3_000;

        Assert.Equal(expected, await engine.QueryAsync(query));
        Assert.Equal(1, engine.Disk.FilesCreated);
    }

    [Fact]
    public async Task A_lateral_join_spills_the_rows_of_its_subqueries()
    {
        const string Query = "SELECT u.id, p.id FROM users u, LATERAL (SELECT id FROM posts WHERE day > u.id + 600 OFFSET 1) p";
        var engine = Blog.Create();
        var expected = await engine.QueryAsync(Query);
        engine.WorkBytesMax = MemoryBytes;

        Assert.Equal(expected, await engine.QueryAsync(Query));
        Assert.Equal(1, engine.Disk.FilesCreated);
    }

    [Fact]
    public async Task A_subquery_that_runs_often_reuses_its_pages()
    {
        (_engine.WorkBytesMax, _engine.FileBytesMax) = (50_000, 200_000);
        Assert.Equal(
            "200",
            await _engine.QueryAsync("""
                SELECT count((SELECT DISTINCT md5(n::text) FROM generate_series(m, m + 999) n ORDER BY 1 OFFSET 500 LIMIT 1))
                FROM generate_series(1, 200) m
                """));
        Assert.Equal(1, _engine.Disk.FilesCreated);
    }

    // The engine asserts after each statement that its file is closed.
    [Theory]
    [InlineData(SqlStates.DivisionByZero)]
    [InlineData(SqlStates.QueryCanceled)]
    [InlineData(SqlStates.DiskFull)]
    [InlineData(SqlStates.IoError)]
    public async Task A_statement_that_fails_removes_its_file(string state)
    {
        var accesses = 0;
        (_engine.WorkBytesMax, _engine.YieldsMax) = (100_000, state == SqlStates.QueryCanceled ? 10 : 20_000);
        _engine.Disk.CapacityBytes = state == SqlStates.DiskFull ? 300_000 : long.MaxValue;
        _engine.Disk.OnAccess = () => accesses += state == SqlStates.IoError && accesses == 9 ? throw new IOException() : 1;

        var failure = await Assert.ThrowsAsync<SqlException>(() => _engine.RunAsync($"{With} SELECT 1 / (60000 - n) FROM t ORDER BY m"));

        Assert.Equal((state, 1), (failure.State, _engine.Disk.FilesCreated));
        Assert.InRange(_engine.Disk.LargestFileBytes, 1, _engine.Disk.CapacityBytes);
    }

    [Fact]
    public async Task A_statement_ends_when_others_fill_the_disk_after_its_last_write()
    {
        _engine.WorkBytesMax = MemoryBytes;
        var failure = await Assert.ThrowsAsync<SqlException>(async () =>
        {
            await foreach (var _ in _engine.Prepare($"{With} SELECT n, repeat(m, 99) FROM (SELECT * FROM t ORDER BY m OFFSET 0) s")
                .RunAsync(_engine.Tables, _engine.Sink, _engine))
            {
                _engine.Disk.CapacityBytes = 0;
            }
        });

        Assert.Equal(SqlStates.DiskFull, failure.State);
        Assert.Empty(_engine.Disk.Open);
    }

    [Fact]
    public void The_statements_of_a_node_share_one_quota()
    {
        var (quota, page) = (new SpillQuota(new() { Disk = _engine.Disk, NodeBytesMax = 1_000_000 }), new byte[400_000]);
        using StatementFile first = new(quota, null), second = new(quota, null), third = new(quota, null);
        first.Write(page);
        second.Write(page);

        Assert.StartsWith("a statement", Assert.Throws<SqlException>(() => first.Write(page)).Message, StringComparison.Ordinal);
        Assert.Equal(SqlStates.ConfiguredLimitExceeded, Assert.Throws<SqlException>(() => third.Write(page)).State);
        second.Dispose();
        third.Write(page);
    }

    [Fact]
    public void Equal_pages_at_one_offset_are_encrypted_differently()
    {
        using var file = new StatementFile(new(new() { Disk = _engine.Disk }), null);
        var first = file.Write("a secret"u8);
        var stored = _engine.Disk.Open[0].ToArray();
        file.Free(first);

        Assert.Equal(first.Offset, file.Write("a secret"u8).Offset);
        Assert.NotEqual(stored, _engine.Disk.Open[0].ToArray());
        Assert.Equal(-1, stored.AsSpan().IndexOf("secret"u8));
    }

    [Fact]
    public void A_file_in_a_folder_has_no_name_that_a_crash_could_leave()
    {
        var folder = Directory.CreateTempSubdirectory();
        using var file = new TemporaryFolder(folder.FullName, FreeBytesMin: 0).CreateFile();
        file.Write("rows"u8);

        Assert.Empty(folder.GetFiles());
        folder.Delete();
    }

    private async Task CompareAsync(string query, bool isOrdered)
    {
        var expected = await RowsAsync();
        Assert.Equal(0, _engine.Disk.FilesCreated);
        _engine.WorkBytesMax = MemoryBytes;

        Assert.Equal(expected, await RowsAsync());
        Assert.Equal(1, _engine.Disk.FilesCreated);

        // Each statement also reports one slice for the batches between its operators.
        Assert.InRange(_engine.PeakBytes - StatementRun.SliceWorkBytes, 1, 2 * MemoryBytes);

        async Task<List<string>> RowsAsync()
        {
            var rows = (await _engine.RunAsync($"{With} {query}")).Rows.Select(static row => string.Join(',', row));
            return [.. isOrdered ? rows : rows.Order(StringComparer.Ordinal)];
        }
    }
}
