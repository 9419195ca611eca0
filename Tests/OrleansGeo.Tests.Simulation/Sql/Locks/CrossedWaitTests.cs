using OrleansGeo.Localities;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Locks;

/// <summary>
/// Two transactions in different regions each take a lock, and then ask for that of the other. Every kind of lock meets every other, and
/// the request comes from a statement or from code. One of the two must fail within seconds.
/// </summary>
[Long]
public sealed class CrossedWaitTests
{
    // The character # stands for the number of the transaction that has the lock.
    private static readonly Kind[] s_kinds =
    [
        new("row", "UPDATE t# SET n = 1", "UPDATE t# SET n = 2"),
        new("unique value", "INSERT INTO t# VALUES (5, 0)", "INSERT INTO t# VALUES (5, 0) ON CONFLICT DO NOTHING"),
        new("parent", "DELETE FROM t#", "INSERT INTO child# VALUES (1)"),
        new("advisory", "SELECT pg_advisory_xact_lock(#)", "SELECT pg_advisory_xact_lock(#)"),
        new("locked table", "LOCK TABLE t#", "UPDATE t# SET n = 2"),
        new("used table", "SELECT FROM t#", "LOCK TABLE t#") { RunsInTrigger = false },
        new("written table", "UPDATE t# SET n = 1", "CREATE INDEX ON t# (n)") { RunsInTrigger = false },
        new("changed table", "ALTER TABLE t# ADD a int", "ALTER TABLE t# ADD b int") { RunsInTrigger = false },
        new("child", "INSERT INTO child# VALUES (1)", "TRUNCATE t# CASCADE") { RunsInTrigger = false },
        new("shared table", "LOCK TABLE t# IN ACCESS SHARE MODE", "LOCK TABLE t#") { RunsInTrigger = false },
    ];

    private readonly LockStory _story = new();

    public static TheoryData<string, string> Requests =>
    [
        .. s_kinds.SelectMany(static kind => ((string[])["statement", "DO", "function", "trigger"])
            .Where(place => kind.RunsInTrigger || place != "trigger").Select(place => (kind.Name, place))),
    ];

    [Theory]
    [MemberData(nameof(Requests))]
    [ShowsPlantedBug(LockHolder.BugHidesTableWait, "the wait for used table stays", "used table", "statement")]
    public void A_cycle_of_waits_ends_with_a_deadlock_error(string kind, string place)
    {
        var asked = s_kinds.Single(one => one.Name == kind);
        foreach (var number in (int[])[1, 2])
        {
            Ok(_story.Host.Define(Of(number, """
                CREATE TABLE t# (id int PRIMARY KEY, n int); CREATE TABLE child# (id int REFERENCES t#); INSERT INTO t# VALUES (1, 0)
                """)));
        }

        var request = Prepare(Of(1, asked.Request), place);
        foreach (var other in s_kinds)
        {
            var first = _story.Begin(1, ReadCommitted, Of(1, asked.Lock));
            var second = _story.Begin(Europe, ReadCommitted, Of(2, other.Lock));
            Task<SimSqlAnswer>[] replies = [_story.StartWaiting(second, request), _story.Start(first, Of(2, other.Request))];

            _story.Host.RunUntil(() => Array.TrueForAll(replies, static one => one.IsCompleted), 5_000, $"the wait for {other.Name} stays");
            var states = replies.Select(reply => _story.Finish(reply).State ?? "ok").Order(StringComparer.Ordinal);
            Assert.Equal($"{other.Name}: 40P01 ok", $"{other.Name}: {string.Join(' ', states)}");
            Assert.Equal(("", ""), (_story.Send(first, "ROLLBACK"), _story.Send(second, "ROLLBACK")));
        }
    }

    private static string Of(int transaction, string text) => text.Replace("#", $"{transaction}", StringComparison.Ordinal);

    // Returns the statement that makes the request.
    private string Prepare(string request, string place)
    {
        var code = request.Replace("SELECT", "PERFORM", StringComparison.Ordinal);
        switch (place)
        {
            case "statement":
                return request;
            case "DO":
                return $"DO $$ BEGIN {code}; END $$";
            case "function":
                Ok(_story.Host.Define($"CREATE FUNCTION ask() RETURNS void LANGUAGE plpgsql AS $$ BEGIN {code}; END $$"));
                return "SELECT ask()";
            default:
                Ok(_story.Host.Define($"""
                    CREATE FUNCTION ask() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN {code}; RETURN NULL; END $$;
                    CREATE TRIGGER asks AFTER UPDATE ON items FOR EACH ROW EXECUTE FUNCTION ask()
                    """));
                return "UPDATE items SET n = 1 WHERE id = 1";
        }
    }

    /// <summary>A statement that takes a lock, and one that waits for it.</summary>
    private sealed record Kind(string Name, string Lock, string Request)
    {
        public bool RunsInTrigger { get; init; } = true;
    }
}
