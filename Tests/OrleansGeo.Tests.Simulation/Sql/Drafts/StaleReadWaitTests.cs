using OrleansGeo.Expressions;
using OrleansGeo.Localities;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Drafts;

/// <summary>Tests that a stale read waits neither for the exclusive lock of its table, nor for a commit without a quorum.</summary>
public sealed class StaleReadWaitTests
{
    private const string Waited = "a stale read has waited";
    private const string Lock = "LOCK TABLE items; UPDATE items SET n = 9";
    private const string Change = "ALTER TABLE items ADD extra int; ALTER TABLE far ADD extra int";

    private static readonly string[] s_moments = ["'-1ms'", "'-300ms'", "follower_read_timestamp()", "with_max_staleness('10ms')"];

    private static readonly (string Query, string Rows)[] s_queries =
    [
        ("SELECT n FROM items AS OF SYSTEM TIME {0} WHERE id = 1", "0"),
        ("SELECT n FROM items AS OF SYSTEM TIME {0} WHERE id IN (1, 4)", "0; 0"),
        ("SELECT n FROM items AS OF SYSTEM TIME {0} WHERE u = 2", "0"),
        ("SELECT n FROM items AS OF SYSTEM TIME {0} WHERE u > 3", "0"),
        ("SELECT count(*), sum(n) FROM items AS OF SYSTEM TIME {0}", "4 0"),
        ("SELECT max(a.n + b.n) FROM items a JOIN items b ON a.u = b.id AS OF SYSTEM TIME {0}", "0"),
    ];

    [Fact]
    [ShowsPlantedBug(LockedTableReads.BugWaits, Waited)]
    public void Stale_reads_pass_a_lock() => ReadBehind("regional", Lock);

    [Long]
    [Theory]
    [InlineData("global", Lock)]
    [InlineData("by row", Lock)]
    [InlineData("regional", "ALTER TABLE items RENAME n TO m; UPDATE items SET m = 9")]
    [InlineData("regional", "ALTER TABLE items ALTER n TYPE text; TABLE items")]
    [InlineData("regional", "TRUNCATE items")]
    public void Stale_reads_pass_a_change_that_is_not_committed(string locality, string change) => ReadBehind(locality, change);

    [Long]
    [Theory]
    [InlineData("SELECT 1", 2)]
    [InlineData(Change, 2)]
    [InlineData(Change, 1)]
    [ShowsPlantedBug(TransactionWatcher.BugAwaitsLostRange, Waited, "SELECT 1", 2)]
    [ShowsPlantedBug(LockedTableReads.BugAwaitsLostCommit, Waited, Change, 1)]
    public void A_stale_read_does_not_wait_for_a_commit_that_has_lost_its_quorum(string first, int id)
    {
        var story = new LockStory();
        var host = story.Host;
        Ok(host.Query(1, "CREATE TABLE far (id bigint PRIMARY KEY, n bigint) LOCALITY REGIONAL IN \"europe-west1\""));
        Ok(host.Query(1, "INSERT INTO far VALUES (1, 0)"));
        host.RunFor(3_000);
        var block = story.Begin(1, Serializable, $"{first}; INSERT INTO items (id) VALUES (5); INSERT INTO far VALUES (2, 5)");
        host.Crash([new(2), new(3)]);
        _ = story.Start(block, "COMMIT");
        host.RunFor(5_000);

        var reader = story.Connect(Europe, timeoutSeconds: 3);
        var exact = story.Send(reader, $"SELECT n FROM far AS OF SYSTEM TIME follower_read_timestamp() WHERE id = {id}");
        var bounded = story.Send(reader, "SELECT sum(id) FROM far AS OF SYSTEM TIME with_max_staleness('1min')");

        Assert.True((exact, bounded) == (SqlStates.CannotConnectNow, "1"), $"{Waited}: {exact}, {bounded}");
    }

    private static void ReadBehind(string locality, string change)
    {
        var story = new LockStory(locality);
        story.Host.RunFor(3_000);
        story.Begin(1, ReadCommitted, change);
        foreach (var node in (int[])[2, Europe])
        {
            var reader = story.Connect(node, timeoutSeconds: 3);
            foreach (var (query, rows) in s_moments.SelectMany(at => s_queries.Select(one => (one.Query.Replace("{0}", at), one.Rows))))
            {
                var answer = story.Finish(story.Start(reader, query));
                Assert.True(answer.Text == rows, $"{Waited}: {query} on node {node}: {answer} {answer.Error}");
            }

            Assert.Equal("0", story.Send(reader, "BEGIN AS OF SYSTEM TIME '-1ms'; SELECT n FROM items WHERE u = 1; COMMIT"));
            AssertRestReads(story.Host, node, ReadBound.ExactStaleness(TimeSpan.FromMilliseconds(1)));
            AssertRestReads(story.Host, node, new ReadBound.Bounded(1));
        }

        _ = story.StartWaiting(story.Connect(2), "SELECT count(*) FROM items");
    }

    private static void AssertRestReads(ScenarioHost host, int node, ReadBound bound)
    {
        var (options, scan) = (new RequestOptions(TimeSpan.FromSeconds(3)), new ScanRequest([], null, null, [], false, 10, null));
        Ok(host.Ask(node, store => store.ReadRowAsync(Items, [Datum.FromInt64(1)], bound, options, default)));
        Assert.Equal(4, Ok(host.Ask(node, store => store.ScanAsync(Items, scan, bound, options, default))).Rows.Length);
    }
}
