using OrleansGeo.Hosting;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
using OrleansGeo.Sql.Sessions;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Drafts;

/// <summary>Tests what LOCK TABLE and TRUNCATE exclude.</summary>
public sealed class LockedTableTests
{
    private const string Lock = "LOCK TABLE items";

    private readonly LockStory _story = new();

    private ScenarioHost Host => _story.Host;

    [Theory]
    [Long]
    [InlineData(Lock)]
    [InlineData($"TABLE zonal; {Lock}")]
    public void No_write_falls_between_the_statements_of_the_holder(string first)
    {
        var holder = _story.Begin(Europe, ReadCommitted, first);
        var insert = _story.StartWaiting(_story.Connect(1), "INSERT INTO items (id, n) VALUES (5, 5)");
        Assert.Equal("55P03", _story.Send(_story.Connect(4), $"BEGIN; {Lock} NOWAIT"));

        Assert.Equal(("4", ""), (_story.Send(holder, "SELECT count(*) FROM items"), _story.Send(holder, "DELETE FROM items; COMMIT")));

        Assert.Equal(("", "5"), (_story.Finish(insert).Text, _story.Values()));
        Assert.Equal("", _story.Send(_story.Connect(4), $"BEGIN; {Lock} NOWAIT; COMMIT"));
    }

    [Theory]
    [Long]
    [InlineData(ReadCommitted)]
    [InlineData(Serializable)]
    public void The_holder_sees_the_writes_for_which_it_has_waited(string level)
    {
        var writer = _story.Begin(1, Serializable, "UPDATE items SET n = 1");
        var holder = _story.Begin(4, level, "TABLE zonal");
        var locked = _story.StartWaiting(holder, $"{Lock}; SELECT sum(n) FROM items");

        Assert.Equal(("", "4"), (_story.Send(writer, "COMMIT"), _story.Finish(locked).Text));
    }

    [Theory]
    [Long]
    [InlineData(Lock, "LOCK TABLE zonal", "LOCK TABLE zonal", Lock)]
    [InlineData("TABLE items", "TABLE items", Lock, Lock)]
    [InlineData(Lock, "INSERT INTO zonal VALUES ('k')", "INSERT INTO zonal VALUES ('k')", Lock)]
    public void One_of_two_transactions_in_a_deadlock_fails(string firstOfA, string firstOfB, string nextOfA, string nextOfB)
    {
        var (a, b) = (_story.Begin(1, ReadCommitted, firstOfA), _story.Begin(Europe, ReadCommitted, firstOfB));
        var ends = new[] { _story.StartWaiting(a, $"{nextOfA}; COMMIT"), _story.Start(b, $"{nextOfB}; COMMIT") };

        Host.RunUntil(() => ends.All(static end => end.IsCompleted), 10_000, "the deadlock was not found");

        Assert.Equal([null, "40P01"], ends.Select(end => _story.Finish(end).State).Order());
    }

    [Fact]
    [Long]
    public void A_long_wait_behind_other_work_is_no_deadlock()
    {
        var first = _story.Begin(1, ReadCommitted, Lock);
        var second = _story.StartWaiting(_story.Connect(4, timeoutSeconds: 60), $"BEGIN; TABLE zonal; {Lock}; SELECT sum(n) FROM items");
        Host.RunFor(40_000);

        Assert.EndsWith("4", _story.Send(first, "UPDATE items SET n = 1; COMMIT") + _story.Finish(second).Text, StringComparison.Ordinal);
    }

    [Fact]
    [ShowsPlantedBug(LockTableRun.BugTakesRecords, "a lock has outlasted its transaction")]
    public void A_lock_ends_with_its_transaction_although_its_client_does_not_know_that_yet()
    {
        var first = _story.Begin(Europe, Serializable, $"SELECT FROM items WHERE id = 1 FOR UPDATE; {Lock}");
        var node = new NodeId(first.Session.Block!.Transaction!.Node);
        Assert.NotEqual(Europe, node.Value);
        Host.Cluster.Net.Model.Partition(WanSide.Nodes(node), CutDirection.Both);
        Host.RunUntil(() => Host.Cluster.View.Drafts.IsEmpty, 30_000, "the draft stays");

        var second = _story.Send(_story.Connect(4), $"BEGIN; SELECT FROM zonal; {Lock}; COMMIT");

        Assert.True(second == "", $"a lock has outlasted its transaction: {second}");
        Assert.Equal("40001", _story.Send(first, "UPDATE items SET n = 1; COMMIT"));
    }

