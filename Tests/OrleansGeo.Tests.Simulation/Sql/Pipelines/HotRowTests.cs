using System.Globalization;
using OrleansGeo.Localities;
using OrleansGeo.Ranges;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql.Pipelines;

/// <summary>Many clients change one row of a table that survives a region. A round of consensus takes 66 ms.</summary>
public sealed class HotRowTests
{
    private const string Draw = "UPDATE tickets SET n = n + 1 WHERE id = 1 RETURNING n";

    private readonly PipelineStory _story = new();

    public HotRowTests()
    {
        Ok(_story.Host.Query(1, "CREATE TABLE tickets (id int PRIMARY KEY, n int CHECK (n <= 400)) SURVIVE REGION FAILURE"));
        _story.Host.RunFor(5_000);
        Ok(_story.Host.Query(1, "INSERT INTO tickets VALUES (1, 0)"));
    }

    [Theory]
    [InlineData(1, 150)]
    [InlineData(3, 40)]
    [ShowsPlantedBug(RowFollower.BugNeverFollows, "Value not in range", 1, 150)]
    public void Single_statements_share_rounds_and_draw_each_ticket_once(int nodes, int perSecondMin)
    {
        var answers = new List<string>();

        var ms = _story.RunAll(clients: 30, async client =>
        {
            var connection = _story.Locks.Connect(1 + (client % nodes));
            do
            {
                answers.Add((await connection.QueryAsync(Draw)).Text);
            }
            while (!answers.Contains("23514"));
        });

        var tickets = answers.Where(static one => one != "23514").Select(static one => int.Parse(one, CultureInfo.InvariantCulture));
        Assert.Equal(Enumerable.Range(1, 400), tickets.Order());
        TestContext.Current.TestOutputHelper?.WriteLine($"{400 * 1_000 / ms:F0} commits a second");
        Assert.InRange(400 * 1_000 / ms, perSecondMin, 1_000);
    }

    [Fact]
    [ShowsPlantedBug(RowLockTable.BugAlwaysOvertakes, "Value not in range")]
    public void Followers_do_not_starve_another_waiter()
    {
        var seen = "";

        _story.RunAll(clients: 25, async client =>
        {
            await Task.Delay(TimeSpan.FromMilliseconds(client == 0 ? 300 : 1), _story.Host.Time);
            var connection = _story.Locks.Connect(1);
            seen = client == 0 ? (await connection.QueryAsync("SELECT n FROM tickets WHERE id = 1 FOR UPDATE")).Text : seen;
            while (seen == "" && (await connection.QueryAsync(Draw)).Error is null)
            {
                // Each client draws until the waiter has its turn.
            }
        });

        Assert.InRange(int.Parse(seen, CultureInfo.InvariantCulture), 1, 200);
    }
}
