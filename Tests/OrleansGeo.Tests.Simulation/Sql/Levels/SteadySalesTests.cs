using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.Levels.LevelStory;

namespace OrleansGeo.Tests.Simulation.Sql.Levels;

/// <summary>Tests statements of READ COMMITTED that read two tables, while a writer keeps changing both.</summary>
[Long]
public sealed class SteadySalesTests
{
    private const string Slow = $"(SELECT sum(v) FROM sales WHERE pg_sleep(0.3 + id * 0) IS NOT NULL) + ({Stock})";
    private const string Begin = "BEGIN ISOLATION LEVEL READ COMMITTED";

    [Theory]
    [InlineData(Begin, $"SELECT {Slow}")]
    [InlineData($"{Begin} READ ONLY", $"SELECT {Slow}")]
    [InlineData(Begin, $"INSERT INTO totals SELECT 2, 1, {Slow} RETURNING total")]
    [InlineData(Begin, $"UPDATE totals SET total = {Slow} RETURNING total")]
    [InlineData(Begin, $"UPDATE sales SET w = {Slow} RETURNING w")]
    [InlineData(Postgres, $"SELECT {Slow}")]
    [InlineData(Postgres, $"INSERT INTO totals SELECT 2, 1, {Slow} RETURNING total")]
    [InlineData(Postgres, $"UPDATE totals SET total = {Slow} RETURNING total")]
    [InlineData("SET default_transaction_isolation = 'read committed'", $"UPDATE totals SET total = {Slow} RETURNING total")]
    public void A_statement_sees_one_state_and_succeeds(string begin, string statement)
    {
        var story = new LevelStory();
        Ok(story.Host.Define(
            "ALTER TABLE sales ADD w int; CREATE TABLE totals (id int PRIMARY KEY, item int REFERENCES stock, total int); "
            + "INSERT INTO totals VALUES (1, null, 0)"));
        var sold = 0;
        story.Host.Begin(async () =>
        {
            for (var writer = new SimSqlConnection(story.Host.StoreOf(new(1))!, SqlHost.Database); ; sold++)
            {
                await writer.QueryAsync("UPDATE sales SET v = v + 1; UPDATE stock SET v = v - 1");
                await writer.QueryAsync("SELECT pg_sleep(0.02)");
            }
        });

        var connection = story.Begin(2, begin);
        Assert.Equal("20", story.Send(connection, statement));

        var soldBefore = sold;
        Assert.Equal("1", story.Send(connection, $"SELECT count(*) FROM sales WHERE v >= {10 + soldBefore}; COMMIT"));
    }
}
