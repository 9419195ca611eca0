using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Tests.Sql.Execution;

namespace OrleansGeo.Tests.Sql.Writing;

/// <summary>Tests the reads, limits and descriptions of writes, and the rules that PostgreSQL does not have.</summary>
public sealed class WriteTests
{
    private readonly MemoryEngine _engine = Blog.Create();

    public WriteTests()
    {
        var uuid = TextDefaults.Evaluated("gen_random_uuid()", SqlType.Uuid);
        var rowid = new SqlColumn("rowid", SqlType.Uuid, false) { IsHidden = true, Default = uuid };
        _engine.Tables.Add(new("notes", [new("body", SqlType.Text, true), rowid, new("createdAt", SqlType.Integer, true)], [1], []), []);
        var id = new SqlColumn("id", SqlType.Integer, false) { Default = new ColumnDefault.Sequence(IsAlways: false) };
        var n = new SqlColumn("n", SqlType.Integer, true);
        var half = new SqlColumn("half", SqlType.Integer, true) { Default = TextDefaults.Computed("n / 2", [id, n]) };
        _engine.Tables.Add(new("items", [id, n, new("t", SqlType.Text, true), half], [0], []), []);
        var random = new Prng(1);
        _engine.CreateContext = () => new() { Random = random };
    }

    [Theory]
    [InlineData("UPDATE posts SET topic = day WHERE id = 7", 1, 1, 1)]
    [InlineData("DELETE FROM posts WHERE author = 7", 10, 1, 10)]
    [InlineData("UPDATE posts SET topic = age FROM users u WHERE u.id = author AND name = 'User7'", 10, 2, 11)]
    [InlineData("DELETE FROM comments USING posts p WHERE p.id = post AND day = 1", 6, 2, 9)]
    [InlineData("UPDATE users u SET (age, name) = (SELECT max(day), 'x' || u.id FROM posts WHERE author = u.id) WHERE id < 9", 9, 2, 18)]
    [InlineData("INSERT INTO comments VALUES (1, 2, 3)", 1, 0, 0)]
    [InlineData("INSERT INTO users VALUES (1, 'a'), (400, 'USER2'), (401, 'b') ON CONFLICT DO NOTHING", 1, 2, 2)]
    [InlineData("INSERT INTO comments SELECT id, 1, 0 FROM users ON CONFLICT (post, line) DO UPDATE SET author = 1", 300, 3, 600)]
    [InlineData("INSERT INTO notes VALUES ('a'), ('b') ON CONFLICT DO NOTHING", 2, 0, 0)]
    public async Task A_write_reads_only_the_rows_that_it_needs(string sql, int changed, int reads, int rows)
    {
        var result = await _engine.RunAsync(sql);

        Assert.Equal((changed, reads, rows), ((int)result.ChangedRows!, _engine.Tables.Reads.Count, _engine.Tables.RowsRead));
    }

    [Theory]
    [InlineData("UPDATE posts SET topic = day WHERE id = 7", "0 2 5")]
    [InlineData("DELETE FROM posts WHERE id = 7 RETURNING topic", "0 3 5")]
    [InlineData("TRUNCATE posts", "5")]
    [InlineData("UPDATE items SET t = 'a'", "5")]
    [InlineData("INSERT INTO posts VALUES (1, 1, 1, 1) ON CONFLICT (id) DO UPDATE SET day = posts.topic", "0 3 5")]
    public async Task A_write_reads_only_the_columns_that_it_needs(string sql, string columns)
    {
        await _engine.RunAsync(sql);

        Assert.Equal(columns, string.Join(' ', Assert.Single(_engine.Tables.Reads).Columns));
    }

    [Theory]
    [InlineData("SELECT * FROM notes", "a,1")]
    [InlineData("SELECT n.*, rowid IS NULL, y FROM notes n (x, y)", "a,1,f,1")]
    [InlineData("SELECT count(*) FROM notes a NATURAL JOIN (SELECT gen_random_uuid() AS rowid, 'a' AS body) b", "1")]
    [InlineData("SELECT * FROM notes a JOIN notes b USING (body) WHERE a.rowid = b.rowid", "a,1,1")]
    [InlineData("SELECT *, rowid IS NULL FROM (notes CROSS JOIN (SELECT 2) s) j (x, y, z)", "a,1,2,f")]
    [InlineData("UPDATE notes SET createdAt = 2 RETURNING *", "a,2")]
    [InlineData("INSERT INTO notes (rowid, createdAt) VALUES (gen_random_uuid(), 3) RETURNING *", ",3")]
    public async Task Only_its_name_finds_a_hidden_column(string sql, string expected)
    {
        await _engine.RunAsync("INSERT INTO notes VALUES ('a', 1)");

        Assert.Equal(expected, await _engine.QueryAsync(sql));
    }

