using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests results above 16 MiB in transactions.</summary>
[Long]
public sealed class LargeResultTests
{
    private const int Rows = 4_000;
    private const string Large = "SELECT id, repeat('x', 10000) FROM items";

    private readonly LockStory _story = new();

    public LargeResultTests()
    {
        Must($"INSERT INTO items (id) SELECT generate_series(5, {Rows})");
        _story.Host.RunFor(2_000);
    }

    [Theory]
    [InlineData(1, Serializable, false)]
    [InlineData(Europe, ReadCommitted, false)]
    [InlineData(Europe, Serializable, true)]
    public void A_large_result_shows_the_writes_of_its_block_which_continues(int node, string level, bool isOptimistic)
    {
        var connection = new SimSqlConnection(_story.Host.StoreOf(new(node))!, SqlHost.Database, isOptimistic);
        var idle = $"SET LOCAL {SessionSettings.IdleTimeout} = '2s'";
        Assert.Equal("", _story.Send(connection, $"BEGIN ISOLATION LEVEL {level}; {idle}; DELETE FROM items WHERE id > {Rows - 10}"));

        Assert.Equal(Rows - 10, Count(node, Begin(connection, Large)));

        Assert.Equal(($"{Rows - 10}", ""), (_story.Send(connection, "SELECT count(*) FROM items"), _story.Send(connection, "COMMIT")));
    }

