using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql.Drafts;

/// <summary>Counts the writes of the catalog for a large migration.</summary>
[Long]
public sealed class MigrationCostTests(ITestOutputHelper output)
{
    private const int Tables = 100;

    [Fact]
    public void The_tables_of_one_transaction_share_their_writes_of_the_catalog()
    {
        var host = new ScenarioHost(880_067, syncMicros: 200);
        Ok(host.Define("ALTER DATABASE geo SURVIVE REGION FAILURE"));
        var session = new SqlClientSession(host, 1);
        long LogEnd() => host.NodeOf(new(1)).Replicas[SystemKeys.RangeId].Core.LastIndex.Value;
        var (before, began) = (LogEnd(), host.World.NowMicros);

        session.Run("BEGIN");
        for (var i = 0; i < Tables; i++)
        {
            Assert.Null(session.Query($"CREATE TABLE t{i} (id int PRIMARY KEY, a int, parent int REFERENCES t{Math.Max(0, i - 1)}); "
                + $"CREATE UNIQUE INDEX ON t{i} (a); CREATE INDEX ON t{i} (parent)").State);
        }

        Assert.Equal("COMMIT", session.Run("COMMIT"));
        output.WriteLine($"{LogEnd() - before} entries, {(host.World.NowMicros - began) / 1_000} ms");
        Assert.InRange(LogEnd() - before, 1, 12);
        host.Expect($"23503 INSERT INTO t{Tables - 1} VALUES (1, 1, 1)");
    }
}
