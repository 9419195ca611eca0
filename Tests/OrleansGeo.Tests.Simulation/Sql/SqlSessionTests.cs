using OrleansGeo.Hosting;
using OrleansGeo.Rights;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
using OrleansGeo.Sql.Sessions;
using OrleansGeo.Tests.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Simulation.Cluster.SimSqlConnection;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests the batches of connections: blocks, savepoints, settings, and their cost.</summary>
public sealed class SqlSessionTests
{
    private const int Europe = 7;

    private readonly ScenarioHost _host = new(880_011, syncMicros: 200);
    private readonly SqlClientSession _far;

    public SqlSessionTests()
    {
        _host.CreateItems("regional");
        _far = new(_host, Europe);
    }

    [Fact]
    [ShowsPlantedBug(OpenBlock.BugKeepsWritesAfterSavepoint, "a write after the savepoint has stayed")]
    public void A_block_commits_its_writes_except_those_after_a_savepoint()
    {
        Assert.Equal("BEGIN; INSERT 1; SAVEPOINT; INSERT 1", _far.Run($"BEGIN; {Insert(1)}; SAVEPOINT a; {Insert(2)}"));
        Assert.Equal(("1, 2", ""), (_far.Run("SELECT id FROM items ORDER BY id"), Stored()));
        Assert.Equal(("23505", "25P02"), (_far.Run(Insert(1)), _far.Run("SELECT 1")));
        Assert.Equal(SqlSessionStatus.Failed, _far.Session.Status);

        // The second savepoint is made before the rollback has reached the node of the transaction.
        Assert.Equal("ROLLBACK; SAVEPOINT; ROLLBACK", _far.Run("ROLLBACK TO a; SAVEPOINT b; ROLLBACK TO b"));
        Assert.Equal("RELEASE; INSERT 1; COMMIT", _far.Run($"RELEASE a; {Insert(3)}; COMMIT"));
        Assert.True(Stored() == "1; 3", "a write after the savepoint has stayed");

        Assert.Equal("BEGIN; INSERT 1; 3B001", _far.Run($"BEGIN; {Insert(4)}; RELEASE a"));
        Assert.Equal(("ROLLBACK", "25P01"), (_far.Run("COMMIT"), _far.Run("SAVEPOINT a")));
        Assert.Equal("INSERT 1; 1; 22012", _far.Run($"{Insert(5)}; SELECT 1; SELECT 1 / (id - 5) FROM items; {Insert(6)}"));
        Assert.Equal(("1; 3", SqlSessionStatus.Idle), (Stored(), _far.Session.Status));
    }

    [Fact]
    public void Each_exchange_with_another_region_costs_one_round_trip()
    {
        _far.Run("SELECT count(*) FROM items");
        var batch = _far.Send(
            Command("INSERT INTO items (id, u) VALUES ($1, $2)", "1", "10"), Command("UPDATE items SET n = u + $1 WHERE u = 10", "5"),
            Command("SELECT a.n FROM items a JOIN items b USING (u)"));
        Assert.Equal(("INSERT 1; UPDATE 1; 15", 1), (batch.ToString(), _far.Session.RoundTrips));

        string[] steps = ["BEGIN; SELECT 1", "UPDATE items SET n = n + 1 WHERE u = 10", "SAVEPOINT a; DELETE FROM items", "COMMIT"];
        Assert.Equal([0, 1, 1, 1], steps.Select(step => _far.Query(step).State is null ? _far.Session.RoundTrips : -1));
        Assert.Equal(("1", ""), (_far.Run("SHOW geo.round_trips"), Stored()));
    }

    [Fact]
    public void Settings_follow_their_transaction_and_wrong_values_are_refused()
    {
        Assert.Equal("a", _far.Query("SET application_name = a").Batch.Reported["application_name"]);
        _far.Run("BEGIN READ ONLY; SET application_name = b; SET LOCAL statement_timeout = 60000");
        Assert.Equal("b; 1min; 25006", _far.Run($"SHOW application_name; SHOW statement_timeout; {Insert(1)}"));
        Assert.Equal("ROLLBACK; a; 0", _far.Run("ROLLBACK; SHOW application_name; SHOW statement_timeout"));
        Assert.Equal(
            ["0A000", "42704", "55P02", "22023"],
            new[] { "session_replication_role = replica", "nothing = 1", "server_version = 1", "lock_timeout = '1 week'" }
                .Select(one => _far.Run($"SET {one}")));
        Assert.Equal("BEGIN; 1; 25001", _far.Run("BEGIN; SELECT 1; SET TRANSACTION ISOLATION LEVEL READ COMMITTED"));
        Assert.Equal("ROLLBACK; SET", _far.Run("END; SET statement_timeout = '1s'"));
        Assert.Equal(("57014", "DISCARD ALL"), (_far.Run("SELECT pg_sleep(2)"), _far.Run("DISCARD ALL")));
        Assert.Equal("0", _far.Run("SHOW statement_timeout"));

        Assert.Equal("SET; tester 7", _far.Run("SET app.tenant = 7; SELECT current_user, current_setting('app.tenant')"));
        _far.Run("BEGIN");
        var now = _far.Run("SELECT now()");
        Assert.Equal(now, _far.Run($"{Insert(1)} RETURNING now()"));
        Assert.Equal("true", _far.Run("SELECT (statement_timestamp() > now())::text"));
        Assert.Equal(
            "SAVEPOINT; SET; RELEASE; off", _far.Run("SAVEPOINT a; SET TRANSACTION READ ONLY; RELEASE a; SHOW transaction_read_only"));
        var reader = new SqlBatch(_far.Session, [Command(Insert(2))]) { Rights = new(RightLevel.Read, null) };
        Assert.Equal("42501", _far.Send(reader).State);
    }