    [Fact]
    public void A_block_in_one_message_locks_the_table_that_it_truncates()
    {
        var writer = _story.Begin(1, ReadCommitted, "INSERT INTO items (id) VALUES (5)");
        var truncate = _story.StartWaiting(_story.Connect(2), $"BEGIN ISOLATION LEVEL {ReadCommitted}; TRUNCATE items; COMMIT");

        Assert.Equal(("", "", ""), (_story.Send(writer, "COMMIT"), _story.Finish(truncate).Text, _story.Values()));
    }

    [Fact]
    [ShowsPlantedBug(BlockTables.BugTruncatesOpenTable, "did not wait")]
    public void Two_reloads_of_an_empty_table_leave_the_rows_of_one()
    {
        var first = _story.Begin(1, ReadCommitted, "TRUNCATE zonal; INSERT INTO zonal VALUES ('first')");
        var second = _story.StartWaiting(
            _story.Begin(Europe, ReadCommitted), "TRUNCATE zonal; INSERT INTO zonal VALUES ('second'); COMMIT");

        Assert.Equal(("", ""), (_story.Send(first, "COMMIT"), _story.Finish(second).Text));

        Assert.Equal("second", Host.Query(4, "SELECT k FROM zonal").Text());
    }

    [Fact]
    [Long]
    public void A_TRUNCATE_that_has_waited_takes_the_new_table_of_its_name_and_leaves_the_dropped_one()
    {
        var replacement = _story.Begin(1, ReadCommitted, "DROP TABLE items; CREATE TABLE items (n int); INSERT INTO items VALUES (1)");
        var truncate = _story.StartWaiting(_story.Begin(Europe, ReadCommitted), "TRUNCATE items; SELECT FROM zonal; COMMIT");

        Assert.Equal(("", ""), (_story.Send(replacement, "COMMIT"), _story.Finish(truncate).Text));

        Assert.Equal("", Host.Query(4, "TABLE items").Text());
        var view = Host.Cluster.View;
        Assert.Equal(view.DraftCommits.Values.Single().PublishedAt, DroppedTables.DroppedAt(view.Dropped.Values.Single()));
    }

    [Theory]
    [Long]
    [InlineData("LOCK TABLE counted", "REGIONAL")]
    [InlineData("TRUNCATE counted RESTART IDENTITY", "GLOBAL")]
    [InlineData("LOCK TABLE counted", "REGIONAL BY ROW")]
    [InlineData("ALTER TABLE counted ADD extra int", "REGIONAL")]
    [InlineData("ALTER TABLE regional RENAME TO other", "REGIONAL")]
    [InlineData("CREATE TABLE child (id int REFERENCES counted)", "REGIONAL BY ROW")]
    public void The_sequence_of_a_closed_table_serves_its_holder(string closing, string locality)
    {
        const string Insert = "INSERT INTO counted DEFAULT VALUES RETURNING id";
        Ok(Host.Define($"CREATE TABLE counted (id serial PRIMARY KEY, k text REFERENCES regional) LOCALITY {locality}"));
        var holder = _story.Begin(Europe, ReadCommitted, closing);

        Assert.Equal("1; 7; 8", _story.Send(holder, $"{Insert}; SELECT setval('counted_id_seq', 7); {Insert}; COMMIT"));

        Assert.Equal("1; 8", Host.Query(1, "SELECT id FROM counted ORDER BY id").Text());
    }

    [Fact]
    [Long]
    public void A_transaction_whose_node_is_taken_for_lost_during_its_commit_fails()
    {
        const int Owner = 4;
        var holder = _story.Begin(Owner, ReadCommitted, "LOCK TABLE zonal; INSERT INTO zonal VALUES ('first')");
        var (range, isSent) = (Host.RangeOf(ScenarioHost.Zonal).Id, false);
        Host.Cluster.Net.Loses = (_, message) =>
            !isSent && (isSent = message is RangeRequest { Operation.Unwrapped: RangeOperation.Write } write && write.Range == range);
        var commit = _story.Start(holder, "COMMIT");
        Host.RunUntil(() => isSent, 10_000, "the rows are not sent");
        Host.Cluster.Pause(new(Owner), 8_000_000);
        Host.RunUntil(() => Host.Cluster.View.Drafts.IsEmpty, 7_000, "the draft stays");
        Ok(Host.Query(1, "INSERT INTO zonal VALUES ('second')"));

        Assert.Equal(("40001", "second"), (_story.Finish(commit).Text, Host.Query(1, "SELECT k FROM zonal").Text()));
    }
}
