namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>
/// Each read can cost a round trip between regions, so these tests fix the reads and rows of the usual shapes of queries.
/// </summary>
public sealed class ReadCountTests
{
    private readonly MemoryEngine _engine = Blog.Create();

    [Theory]
    [InlineData("SELECT name FROM users WHERE id = 7", "User7", 1, 1)]
    [InlineData("SELECT id FROM users WHERE id = 7.0", "7", 1, 1)]
    [InlineData("SELECT id FROM users WHERE id = 7.5", "", 0, 0)]
    [InlineData("SELECT id FROM users WHERE id > 5 AND id < 3", "", 0, 0)]
    [InlineData("SELECT id FROM users WHERE lower(name) = lower('USER7')", "7", 1, 1)]
    [InlineData("SELECT count(*) FROM users WHERE name LIKE 'User29%'", "11", 1, 11)]
    [InlineData("SELECT count(*) FROM users WHERE starts_with(name, 'User29')", "11", 1, 11)]
    [InlineData("SELECT count(*) FROM users WHERE name ^@ 'User29_'", "0", 1, 11)]
    [InlineData("SELECT count(*) FROM users WHERE name ~ '^User29[0-4]$'", "5", 1, 11)]
    [InlineData("SELECT count(*) FROM users WHERE name ~ '^(User)291?'", "11", 1, 11)]
    [InlineData("SELECT count(*) FROM users WHERE name SIMILAR TO 'User29(1|2)'", "2", 1, 11)]
    [InlineData("SELECT count(*) FROM users WHERE name ~ '^User299|r10$'", "2", 1, 300)]
    [InlineData("SELECT count(*) FROM users WHERE age IS NULL", "3", 1, 3)]
    [InlineData("SELECT count(*) FROM comments WHERE post IN (1, 2, 2) AND line = ANY ('{0,5}')", "2", 1, 2)]
    [InlineData("WITH u AS (SELECT * FROM users) SELECT age FROM u WHERE id = 7", "7", 1, 1)]
    [InlineData("SELECT max(day) FROM posts WHERE author = 5", "901", 1, 1)]
    [InlineData("SELECT day FROM posts WHERE id = (SELECT max(id) FROM users)", "99", 2, 2)]
    public Task Conditions_become_spans(string sql, string expected, int reads, int rowsMax) => CheckAsync(sql, expected, reads, rowsMax);

    [Theory]
    [InlineData("SELECT id FROM posts ORDER BY id LIMIT 2 OFFSET 3", "3 4", 1, 5)]
    [InlineData("SELECT day FROM posts WHERE author = 5 ORDER BY day DESC LIMIT 2", "901 801", 1, 2)]
    [InlineData("SELECT id FROM posts WHERE (day, id) < (10, 31) ORDER BY day DESC, id DESC LIMIT 3", "30 29 28", 1, 20)]
    [InlineData("SELECT age FROM users ORDER BY age LIMIT 2", "1 2", 1, 10)]
    [InlineData("SELECT age FROM users ORDER BY age DESC LIMIT 4", "   299", 2, 7)]
    [InlineData("SELECT u.name FROM users u JOIN posts p ON p.author = u.id ORDER BY p.id DESC LIMIT 2", "User299 User298", 2, 4)]
    public Task A_page_by_index_ends_early(string sql, string expected, int reads, int rowsMax) =>
        CheckAsync(sql, expected, reads, rowsMax);

