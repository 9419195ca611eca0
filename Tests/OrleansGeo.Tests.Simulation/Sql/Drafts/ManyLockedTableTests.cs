namespace OrleansGeo.Tests.Simulation.Sql.Drafts;

/// <summary>With one <c>LOCK TABLE</c>, a transaction changes many tables for the round trips of one. A move relies on that.</summary>
public sealed class ManyLockedTableTests
{
    [Fact]
    public void Foreign_keys_and_triggers_of_locked_tables_cost_no_round_trips_for_each_table()
    {
        var (few, many) = (MillisecondsFor(tables: 3), MillisecondsFor(tables: 120));

        Assert.InRange(many, 0, few + 300);
    }

    private static double MillisecondsFor(int tables)
    {
        var story = new LockStory();
        var (far, numbers) = (story.Connect(LockStory.Europe, timeoutSeconds: 60), Enumerable.Range(1, tables).ToList());
        Send(string.Concat(numbers.Select(static n => $"CREATE TABLE t{n} (id int PRIMARY KEY, parent int); ")));
        Send("CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'");
        story.Host.RunFor(5_000);
        string[] statements =
        [
            "BEGIN",
            $"LOCK TABLE {string.Join(", ", numbers.Select(static n => $"t{n}"))}",
            .. numbers.Select(static n => $"ALTER TABLE t{n} ADD FOREIGN KEY (parent) REFERENCES t{Math.Max(n - 1, 1)} NOT VALID"),
            .. numbers.Select(static n => $"CREATE TRIGGER f AFTER INSERT ON t{n} EXECUTE FUNCTION f()"),
            "COMMIT",
        ];

        var (_, milliseconds) = story.Host.Measure(() => Array.TrueForAll(statements, Send));
        return milliseconds;

        bool Send(string text)
        {
            Assert.Null(story.Finish(story.Start(far, text)).Error);
            return true;
        }
    }
}