    [Fact]
    public void An_error_has_its_command_and_its_position_there()
    {
        var answer = _far.Send(Command(Insert(1)), Command(""), Command("  SELECT nothing FROM items"), Command(Insert(2)));
        Assert.Equal([1, 0, 0], answer.Batch.Commands.Select(static command => command.Items.Length));
        Assert.Equal(("42703", "10"), (answer.State, answer.Batch.Error!.Facts![SqlFacts.Position]));
        Assert.Equal("19", _far.Query("SELECT 1;  SELECT nothing").Batch.Error!.Facts![SqlFacts.Position]);
        Assert.Equal("Key (id)=(1) already exists.", _far.Query($"{Insert(1)}; {Insert(1)}").Batch.Error!.Facts![SqlFacts.Detail]);
        Assert.Equal("42601", _far.Send(Command("SELECT 1; SELECT 2")).State);

        // Flush leaves the implicit block open, and an error of the protocol ends it.
        _far.Send(new SqlBatch(_far.Session, [Command(Insert(3))]) { EndsImplicitBlock = false });
        _far.Send(new SqlBatch(_far.Session, []) { EndsWithError = true });
        _far.Send(new SqlBatch(_far.Session, [Command(Insert(4))]) { EndsImplicitBlock = false });
        Assert.Equal("", Stored());
        _far.Send();
        Assert.Equal("4", Stored());

        var described = Ok(_host.Ask(Europe, store => store.DescribeSqlAsync(
            SqlHost.Database, _far.Session, "SELECT $1, n::int FROM items WHERE id = ANY($2) AND $4 > now() LIMIT $3", [0, 0, 23],
            SqlHost.Patient, default)));
        Assert.Equal([25, 1016, 23, 1184], described.ParameterTypes);
        Assert.Equal([25, 23], described.Columns.Select(static column => column.TypeOid));
    }

    [Fact]
    [Long]
    public void An_error_after_a_change_that_has_committed_invites_no_repetition_of_its_pipeline()
    {
        Ok(_host.Query(1, Insert(1)));
        Assert.Null(new SqlClientSession(_host, 1).Query("BEGIN; SELECT FROM items FOR UPDATE").State);
        Assert.Equal("40003", _far.Send(Command("CREATE DATABASE other"), Command("SELECT FROM items FOR UPDATE NOWAIT")).State);
        Assert.Contains("other", _host.Cluster.View.Databases.Keys);
    }

    [Fact]
    [ShowsPlantedBug(RemoteSteps.BugLostCommitIsRollback, "a commit without an answer was reported as")]
    public void A_lost_node_gives_a_rollback_before_the_commit_and_an_unknown_outcome_in_it()
    {
        var other = new SqlClientSession(_host, Europe);
        _far.Run($"BEGIN; {Insert(1)}");
        other.Run($"BEGIN; {Insert(2)}");
        var (node, state) = (new NodeId(_far.Session.Block!.Transaction!.Node), default(string));
        Assert.Equal(node.Value, other.Session.Block!.Transaction!.Node);

        // The commit succeeds, but its answer never leaves the node.
        _host.Cluster.Net.Loses = (envelope, _) => envelope.From == node && envelope.To.Value == Europe;
        _host.Begin(async () => state = (await _far.Connection.QueryAsync("COMMIT")).State ?? "success");
        _host.RunFor(300);
        _host.Crash([node]);
        _host.RunUntil(() => state is not null, 60_000, "the commit has no answer");
        Assert.True(state == "40003", $"a commit without an answer was reported as {state}");
        Assert.Equal(("40001", SqlSessionStatus.Idle), (other.Run("COMMIT"), other.Session.Status));
        Assert.Equal("BEGIN; 1; COMMIT", _far.Run("BEGIN; SELECT id FROM items; COMMIT"));
    }

    [Fact]
    public void A_block_ends_when_it_is_idle_for_too_long()
    {
        _far.Run($"BEGIN; SET LOCAL idle_in_transaction_session_timeout = '1s'; {Insert(1)}");
        _host.RunFor(2_000);
        Assert.Equal(("40001", ""), (_far.Run("COMMIT"), Stored()));
    }