    [Theory]
    [InlineData(Serializable, false)]
    [InlineData(ReadCommitted, false)]
    [InlineData(Serializable, true)]
    public void A_cursor_collects_a_large_result_from_the_node_of_its_block(string level, bool isOptimistic)
    {
        var connection = new SimSqlConnection(_story.Host.StoreOf(new(Europe))!, SqlHost.Database, isOptimistic);
        connection.Session.Link!.Port = new FileInMemory();
        var declare = "DECLARE c CURSOR FOR SELECT id, repeat('x', 3000) FROM items ORDER BY id";
        Assert.Equal("", _story.Send(connection, $"BEGIN ISOLATION LEVEL {level}; DELETE FROM items WHERE id > {Rows - 10}; {declare}"));
        Assert.Equal("", _story.Send(connection, $"DELETE FROM items WHERE id > {Rows - 20}"));
        _story.Host.RunFor(2_000);

        Assert.StartsWith($"{Rows - 10} xxx", _story.Send(connection, "FETCH LAST c; COMMIT"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_large_result_of_a_temporary_table_does_not_show_later_writes()
    {
        var connection = new SimSqlConnection(_story.Host.StoreOf(new(1))!, SqlHost.Database)
        {
            Options = SqlHost.Patient with { Link = new(0, static () => { }, static () => { }) },
        };
        Assert.Equal("", _story.Send(connection, "CREATE TEMP TABLE items AS SELECT id FROM items"));
        Assert.Equal(Rows, Count(1, Begin(connection, Large)));

        Assert.Equal("", _story.Send(connection, "BEGIN; DROP TABLE items; CREATE TEMP TABLE items AS SELECT id FROM public.items"));
        Assert.Equal("", _story.Send(connection, $"SET {LargeWriteRules.AlwaysSetting} = on; INSERT INTO items VALUES (0), (0), (0)"));
        var first = Begin(connection, Large);
        Assert.Equal("", _story.Send(connection, "INSERT INTO items SELECT generate_series(1, 9)"));
        Assert.Equal(Rows + 3, Count(1, first));
    }

    [Fact]
    public void A_FETCH_that_is_cancelled_at_its_last_rows_ends_its_cursor()
    {
        using var cancellation = new CancellationTokenSource();
        var connection = new SimSqlConnection(_story.Host.StoreOf(new(1))!, SqlHost.Database);
        connection.Session.Link!.Port = new FileInMemory(onEnd: cancellation.Cancel);
        _story.Send(connection, "DECLARE c CURSOR WITH HOLD FOR SELECT repeat('x', 100000) FROM generate_series(1, 200)");

        var piece = SendPausing(connection, "FETCH ALL c", skipped: 0).Results.Single();
        while (piece is { Encoded.Rest: [_, ..] rest })
        {
            piece = _story.Host.Ask(1, store => store.FetchSqlRowsAsync(SqlHost.Database, rest, false, SqlHost.Patient, cancellation.Token))
                .Value;
        }

        _story.Host.RunFor(100);
        Assert.Null(piece);
        Assert.Equal("55000", _story.Send(connection, "FETCH c"));
    }

    [Fact]
    [ShowsPlantedBug(LargeResult.BugSkipsReads, "a commit has relied on an outdated row")]
    public void The_pieces_are_of_one_timestamp_and_the_commit_checks_all()
    {
        // A replica returns tens of thousands of small rows at once, so the last row must be far behind the first 16 MiB.
        const int Last = 15 * Rows;
        Must($"INSERT INTO items (id) SELECT generate_series({Rows + 1}, {Last})");
        var far = _story.Begin(Europe, Serializable, "UPDATE items SET n = 1 WHERE id = 1");
        var first = Begin(far, "SELECT id, repeat('x', 1500) FROM items");
        Must($"DELETE FROM items WHERE id = {Last}");

        Assert.Equal(Last, Count(Europe, first));
        Assert.True(_story.Send(far, "COMMIT") == "40001", "a commit has relied on an outdated row");
    }

    [Fact]
    public void The_commit_checks_the_rows_that_a_limit_has_chosen()
    {
        Must("CREATE TABLE pairs (a int, id int, n int, PRIMARY KEY (a, id))");
        Must("INSERT INTO pairs SELECT a, id, 0 FROM generate_series(1, 2) a, generate_series(1, 12000) id");
        var far = _story.Begin(Europe, Serializable, "UPDATE items SET n = 1 WHERE id = 1");
        var first = Begin(far, "SELECT a, repeat('x', 10000) FROM pairs WHERE a IN (1, 2) AND n = 0 LIMIT 2000");
        Must("UPDATE pairs SET n = 1 WHERE a = 2 AND id = 1");

        Assert.Equal((2_000, "40001"), (Count(Europe, first), _story.Send(far, "COMMIT")));
    }

    [Theory]
    [InlineData(Serializable)]
    [InlineData(ReadCommitted)]
    public void A_large_result_locks_all_its_rows_and_shows_their_newest_versions(string level)
    {
        var (holder, far) = (_story.Begin(1, level, $"UPDATE items SET n = 7 WHERE id = {Rows}"), _story.Begin(Europe, level));
        var waiting = _story.Start(far, "SELECT repeat('x', 10000) FROM items WHERE n IS DISTINCT FROM 7 FOR UPDATE");
        _story.Host.RunFor(1_000);
        Assert.Equal("", _story.Send(holder, "COMMIT"));
        var first = _story.Finish(waiting).Results.Single();

        Assert.Equal("55P03", _story.Send(holder, $"SELECT id FROM items WHERE id = {Rows - 1} FOR UPDATE NOWAIT"));
        Assert.Equal((Rows - 1, ""), (Count(Europe, first), _story.Send(far, "COMMIT")));
    }

    [Fact]
    [ShowsPlantedBug(LargeResult.BugShowsUnlocked, "a result shows rows that it has not locked")]
    public void Two_workers_of_a_queue_get_different_rows_and_both_commit()
    {
        const string Take = "SELECT id, repeat('x', 10000) FROM items WHERE n IS DISTINCT FROM 7 ORDER BY id";
        var (one, other) = (_story.Begin(1, Serializable), _story.Begin(Europe, Serializable));
        var first = Begin(one, $"{Take} LIMIT 1900 FOR UPDATE SKIP LOCKED");
        var second = Begin(other, $"{Take} FOR UPDATE SKIP LOCKED");

        Assert.Equal(1_900, Count(1, first));
        Assert.True(Count(Europe, second) == Rows - 1_900, "a result shows rows that it has not locked");
        Assert.Equal("", _story.Send(one, "UPDATE items SET n = 7 WHERE id = 1; COMMIT"));
        Assert.Equal("", _story.Send(other, $"UPDATE items SET n = 7 WHERE id = {Rows}; COMMIT"));
    }

    [Fact]
    public void A_limit_locks_only_the_rows_that_it_shows_or_passes()
    {
        var (far, other) = (_story.Begin(Europe, ReadCommitted), _story.Connect(1));
        var first = Begin(far, $"{Large} ORDER BY id LIMIT 2000 OFFSET 10 FOR UPDATE");

        Assert.Equal("2011", _story.Send(other, "SELECT id FROM items ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED"));
        Assert.Equal(2_000, Count(Europe, first));
    }

    [Theory]
    [InlineData("WHERE random() < 0.9 FOR UPDATE")]
    [InlineData("WHERE id IN (SELECT id FROM items LIMIT 3000) FOR UPDATE")]
    [InlineData("WHERE id IN (SELECT id FROM items FOR UPDATE SKIP LOCKED)")]
    public void A_query_that_might_need_other_rows_again_keeps_its_result(string clauses) =>
        Assert.InRange(Count(Europe, Begin(_story.Begin(Europe, Serializable), $"{Large} {clauses}")), 3_000, Rows);

    [Theory]
    [InlineData(1, "")]
    [InlineData(Europe, "")]
    [InlineData(Europe, $"SET {LargeWriteRules.AlwaysSetting} = on")]
    public void A_write_returns_any_amount_and_commits_after_its_last_piece(int node, string setting)
    {
        const string Text = "UPDATE items SET n = 1 WHERE id <= 400 RETURNING id, repeat('x', 50000)";
        var connection = _story.Connect(node);
        _story.Send(connection, setting);
        var paused = SendPausing(connection, Text, skipped: 0);

        Assert.Equal((true, 400), (paused.Batch.IsPaused, Count(node, paused.Results.Single())));
        Assert.NotNull(connection.Session.Block);
        Assert.Null(SendPausing(connection, Text, skipped: 1).Error);
        Assert.Equal("400", _story.Host.Query(1, "SELECT sum(n) FROM items").Text());
    }

    [Fact]
    public void A_step_on_another_node_pauses_before_its_later_statements_and_commit()
    {
        const string Text = $"UPDATE items SET n = 1 WHERE id = 1; {Large}; UPDATE items SET n = 2 WHERE id = 2";
        var far = _story.Connect(Europe);
        var paused = SendPausing(far, Text, skipped: 0);

        Assert.Equal((true, 2), (paused.Batch.IsPaused, paused.Results.Count()));
        Assert.Equal((Rows, "0"), (Count(Europe, paused.Results.Last()), SumOfValues()));
        Assert.Equal(("UPDATE 1", "3"), ($"{SendPausing(far, Text, skipped: 2)}", SumOfValues()));

        string SumOfValues() => _story.Host.Query(1, "SELECT sum(n) FROM items").Text();
    }

    [Fact]
    public void A_query_without_a_block_keeps_its_locks_until_its_last_piece()
    {
        const string Probe = "SELECT id FROM items WHERE id = 4000 FOR UPDATE NOWAIT";
        var (far, other) = (_story.Connect(Europe), _story.Connect(1));
        var paused = SendPausing(far, $"{Large} FOR UPDATE", skipped: 0);

        Assert.Equal((Rows, "55P03"), (Count(Europe, paused.Results.Single()), _story.Send(other, Probe)));
        Assert.Null(SendPausing(far, $"{Large} FOR UPDATE", skipped: 1).Error);
        _story.Host.RunFor(500);
        Assert.Equal((null, "4000"), (far.Session.Block, _story.Send(other, Probe)));
    }

    [Fact]
    public void The_commit_checks_a_random_key_that_a_pause_has_shown()
    {
        const string Text = $"INSERT INTO tokens (n) VALUES (1) RETURNING id; {Large}";
        ImmutableArray<ColumnSpec> columns =
            [new("id", DatumType.Uuid, DefaultFunction: "gen_random_uuid()"), new("n", DatumType.Int64), new("region", DatumType.String)];
        _story.Host.Create(new("tokens", columns, ["id"], new TableLocality.RegionalByRow("region")));
        var near = _story.Connect(1);
        var paused = SendPausing(near, Text, skipped: 0);
        Ok(_story.Host.Query(Europe, $"INSERT INTO tokens (id, n) VALUES ('{paused.Rows.First()[0]}', 2)"));

        Assert.Equal("40001", SendPausing(near, Text, skipped: 2).State);
        Assert.Equal("2", _story.Send(near, "SELECT n FROM tokens"));
    }

    [Fact]
    public void Without_pauses_a_result_is_limited_before_a_commit_of_writes()
    {
        var far = _story.Connect(Europe);
        Assert.Equal(Rows, Count(Europe, Begin(far, $"BEGIN; SELECT 1; {Large}; COMMIT")));
        Assert.Equal("54000", _story.Send(far, $"UPDATE items SET n = 1 WHERE id = 1; {Large}"));
        Assert.Equal("0", _story.Send(far, "SELECT n FROM items WHERE id = 1"));
    }

    [Fact]
    public void Statement_timeout_does_not_count_the_pauses_of_the_client()
    {
        var first = Begin(_story.Begin(1, Serializable, "SET LOCAL statement_timeout = '5s'"), Large);
        _story.Host.RunFor(6_000);

        Assert.Equal(Rows, Count(1, first));
    }

    [Fact]
    public void The_loss_of_its_node_ends_a_result_with_an_error()
    {
        var far = _story.Begin(Europe, Serializable);
        var first = Begin(far, Large);
        _story.Host.Crash([new(far.Session.Block!.Transaction!.Node)]);

        Assert.StartsWith("57", Fetch(Europe, first).Error?.Facts?[SqlFacts.State], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("same(n)")]
    [InlineData("set_config('app.user', 'ann', false)")]
    public void A_large_result_that_cannot_run_twice_never_takes_a_query_of_the_past_to_the_present(string call)
    {
        Must("CREATE FUNCTION same(n bigint) RETURNS bigint LANGUAGE plpgsql AS $$ BEGIN RETURN n; END $$");
        var past = $"AS OF SYSTEM TIME '{_story.Host.Query(1, "UPDATE items SET n = 1 WHERE id = 1").Meta.ReadTimestamp}'";
        var (connection, query) = (_story.Connect(1), $"SELECT {call}, repeat('x', 10000) FROM items");

        Assert.Equal("54000", SendPausing(connection, $"{query} {past}", skipped: 0).State);
        Assert.Equal("", _story.Send(connection, $"BEGIN {past}"));
        Assert.Equal("54000", SendPausing(connection, query, skipped: 0).State);
    }

    private SqlResult Begin(SimSqlConnection connection, string text)
    {
        var answer = _story.Finish(_story.Start(connection, text));
        Assert.Null(answer.Error);
        return answer.Results.Single(static result => result.Encoded is { Rest.IsEmpty: false });
    }

    private SimSqlAnswer SendPausing(SimSqlConnection connection, string text, int skipped)
    {
        var command = SimSqlConnection.Command(text) with { IsSimple = true, Skipped = skipped };
        return _story.Finish(_story.Start(() => connection.SendAsync(new(connection.Session, [command]) { MayPause = true })));
    }

    private int Count(int node, SqlResult piece)
    {
        var rows = piece.Encoded!.Messages.Length;
        while (!piece.Encoded!.Rest.IsEmpty)
        {
            _story.Host.RunFor(100);
            piece = Ok(Fetch(node, piece));
            rows += piece.Encoded!.Messages.Length;
        }

        Assert.Equal(rows, piece.RowCount);
        return rows;
    }

    private GeoResult<SqlResult> Fetch(int node, SqlResult after) =>
        _story.Host.Ask(node, store => store.FetchSqlRowsAsync(SqlHost.Database, after.Encoded!.Rest, false, SqlHost.Patient, default));

    private void Must(string text) => Ok(_story.Host.Query(1, text));

    private sealed class FileInMemory(Action? onEnd = null) : MemoryStream, ISqlCursorPort
    {
        public bool HasPortal(string name) => false;

        public Stream CreateFile() => this;

        public bool TryReserve(long bytes) => true;

        public void Release(long bytes)
        {
        }

        public override int Read(Span<byte> buffer)
        {
            var count = base.Read(buffer);
            if (Position == Length)
            {
                onEnd?.Invoke();
            }

            return count;
        }
    }
}
