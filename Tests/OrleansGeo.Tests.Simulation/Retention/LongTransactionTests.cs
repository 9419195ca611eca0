using OrleansGeo.Localities;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Retention;

/// <summary>Tests transactions that are open for longer than old versions are kept.</summary>
public sealed class LongTransactionTests
{
    private const string Refused = "the commit was refused";
    private const string Migration = "CREATE INDEX ON a (n)";

    [Theory]
    [InlineData(Migration)]
    [InlineData("SELECT 1")]
    [ShowsPlantedBug(TransactionCoordinator.BugKeepsOldAge, Refused, Migration)]
    public void A_transaction_commits_if_its_reads_are_recent(string first)
    {
        var host = new ScenarioHost(880_101, static options => options with { VersionRetentionMs = 2_000, CollectMicros = 500_000 });
        Ok(host.Define("CREATE TABLE a (id int PRIMARY KEY, n int); CREATE TABLE b (id int PRIMARY KEY, n int)"));
        Ok(host.Define("INSERT INTO a VALUES (0, 0); INSERT INTO b VALUES (0, 0)"));
        var session = new SqlClientSession(host, 1);
        Assert.Null(session.Query($"BEGIN ISOLATION LEVEL READ COMMITTED; {first}").Error);

        // A range collects only if it has old versions.
        for (var second = 0; second < 5; second++)
        {
            Ok(host.Query(1, "UPDATE a SET n = n + 1; UPDATE b SET n = n + 1"));
            host.RunFor(1_000);
        }

        var error = session.Query("INSERT INTO a VALUES (1, 1); INSERT INTO b VALUES (1, 1); COMMIT").Error;

        Assert.True(error is null, $"{Refused}: {error}");
        Assert.Equal("2; 2", host.Query(1, "SELECT count(*) FROM a; SELECT count(*) FROM b").Text());
    }
}
