using OrleansGeo.Simulation.Cluster;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql.Locks;

/// <summary>
/// Sends generated schedules of READ COMMITTED to the cluster and to PostgreSQL. After each statement, the same connections must wait, and
/// the others must have the same answers.
/// </summary>
[Long]
public sealed class GeneratedScheduleTests(ReferenceServer server) : IClassFixture<ReferenceServer>
{
    private const int Schedules = 40;
    private const string Contents = "SELECT id, u, n FROM parents UNION ALL SELECT id, up, n FROM children ORDER BY 1";

    private const string Reset = """
        DELETE FROM children; DELETE FROM parents;
        INSERT INTO parents (id, u, n) VALUES (1, 1, 0), (2, 2, 0), (3, 3, 0);
        INSERT INTO children (id, up, n) VALUES (11, 1, 0), (12, 2, 0)
        """;

    [Theory]
    [InlineData("", "id", "CASCADE")]
    [InlineData("", "u", "NO ACTION")]
    [InlineData("", "u", "SET NULL")]
    [InlineData("LOCALITY GLOBAL", "id", "NO ACTION")]
    [InlineData("LOCALITY REGIONAL BY ROW", "id", "CASCADE")]
    public async Task Schedules_have_the_waits_and_results_of_PostgreSQL(string locality, string column, string action)
    {
        await using var database = await ReferenceDatabase.CreateAsync(server.Connect(), Tables(""));
        var story = new LockStory();
        Ok(story.Host.Define(Tables(locality)));
        foreach (var seed in TestSeeds.Take(Schedules))
        {
            // In other localities, a statement without BEGIN waits for a new child only if that refers to the changed column.
            Compare(story, database.ConnectionString, new(seed, changesUnique: locality == "" || column == "u"));
        }

        string Tables(string suffix) => $"""
            CREATE TABLE parents (id int PRIMARY KEY, u int UNIQUE, n int) {suffix};
            CREATE TABLE children (id int PRIMARY KEY, up int REFERENCES parents ({column}) ON DELETE {action}, n int)
            """;
    }

    private static void Compare(LockStory story, string database, LockSchedule schedule)
    {
        using var reference = new ReferenceSchedule(database, schedule.Connections);
        var connections = Enumerable.Range(1, schedule.Connections).Select(node => story.Connect(node, timeoutSeconds: 10)).ToArray();
        var running = Array.ConvertAll(connections, connection => story.Start(connection, ""));
        reference.Run(Reset);
        Ok(story.Host.Query(1, Reset));
        while (schedule.Next() is var (sender, text))
        {
            var waitedBefore = running.Count(static one => !one.IsCompleted);
            schedule.Answers = reference.Send(sender, text);
            running[sender] = story.Start(connections[sender], text);
            var actual = Settle(story, running, schedule);

            // The store ends some deadlocks without an error, by repeating a statement.
            var waitsAfterDeadlock = actual.Count(static one => one == ReferenceSchedule.Waiting);
            Assert.True(
                schedule.HasDeadlock ? waitsAfterDeadlock <= waitedBefore : schedule.HasRace || schedule.Answers.SequenceEqual(actual),
                $"{schedule}\nbut the cluster has {string.Join(" | ", actual)}");
        }

        Assert.True(
            schedule.HasDeadlock || schedule.HasRace || reference.Run(Contents) == story.Send(story.Connect(1), Contents),
            $"{schedule}\nbut the rows differ");
        Array.ForEach([.. connections.Zip(running, (one, last) => story.Start(() => RollBackAsync(one, last)))], end => story.Finish(end));
    }

    private static string[] Settle(LockStory story, Task<SimSqlAnswer>[] running, LockSchedule schedule)
    {
        var answered = running.Where((_, i) => schedule.Answers[i] != ReferenceSchedule.Waiting);
        answered.Where(_ => !schedule.HasDeadlock && !schedule.HasRace).ToList().ForEach(answer => story.Finish(answer));
        story.Host.RunFor(schedule.HasDeadlock ? 1_500 : schedule.Answers.Contains(ReferenceSchedule.Waiting) ? 700 : 100);
        return Array.ConvertAll(running, static one => one.IsCompleted ? one.GetAwaiter().GetResult().Text : ReferenceSchedule.Waiting);
    }

    private static async Task<SimSqlAnswer> RollBackAsync(SimSqlConnection connection, Task last)
    {
        await last;
        return await connection.QueryAsync("ROLLBACK");
    }
}