    [Theory]
    [InlineData("UPSERT INTO items (id, n) VALUES (1, 8), (2, 6) RETURNING *", "1,8,a,4 2,6,,3")]
    [InlineData("UPSERT INTO items VALUES (1, 8) RETURNING *", "1,8,,4")]
    [InlineData("UPSERT INTO items (id) SELECT 1 RETURNING *", "1,2,a,1")]
    public async Task Upsert_assigns_the_listed_columns(string sql, string expected)
    {
        await _engine.RunAsync("INSERT INTO items VALUES (1, 2, 'a')");

        Assert.Equal(expected, await _engine.QueryAsync(sql));
    }

    [Fact]
    public async Task A_row_may_take_the_key_that_another_gives_up() =>
        Assert.Equal(300, (await _engine.RunAsync("UPDATE users SET id = id + 1")).ChangedRows);

    [Theory]
    [InlineData("INSERT INTO notes DEFAULT VALUES", true)]
    [InlineData("INSERT INTO notes SELECT name FROM users WHERE id = 1", true)]
    [InlineData("INSERT INTO notes (rowid) VALUES (gen_random_uuid()), (DEFAULT)", true)]
    [InlineData("INSERT INTO notes (rowid) VALUES (DEFAULT), ('00000000-0000-0000-0000-000000000001')", false)]
    [InlineData("INSERT INTO notes (rowid) VALUES ((SELECT gen_random_uuid()))", false)]
    [InlineData("INSERT INTO notes (rowid) SELECT gen_random_uuid()", false)]
    [InlineData("WITH a AS (INSERT INTO notes DEFAULT VALUES RETURNING rowid) UPDATE notes SET rowid = (TABLE a)", false)]
    public async Task Only_a_new_uuid_for_one_row_counts_as_random(string sql, bool isRandom)
    {
        await _engine.RunAsync(sql);

        var inserts = _engine.Sink.Changes!.Cast<RowChange.Insert>();
        Assert.All(inserts, insert => Assert.Equal(isRandom ? "1" : "", string.Concat(insert.RandomColumns)));
    }

    [Theory]
    [InlineData("INSERT INTO items (n, t) VALUES ", "(#, 'row #')", "")]
    [InlineData("INSERT INTO items VALUES ", "(nextval('items_id_seq'), #)", " ON CONFLICT DO NOTHING")]
    public async Task A_long_list_of_values_takes_its_ids_in_few_calls(string start, string row, string end)
    {
        var count = end.Length == 0 ? 20_000 : 3_000;
        await _engine.RunAsync(start + string.Join(", ", Enumerable.Range(1, count).Select(n => row.Replace("#", $"{n}"))) + end);

        Assert.Equal((count / 1_024) + 1, _engine.Sink.SequenceCalls);
        Assert.Equal($"{count}", await _engine.QueryAsync("SELECT count(*) FROM items WHERE id = n"));
    }

    [Theory]
    [InlineData("INSERT INTO items (n) SELECT generate_series(1, 1000000000)")]
    [InlineData("UPDATE posts SET topic = 1")]
    [InlineData("TRUNCATE posts")]
    public async Task Changes_count_against_their_limit_of_memory(string sql)
    {
        _engine.Options = new() { Limits = new() { ChangedBytesMax = 300_000 } };

        await ExpectAsync(sql, SqlStates.LimitExceeded);
    }

    [Fact]
    public Task A_long_write_yields_so_that_the_host_can_end_it()
    {
        _engine.YieldsMax = 3;
        return ExpectAsync("WITH w AS (INSERT INTO items (n) SELECT generate_series(1, 1000000000)) SELECT 1", SqlStates.QueryCanceled);
    }

    [Theory]
    [InlineData("INSERT INTO items SELECT id FROM users AS OF SYSTEM TIME '-1s'")]
    [InlineData("WITH w AS (DELETE FROM items) SELECT 1 AS OF SYSTEM TIME '-1s'")]
    [InlineData("DELETE FROM items AS OF SYSTEM TIME '-1s'")]
    [InlineData("UPDATE items SET n = 1 FROM users AS OF SYSTEM TIME '-1s'")]
    [InlineData("SELECT nextval('items_id_seq') AS OF SYSTEM TIME '-1s'")]
    [InlineData("SELECT FROM items AS OF SYSTEM TIME '-1s' FOR UPDATE")]
    public Task The_past_cannot_be_written(string sql) => ExpectAsync(sql, SqlStates.ReadOnlyTransaction);

