using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests DDL whose request ends while its operation waits for a region, and the statements that users send next.</summary>
[Long]
public sealed class InterruptedDefinitionTests
{
    private readonly ScenarioHost _host = new(880_013, syncMicros: 200);

    public InterruptedDefinitionTests()
    {
        Ok(_host.Define("CREATE TABLE t (a int, b int) LOCALITY REGIONAL IN \"europe-west1\"; INSERT INTO t VALUES (1, 1)"));
        _host.Crash(ScenarioHost.NodesOf("europe-west1"));
    }

    [Fact]
    public void A_statement_with_several_changes_leaves_nothing_and_an_operation_continues()
    {
        var before = _host.ShowCreate("t");
        const string Change = "ALTER TABLE t ALTER a SET NOT NULL, ADD UNIQUE (a)";
        Assert.Equal("57P03", _host.Define(Change, options: new(TimeSpan.FromSeconds(5))).State());
        Assert.Equal(before, _host.ShowCreate("t"));
        Assert.DoesNotContain("idempotency", Interrupt("CREATE INDEX ON t (b)"), StringComparison.Ordinal);
    }

    [Fact]
    public void An_unfinished_unique_index_does_not_count_as_existing()
    {
        Assert.DoesNotContain("in part", Interrupt("CREATE UNIQUE INDEX IF NOT EXISTS one ON t (a)"), StringComparison.Ordinal);
        _host.Expect("55006 CREATE UNIQUE INDEX IF NOT EXISTS one ON t (a)");
        Heal();
        _host.Expect("notice CREATE UNIQUE INDEX IF NOT EXISTS one ON t (a)");
    }

    [Fact]
    public void Drop_not_null_ends_a_check_for_nulls()
    {
        Interrupt("ALTER TABLE t ALTER a SET NOT NULL");
        _host.Define("ALTER TABLE t ALTER a DROP NOT NULL", options: new(TimeSpan.FromSeconds(5)));
        Heal();
        _host.Expect("ok INSERT INTO t VALUES (NULL, 2)");
    }

    private string Interrupt(string sql)
    {
        var answer = _host.Define(sql, options: new(TimeSpan.FromSeconds(5)));
        Assert.Equal("40003", answer.State());
        return answer.Error!.Detail;
    }

    private void Heal()
    {
        _host.Restart(ScenarioHost.NodesOf("europe-west1"));
        _host.AwaitReady();
        _host.RunUntil(() => _host.Cluster.View.Operations.Values.All(static one => one.HasEnded), 60_000, "an operation does not end");
    }
}
