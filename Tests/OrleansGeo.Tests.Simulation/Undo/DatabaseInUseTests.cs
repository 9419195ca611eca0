using OrleansGeo.Hosting;
using OrleansGeo.Localities;
using OrleansGeo.Schema;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Undo;

/// <summary>The drop of a database in which transactions are open.</summary>
public sealed class DatabaseInUseTests
{
    private const string Create = "CREATE DATABASE d PRIMARY REGION 'us-west1'; CREATE TABLE t (k text PRIMARY KEY, v text)";

    private readonly ScenarioHost _host = new(640_101, syncMicros: 200);

    public DatabaseInUseTests() => _host.DefineEach(Create, "d");

    [Fact]
    [ShowsPlantedBug(DatabaseUse.BugAsksOneNode, "Expected: 55006")]
    public void A_block_on_any_node_prevents_the_drop_until_it_ends()
    {
        foreach (var block in new[] { "BEGIN; INSERT INTO t VALUES ('a')", "BEGIN READ ONLY; TABLE t", "BEGIN" })
        {
            var session = _host.Connect(7, "d");
            session(block);
            Assert.Equal("55006", _host.Run("geo", "DROP DATABASE d"));
            Assert.Equal("COMMIT", session("COMMIT"));
        }

        Assert.Equal("a", _host.Run("d", "SELECT k FROM t"));

        // Neither a block in another database nor the connection of the statement itself counts.
        _host.Connect(4, "geo")("BEGIN; TABLE zonal");
        Assert.EndsWith("DROP DATABASE", _host.Connect(7, "d")("BEGIN; TABLE t; COMMIT; DROP DATABASE d"));
    }

    [Fact]
    [Long]
    public void An_open_transaction_of_REST_prevents_the_drop_and_fails_after_a_forced_one()
    {
        var id = Ok(_host.Ask(7, static store => store.BeginTransactionAsync("d", new(), SqlHost.Patient, default))).Id;
        Ok(Step(new TransactionStep.Write([new("t", ScenarioHost.Put("a", "1"))])));
        var refused = _host.Ask(1, static store => store.DropDatabaseWithTablesAsync("d", false, SqlHost.Patient, default)).Error;
        Assert.Equal(("database-in-use", "n7"), (refused?.Code, refused?.Facts?["nodes"]));

        _host.DefineEach($"DROP DATABASE d WITH (FORCE); {Create}", "d");

        Assert.Equal("database-dropped", Step(new TransactionStep.Commit()).Error?.Code);
        Ok(Step(new TransactionStep.Rollback()));

        GeoResult<TransactionAnswer> Step(TransactionStep step) =>
            _host.Ask(4, store => store.StepTransactionAsync("d", id, step, SqlHost.Patient, default));
    }

    [Fact]
    public void A_forced_drop_ends_open_blocks_and_those_that_wait_for_their_locks()
    {
        Ok(_host.Define("INSERT INTO t VALUES ('a', 'old')", "d"));
        var (writer, waiter) = (_host.Connect(7, "d"), new SimSqlConnection(_host.StoreOf(new(2))!, "d"));
        writer("BEGIN; UPDATE t SET v = 'new'");
        string? waited = null;
        _host.Begin(async () => waited = (await waiter.QueryAsync("BEGIN; UPDATE t SET v = 'other'")).State ?? "ok");
        _host.RunFor(1_000);
        Assert.Null(waited);

        Ok(_host.Define("DROP DATABASE d WITH (FORCE)"));

        _host.RunUntil(() => waited is not null, 2_000, "the statement still waits");
        Assert.Equal(("57P01", "57P01"), (waited, writer("COMMIT")));
        Ok(_host.Undrop("d"));
        Assert.Equal("old", _host.Run("d", "UPDATE t SET v = v RETURNING v"));
    }

    [Fact]
    [Long]
    public void No_savepoint_lets_a_block_commit_after_a_forced_drop()
    {
        var writer = _host.Connect(7, "d");
        writer("BEGIN; INSERT INTO t VALUES ('a'); SAVEPOINT s");
        Ok(_host.Define("DROP DATABASE d WITH (FORCE)"));

        Assert.Equal(("57P01", "ROLLBACK", "57P01"), (writer("TABLE t"), writer("ROLLBACK TO s"), writer("COMMIT")));
    }

    [Fact]
    [Long]
    public void A_silent_node_does_not_prevent_the_drop_and_its_commits_come_back()
    {
        var session = _host.Connect(4, "d");
        session("BEGIN; INSERT INTO t VALUES ('a')");
        _host.Cluster.Network.Partition(WanSide.Regions("us-west1"), CutDirection.Both);

        Ok(_host.Define("DROP DATABASE d"));

        Assert.Equal("COMMIT", session("COMMIT"));
        _host.Cluster.Network.HealAll();
        _host.AwaitReady();
        Ok(_host.Undrop("d"));
        Assert.Equal("a", _host.Run("d", "SELECT k FROM t"));
    }
}