    [Theory]
    [InlineData("SELECT count(*) FROM posts p, users u WHERE p.author = u.id AND u.name = 'User7'", "10", 2, 11)]
    [InlineData("SELECT count(u.id) FROM posts p LEFT JOIN users u ON u.id = p.author WHERE p.id < 600", "600", 4, 1200)]
    [InlineData("SELECT count(*) FROM posts p JOIN users u ON u.id = p.author", "3000", 2, 3300)]
    [InlineData("SELECT count(*) FROM posts WHERE author IN (SELECT author FROM comments WHERE post = 3)", "20", 2, 22)]
    [InlineData("SELECT count(*) FROM posts p, unnest(ARRAY[1, 2]) wanted WHERE p.id = wanted", "2", 1, 2)]
    [InlineData("SELECT id FROM posts p WHERE day = 166 AND NOT EXISTS (SELECT FROM comments WHERE post = p.id)", "500", 2, 7)]
    [InlineData("SELECT sum(n) FROM users JOIN (SELECT author, count(*) n FROM posts GROUP BY 1) p ON author = id WHERE id < 5",
        "50", 2, 55)]
    [InlineData("""
        SELECT p.id FROM users u LEFT JOIN (SELECT * FROM (SELECT *, row_number() OVER (PARTITION BY author ORDER BY day DESC) n
        FROM posts) r
        WHERE n <= 1) p ON p.author = u.id WHERE u.id BETWEEN 1 AND 2 ORDER BY 1
        """, "2701 2702", 2, 22)]
    public Task Joins_look_up_many_rows_at_once(string sql, string expected, int reads, int rowsMax) =>
        CheckAsync(sql, expected, reads, rowsMax);

    [Fact]
    public Task Connected_tables_are_joined_before_a_cross_product() => CheckAsync(
        "SELECT count(*) FROM users a, users b, posts p WHERE a.id < 50 AND p.id = b.age AND p.topic = b.id", "300", reads: 3,
            rowsMax: 3350);

    [Fact]
    public Task A_long_chain_of_joins_is_followed_from_its_restricted_table()
    {
        var tables = string.Join(", ", Enumerable.Range(0, 12).Select(i => $"users u{i}"));
        var chain = string.Concat(Enumerable.Range(0, 11).Select(i => $" AND u{i}.id = u{i + 1}.age"));
        return CheckAsync($"SELECT u0.name FROM {tables} WHERE u11.id = 7{chain}", "User7", reads: 12, rowsMax: 12);
    }

    [Theory]
    [InlineData("SELECT sum((SELECT count(*) FROM posts WHERE author = u.id)) FROM users u", "3000", 3, 3300)]
    [InlineData("SELECT sum((SELECT count(*) FROM comments WHERE author = u.id)) FROM users u", "1000", 2, 1300)]
    [InlineData("SELECT sum((SELECT count(*) FROM posts p JOIN comments ON post = p.id WHERE p.author = u.id)) FROM users u WHERE id < 9",
        "36", 3, 135)]
    [InlineData("SELECT count(*) FROM users u, LATERAL (SELECT FROM posts WHERE author = u.id ORDER BY day DESC LIMIT 2) p", "600", 3, 900)]
    [InlineData("SELECT (SELECT count(*) FROM posts WHERE author = u.id) FROM users u ORDER BY -id LIMIT 2", "10 10", 2, 320)]
    [InlineData("SELECT count(*) FROM posts WHERE topic NOT IN (SELECT line FROM comments)", "2142", 2, 4000)]
    [InlineData("WITH u AS (SELECT id FROM users) SELECT count(*) FROM u a JOIN u b USING (id)", "300", 1, 300)]
    [InlineData("SELECT CASE WHEN id > 9 THEN (SELECT count(*) FROM posts) ELSE 0 END FROM users WHERE id = 1", "0", 1, 1)]
    [InlineData("""
        WITH RECURSIVE chain AS (SELECT 299 AS id UNION SELECT post FROM comments JOIN chain ON author = chain.id)
        SELECT count(*) FROM chain
        """, "500", 1, 1000)]
    public Task Subqueries_share_their_reads(string sql, string expected, int reads, int rowsMax) =>
        CheckAsync(sql, expected, reads, rowsMax);

    // No post has the author -1, so the read for each user lasts until the shared one ends.
    [Theory]
    [InlineData(", LATERAL (SELECT FROM posts WHERE author = a ORDER BY day DESC LIMIT 1) p")]
    [InlineData("WHERE (SELECT max(day) FROM posts WHERE author = a) >= 0")]
    public Task A_limit_ends_its_span_also_in_a_nested_subquery(string rest) => CheckAsync(
        $"SELECT sum((SELECT count(*) FROM unnest(ARRAY[u.id, u.id + 1, -1]) a {rest})) FROM users u WHERE id < 20", "40", 2, 41);

