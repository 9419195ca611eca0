using OrleansGeo.Hosting;
using OrleansGeo.Requests;
using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>The entries that DDL makes in the audit log.</summary>
public sealed class DefinitionLogTests : IRequestLog
{
    private readonly List<ChangeEntry> _changes = [];

    double IRequestLog.SlowMs => double.MaxValue;

    void IRequestLog.Changed(ChangeEntry entry) => _changes.Add(entry);

    void IRequestLog.Slow(SlowRequest request) => Assert.Fail("no request is that slow");

    [Fact]
    public void Changes_by_SQL_are_logged_like_those_of_REST()
    {
        var host = new ScenarioHost(880_013, syncMicros: 200);
        Ok(host.Define("CREATE TABLE items (a int PRIMARY KEY)"));
        ((Gateway)host.NodeOf(new(1)).Gateway!).Log = this;
        var source = new RequestSource("admin", null, null, "request-1");
        Ok(host.Define("DROP TABLE items", options: SqlHost.Patient with { Source = source }));
        Assert.Equal([new("dropTable", $"{SqlHost.Database}/items", "ok", source)], _changes);
    }
}
