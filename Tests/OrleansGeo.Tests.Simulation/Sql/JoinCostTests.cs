using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Counts how often a join by an index leaves the node's thread.</summary>
public sealed class JoinCostTests
{
    private const int Parents = 120;
    private const long QuietMs = 200;
    private const string Join =
        "SELECT count(*), sum(c.n) FROM parents p JOIN children c ON c.parent = p.id WHERE p.id >= $1 AND p.id < $2";

    private readonly ScenarioHost _host = new(
        770_001, static options => options with { WorkLimits = new() { QuietMs = QuietMs }, ColumnBatchBytes = 1 << 20 }, syncMicros: 200);

    private readonly int _node;

    public JoinCostTests()
    {
        Answers.Ok(_host.Define("CREATE TABLE parents (id bigint PRIMARY KEY)"));
        Answers.Ok(_host.Define("CREATE TABLE children (id bigint PRIMARY KEY, parent bigint, n bigint, UNIQUE (parent, id))"));
        Answers.Ok(_host.Define($"INSERT INTO parents SELECT generate_series(0, {Parents - 1})"));
        Answers.Ok(_host.Define($"INSERT INTO children SELECT i, i % {Parents}, 1 FROM generate_series(0, {(100 * Parents) - 1}) i"));
        _node = _host.LeaseholderOf(new(SqlHost.Database, "children")).Value;
    }

    [Fact]
    [Long]
    public void A_join_of_rows_in_batches_leaves_the_thread_once()
    {
        for (var i = 0; i < 20; i++)
        {
            _host.RunFor(QuietMs);
            CountWorkBeside(0, 10, "1000 1000");
        }

        Assert.Equal(1, CountWorkBeside(0, 10, "1000 1000"));
        Assert.Equal(0, CountWorkBeside(1, 2, "100 100"));

        // Some keys are now in batches, and some only in storage.
        Answers.Ok(_host.Define($"UPDATE children SET n = 8 WHERE id = {50 * Parents}; DELETE FROM children WHERE id = 1"));
        CountWorkBeside(0, 10, "999 1006");
    }

    private int CountWorkBeside(long from, long to, string expected)
    {
        var scheduler = (SimNodeScheduler)_host.Cluster.Cluster.Nodes[new(_node)].Scheduler!;
        var before = scheduler.RunsBeside;
        Assert.Equal(expected, _host.Query(_node, Join, null, Datum.FromInt64(from), Datum.FromInt64(to)).Text());
        return scheduler.RunsBeside - before;
    }
}
