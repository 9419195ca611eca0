using OrleansGeo.Ranges;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>The files of statements on a node.</summary>
[Long]
public sealed class SpillingNodeTests
{
    private const string Groups = "SELECT count(*), sum(c), max(s) FROM (SELECT u, count(*) c, sum(n) s FROM items GROUP BY u) g";

    private readonly SimTemporaryDisk _disk = new();
    private readonly ScenarioHost _host;

    public SpillingNodeTests()
    {
        _host = new(
            880_072, options => options with { Spilling = new() { Disk = _disk, WorkBytesMax = 20_000, NodeBytesMax = 1 << 20 } },
            syncMicros: 200);
        _host.CreateItems("regional");
        Ok(_host.Query(1, "INSERT INTO items (id, u, n) SELECT i, i, i % 7 FROM generate_series(1, 2000) i"));
    }

    [Theory]
    [InlineData("SELECT count(DISTINCT n) FROM generate_series(1, 1000000000) n", "53400")]
    [InlineData("SELECT count(DISTINCT n + 0 / (9000 - n)) FROM generate_series(1, 9000) n", "22012")]
    public void A_failed_statement_leaves_no_file_and_returns_its_quota(string query, string state)
    {
        for (var i = 0; i < 4; i++)
        {
            Assert.Equal(state, _host.Query(1, query).State());
        }

        Assert.Equal("2000 2000 6", _host.Query(1, Groups).Text());
        Assert.Equal(5, _disk.FilesCreated);
        Assert.Empty(_disk.Open);
    }

    [Fact]
    public void A_statement_that_runs_out_of_time_leaves_no_file()
    {
        _host.World.BesideMicrosMax = 200_000;
        var query = new SqlText(
            "SELECT (SELECT count(*) FROM generate_series(n, 1000000000)) FROM (TABLE items ORDER BY -u OFFSET 0) s", []);
        var answer = _host.Ask(
            1, store => store.ExecuteSqlAsync(SqlHost.Database, query, ReadBound.Strong, new(TimeSpan.FromSeconds(9)), default));

        Assert.Equal(("57014", 1), (answer.State(), _disk.FilesCreated));
        Assert.Empty(_disk.Open);
    }

    [Fact]
    public void A_write_whose_result_exceeds_the_quota_changes_nothing()
    {
        var connection = new SimSqlConnection(_host.StoreOf(new(1))!, SqlHost.Database);

        var answer = _host.Ask(1, _ => connection.QueryAsync("BEGIN; DELETE FROM items WHERE id <= 20 RETURNING repeat('x', 1000000)"));

        Assert.Equal(("53400", "2000 2000 6"), (answer.State, _host.Query(1, Groups).Text()));
        Assert.Empty(_disk.Open);
    }

    [Fact]
    public void A_full_disk_refuses_only_statements_that_spill()
    {
        _disk.CapacityBytes = 0;

        Assert.Equal("53100", _host.Query(1, Groups).State());
        Ok(_host.Query(1, "UPDATE items SET n = 1 WHERE id = 1"));
    }

    [Fact]
    public void Statements_spill_early_while_the_node_is_short_of_memory()
    {
        // Each would fit into its own memory, but together they exceed that of their caller.
        var query = new SqlText("SELECT count(r) FROM (SELECT repeat('x', 999999 + n) r FROM generate_series(1, 22) n ORDER BY -n) s", []);
        var host = new ScenarioHost(880_073, syncMicros: 200);
        host.World.BesideMicrosMax = 100;
        var (store, answers) = (host.StoreOf(new(1))!, new List<GeoResult<SqlResults>>());
        for (var i = 0; i < 10; i++)
        {
            host.Begin(async () => answers.Add(
                await store.ExecuteSqlAsync(SqlHost.Database, query, ReadBound.Strong, SqlHost.Patient, default)));
        }

        host.RunUntil(() => answers.Count == 10, 30_000, "the queries have not ended");
        Assert.All(answers, static answer => Assert.Equal("22", answer.Text()));
    }

    // The query by key begins on the node's thread.
    [Theory]
    [InlineData(Groups)]
    [InlineData("SELECT repeat('x', 20000 + n::int) FROM items WHERE id IN (1, 2) ORDER BY 1")]
    public void The_thread_of_the_node_never_uses_the_disk(string query)
    {
        _disk.OnAccess = static () => Assert.True(((SimNodeScheduler)NodeScheduler.Running!).IsBeside);

        Ok(_host.Query(1, query));
        Assert.Equal(1, _disk.FilesCreated);
    }
}