    [Theory]
    [InlineData("SELECT 1 FROM users", "SELECT; first ; writes ; uses users")]
    [InlineData("SELECT 1 FROM users FOR SHARE", "SELECT; first ; writes ; uses users; locks")]
    [InlineData("SELECT nextval('items_id_seq')", "SELECT; first ; writes ; uses items; sequences")]
    [InlineData("INSERT INTO items VALUES (1)", "INSERT 1; first items; writes items; uses items")]
    [InlineData("INSERT INTO items (n) SELECT id FROM users", "INSERT 300; first items; writes items; uses items users; sequences")]
    [InlineData("WITH w AS (DELETE FROM notes) UPDATE items SET n = 1", "UPDATE 0; first notes; writes items notes; uses items notes")]
    [InlineData("WITH w AS (DELETE FROM users) SELECT 1", "SELECT; first users; writes users; uses users")]
    [InlineData("TRUNCATE items RESTART IDENTITY", "TRUNCATE TABLE; first items; writes items; uses items; sequences")]
    [InlineData("EXPLAIN INSERT INTO items DEFAULT VALUES", "EXPLAIN; first items; writes ; uses items")]
    [InlineData("EXPLAIN ANALYZE DELETE FROM users", "EXPLAIN; first users; writes users; uses users")]
    public async Task A_statement_describes_its_effects(string sql, string expected)
    {
        static string Names(ImmutableArray<SqlTable> tables) => string.Join(' ', tables.Select(table => table.Name).Order());
        var statement = SqlParser.Parse(sql)[0];
        var first = ((statement as ExplainStatement)?.Statement ?? (QueryStatement)statement).FirstWritten;
        var query = _engine.Prepare(sql);

        await _engine.RunAsync(query);

        var tag = $"{query.Command} {query.ChangedRows}".Trim();
        Assert.Equal(expected, $"{tag}; first {first?.Name.Text}; writes {Names(query.WrittenTables)}; "
            + $"uses {Names(query.Tables)}{(query.UsesSequences ? "; sequences" : "")}{(query.LocksRows ? "; locks" : "")}");
    }

    [Fact]
    public async Task A_statement_can_run_again_with_its_parameters()
    {
        var query = _engine.Prepare(
            "WITH w AS (INSERT INTO items (id, n) VALUES (1, $1) ON CONFLICT (id) DO UPDATE SET n = items.n + $2 RETURNING n) TABLE w",
            (SqlType.Unknown, SqlValue.Text("5")), (SqlType.BigInt, SqlValue.Int64(2)));

        Assert.Equal("5", (await _engine.RunAsync(query)).Rows[0][0]);
        Assert.Equal("7", (await _engine.RunAsync(query)).Rows[0][0]);
    }

    [Fact]
    public async Task Explain_writes_only_with_analyze()
    {
        const string Upsert = "INSERT INTO items (t) VALUES (1), (2) ON CONFLICT (id) DO UPDATE SET t = items.t || 1";
        _engine.Options = new() { DescribeScan = scan => $"Regions of {scan.Table.Name}" };
        await _engine.RunAsync($"EXPLAIN {Upsert}");
        Assert.Equal((null, 0), (_engine.Sink.Changes, _engine.Sink.SequenceCalls));

        var result = await _engine.RunAsync($"EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF) {Upsert}");

        Assert.Equal(2, _engine.Sink.Changes!.Count);
        Assert.Equal("""
            Insert into items (rows: 2) (read: 0, round trips: 0)
              Update conflicts on: items_pkey
              Set: t
              Regions of items
              -> Compute (rows: 2) (read: 0, round trips: 0)
                   Values: CASE WHEN updates THEN items.t || 1 ELSE NULL END
                   -> Compute (rows: 2) (read: 0, round trips: 0)
                        Values: items.row IS NOT NULL
                        -> Lateral join (left) (rows: 2) (read: 0, round trips: 0)
                             -> Compute (rows: 2) (read: 0, round trips: 0)
                                  Values: NULL
                                  -> Compute (rows: 2) (read: 0, round trips: 0)
                                       Values: nextval('items_id_seq')::integer
                                       -> Values: 2 rows (rows: 2) (read: 0, round trips: 0)
                             -> Scan items by primary key (rows: 0) (runs: 2, read: 0, round trips: 0)
                                  Spans: id = id
                                  Regions of items
                                  Filter: items.id = id
            """, string.Join('\n', result.Rows.Select(row => row[0])));
    }

    private async Task ExpectAsync(string sql, string state)
    {
        Assert.Equal(state, (await Assert.ThrowsAsync<SqlException>(() => _engine.RunAsync(sql))).State);
        Assert.Null(_engine.Sink.Changes);
    }
}