    [Fact]
    public async Task Spans_follow_from_parameters_and_only_needed_columns_are_read()
    {
        var ids = (SqlType.Integer.ToArray(), SqlValue.Array([SqlValue.Int64(9), default, SqlValue.Int64(3)]));

        Assert.Equal("1 3", await _engine.QueryAsync("SELECT day FROM posts WHERE id = ANY ($1) ORDER BY 1", ids));

        var read = Assert.Single(_engine.Tables.Reads);
        Assert.Equal([3, 9], read.Spans.Select(span => span.Prefix[0].AsInt64));
        Assert.Equal([0, 2], read.Columns.ToArray());
    }

    [Theory]
    [InlineData("SELECT count(*) FROM posts WHERE author = 1", true)]
    [InlineData("SELECT 1", true)]
    [InlineData("SELECT * FROM users ORDER BY age LIMIT 5", false)]
    [InlineData("SELECT * FROM generate_series(1, 900) n JOIN posts ON id = n", false)]
    [InlineData("SELECT * FROM users UNION ALL SELECT * FROM users", false)]
    public void A_plan_knows_whether_it_reads_only_once(string sql, bool expected) =>
        Assert.Equal(expected, _engine.Prepare(sql).ReadsAtMostOnce);

    [Fact]
    public async Task Explain_shows_indexes_spans_filters_and_full_scans()
    {
        _engine.Options = new() { DescribeScan = scan => $"Regions of {scan.Table.Name}" };
        _engine.Tables.SampledRowsMax = 3_000;

        var result = await _engine.RunAsync("""
            EXPLAIN (ANALYZE, TIMING OFF) SELECT u.name, (SELECT count(*) FROM comments c WHERE c.author = u.id)
            FROM posts p JOIN users u ON u.id = p.author WHERE p.day > 990 AND p.topic <> 1 ORDER BY p.day DESC LIMIT 2
            """);

        Assert.Equal([("QUERY PLAN", "text")], result.Columns);
        var text = string.Join('\n', result.Rows.Select(row => row[0]));
        Assert.Equal("""
            Compute (estimated: 2) (rows: 2) (read: 1004, round trips: 0)
              Values: (subquery 1)
              -> Limit (estimated: 2) (rows: 2) (read: 4, round trips: 0)
                   Count: 2
                   -> Look-up join (inner) (estimated: 23) (rows: 2) (read: 4, round trips: 0)
                        On: u.id = p.author
                        -> Scan posts p by index posts_day (estimated: 23) (rows: 2) (read: 2, round trips: 0)
                             Spans: day > 990
                             Order: descending
                             Regions of posts
                             At replicas: filter
                             Filter: p.day > 990 AND p.topic <> 1
                        -> Scan users u by primary key (estimated: 1) (rows: 2) (runs: 2, read: 2, round trips: 0)
                             Spans: id = p.author
                             Regions of users
            Subquery 1, for batches of outer rows
              -> Aggregate (estimated: 1) (rows: 2) (runs: 2, read: 1000, round trips: 0)
                   Functions: count(*)
                   -> Cache (estimated: 3) (rows: 6) (runs: 2, read: 1000, round trips: 0)
                        Keys: c.author
                        Filter: c.author = u.id
                        -> Scan comments c by primary key (estimated: 1000) (rows: 1000) (read: 1000, round trips: 0)
                             Regions of comments
                             Warning: full scan of comments
            """, text);
    }

    private async Task CheckAsync(string sql, string expected, int reads, int rowsMax)
    {
        var actual = await _engine.QueryAsync(sql);
        var (actualReads, rows) = (_engine.Tables.Reads.Count, _engine.Tables.RowsRead);
        var plan = string.Join('\n', (await _engine.RunAsync($"EXPLAIN {sql}")).Rows.Select(row => row[0]));
        Assert.True(
            (actual, actualReads) == (expected, reads) && rows <= rowsMax, $"'{actual}' in {actualReads} reads of {rows} rows:\n{plan}");
    }
}