    [Fact]
    [Long]
    public void Beside_older_nodes_a_lock_of_a_table_is_a_record_that_does_not_outlast_its_node()
    {
        OlderBuild.Keep(_host);
        var other = new SqlClientSession(_host, 1);
        Assert.Equal(("25P01", "BEGIN; 42P01"), (_far.Run("LOCK items"), _far.Run("BEGIN; LOCK TABLE nothing")));
        _far.Run($"ROLLBACK; BEGIN; LOCK TABLE items IN ACCESS EXCLUSIVE MODE; {Insert(1)}");
        Assert.Equal(("BEGIN; 55P03", "ROLLBACK"), (other.Run("BEGIN; LOCK items NOWAIT"), other.Run("END")));
        Assert.Equal(("COMMIT", "BEGIN; LOCK TABLE; COMMIT"), (_far.Run("END"), other.Run("BEGIN; LOCK items NOWAIT; END")));

        Assert.Null(_far.Query("BEGIN; LOCK items").State);
        _host.Cluster.Network.Partition(WanSide.Regions("europe-west1"), CutDirection.Both);
        var (taken, ms) = _host.Measure(() => other.Run("BEGIN; LOCK items"));
        Assert.Equal(("BEGIN; LOCK TABLE", true), (taken, ms > 10_000));
        _host.Cluster.Network.HealAll();
        _host.RunFor(3_000);
        var end = _far.Run($"{Insert(2)}; COMMIT");
        Assert.True(end.EndsWith("40001", StringComparison.Ordinal), "a block has committed after its lock was taken");
        Assert.Equal(("ROLLBACK", "BEGIN; 55P03"), (_far.Run("END"), _far.Run("BEGIN; LOCK items NOWAIT")));
    }

    [Fact]
    [Long]
    public void A_large_result_arrives_in_pieces_of_one_timestamp()
    {
        const string Large = "SELECT id, repeat('x', 10000) FROM items";
        Ok(_host.Query(1, "INSERT INTO items (id) SELECT generate_series(1, 2000)"));
        Assert.Equal(("BEGIN; 54000", "ROLLBACK"), (_far.Run($"BEGIN; {Large}; SHOW TimeZone"), _far.Run("END")));

        var (piece, forgotten) = (_far.Query(Large).Results.Single(), _far.Query(Large).Results.Single());
        Ok(_host.Query(1, "DELETE FROM items WHERE id > 1500"));
        var rows = piece.Encoded!.Messages.Length;
        while (!piece.Encoded!.Rest.IsEmpty)
        {
            piece = Ok(Fetch(piece));
            rows += piece.Encoded!.Messages.Length;
        }

        Assert.Equal((2000, 2000L), (rows, piece.RowCount));
        _host.RunFor(61_000);
        Assert.Equal("57014", Fetch(forgotten).Error?.Facts?[SqlFacts.State]);

        GeoResult<SqlResult> Fetch(SqlResult after) =>
            _host.Ask(Europe, store => store.FetchSqlRowsAsync(SqlHost.Database, after.Encoded!.Rest, false, SqlHost.Patient, default));
    }

    [Fact]
    [Long]
    public void A_refused_change_of_the_schema_commits_nothing()
    {
        _far.Run($"BEGIN; {Insert(1)}");
        var writer = new SqlBatch(_far.Session, [Command("DROP TABLE items")]) { Rights = new(RightLevel.Write, null) };
        Assert.Equal(("42501", "ROLLBACK"), (_far.Send(writer).State, _far.Run("END")));
        Assert.Equal("INSERT 1; 42P01", _far.Run($"{Insert(2)}; DROP TABLE nothing"));
        Assert.Equal("", Stored());
    }

    [Fact]
    [Long]
    public void A_child_that_was_rolled_back_needs_no_parent()
    {
        _far.Run($"{Insert(1)}; CREATE TABLE children (id int PRIMARY KEY, item bigint REFERENCES items)");
        Assert.Null(_far.Query($"BEGIN; {Insert(2)}; SAVEPOINT a; INSERT INTO children VALUES (1, 1); ROLLBACK TO a").State);
        Ok(_host.Query(1, "DELETE FROM items WHERE id = 1"));
        Assert.Equal(("COMMIT", "2"), (_far.Run("COMMIT"), Stored()));
    }

    [Fact]
    [Long]
    public void A_change_of_the_schema_may_take_longer_than_its_batch()
    {
        var hurried = new SimSqlConnection(_host.StoreOf(new(Europe))!, SqlHost.Database) { Options = new(TimeSpan.FromSeconds(1)) };
        var (answer, ms) = _host.Measure(() =>
            _host.Ask(Europe, _ => hurried.QueryAsync($"CREATE INDEX ON items (n); CREATE INDEX ON items (n, u); {Insert(1)}")));
        Assert.Equal(("CREATE INDEX; CREATE INDEX; INSERT 1", true), (answer.ToString(), ms > 1_000));
    }

    private static string Insert(int id) => $"INSERT INTO items (id) VALUES ({id})";

    private string Stored() => _host.Query(1, "SELECT id FROM items ORDER BY id").Text();
}
