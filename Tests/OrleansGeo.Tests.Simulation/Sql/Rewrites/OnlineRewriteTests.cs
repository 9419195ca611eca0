using OrleansGeo.Localities;
using OrleansGeo.Protocol;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Simulation.Seeds;

using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Rewrites;

/// <summary>Tests rewrites beside other clients and faults.</summary>
[Long]
public sealed class OnlineRewriteTests
{
    private const int Rows = 20_000;
    private const string Rewrite = "ALTER TABLE t DROP CONSTRAINT t_pkey, ADD n serial PRIMARY KEY, ALTER u TYPE text";

    private readonly LockStory _story = new();

    private ScenarioHost Host => _story.Host;

    private OperationRecord? Operation =>
        Host.Cluster.View.Operations.Values.SingleOrDefault(static one => one.Job?.Kind == RewriteState.Kind);

    [Fact]
    [ShowsPlantedBug(DraftReplacement.BugSkipsLastChanges, "Expected: 1 2 1; 2 1 2; 4 4 4")]
    [ShowsPlantedBug(RowCopy.BugKeepsOldCopies, "Expected: Tuple (, )")]
    public void A_rewrite_waits_for_a_transaction_and_copies_what_it_commits()
    {
        Create(rows: 3);
        var writer = _story.Begin(4, Serializable, "UPDATE t SET u = 0 WHERE id = 1; UPDATE t SET u = 1 WHERE id = 2");
        var rewrite = _story.StartWaiting(_story.Connect(1), Rewrite);

        var last = _story.Send(writer, "UPDATE t SET u = 2 WHERE id = 1; DELETE FROM t WHERE id = 3; INSERT INTO t VALUES (4, 4); COMMIT");

        Assert.Equal(("", ""), (last, _story.Finish(rewrite).Text));
        Assert.Equal("1 2 1; 2 1 2; 4 4 4", Host.Query(Europe, "SELECT * FROM t ORDER BY n").Text());
    }

    [Fact]
    public void A_paused_rewrite_shows_its_progress_stops_no_writer_and_outlasts_a_leader()
    {
        var rewrite = StartAndPause();
        var progress = Ok(Host.Ask(Europe, store => store.GetOperationAsync(Operation!.Id, SqlHost.Patient, default)));
        Assert.Equal(("rewrite-table", "t", true), (progress.Kind, progress.Table, progress.Examined is > 0 and < Rows));

        Ok(Host.Query(
            Europe, $"DELETE FROM t WHERE id IN (1, {Rows}); UPDATE t SET u = -u WHERE id % 10 = 0; INSERT INTO t VALUES (0, 1)"));
        Host.RunFor(30_000);
        var expected = Host.Query(1, "SELECT count(*), sum(id), sum(u) FROM t").Text();
        var hidden = Host.Cluster.View.Dropped.Values.Single().Info;
        Host.Crash([Host.LeaseholderOf(new(SqlHost.Database, "t"))]);
        Steer(OperationCommand.Resume);

        Assert.Equal("", _story.Finish(rewrite).Text);
        Assert.Equal(expected, Host.Query(4, "SELECT count(DISTINCT n), sum(id), sum(u::int) FROM t WHERE u > ''").Text());
        Host.RunUntil(
            () => Host.Cluster.View.Operations.Values.All(static one => one.State == OperationState.Done), 600_000, "an operation stays");
        Assert.Equal(hidden.Id, Host.Cluster.View.FindTable(new(SqlHost.Database, "t"))!.Info.Id);
    }

    [Fact]
    public void A_cancelled_rewrite_changes_nothing_and_leaves_no_table()
    {
        var rewrite = StartAndPause();

        Steer(OperationCommand.Cancel);

        Assert.Equal(("57014", OperationState.Cancelled), (_story.Finish(rewrite).Text, Operation!.State));
        Host.RunUntil(() => Host.Cluster.View.Dropped.IsEmpty, 60_000, "the successor stays");
        Assert.Equal("1 1", Host.Query(1, "SELECT * FROM t WHERE id = 1").Text());
    }

    [Fact]
    public void The_operation_fails_when_the_node_of_the_rewrite_is_lost()
    {
        _ = StartAndPause();

        Host.Crash([new(4)]);

        Host.RunUntil(() => Operation!.State == OperationState.Failed && Host.Cluster.View.Dropped.IsEmpty, 120_000, "the rewrite stays");
        Assert.Equal("", _story.Send(_story.Connect(1), "ALTER TABLE t ADD extra int"));
    }

    [Theory]
    [InlineData("off")]
    [InlineData("on")]
    [ShowsPlantedBug(OpenReads.BugReadsBeforeFilled, "Expected: 40001", "off")]
    public void An_older_transaction_does_not_see_a_rewritten_table_beside_older_rows(string isOptimistic)
    {
        Create(rows: 1);
        Host.RunFor(3_000);
        var reader = _story.Begin(4, Serializable, $"SET LOCAL {SessionSettings.Optimistic} = {isOptimistic}; SELECT sum(n) FROM items");

        // The successor has no version that would move the timestamp of the reader up.
        Assert.Equal("", _story.Send(_story.Connect(1), "DELETE FROM t; ALTER TABLE t ALTER u TYPE text; UPDATE items SET n = 1"));

        Assert.Equal("40001", _story.Send(reader, "SELECT count(*) FROM t"));
    }

    [Theory]
    [InlineData(Serializable)]
    [InlineData(ReadCommitted)]
    public void An_older_transaction_reads_all_rows_of_a_rewritten_table(string level)
    {
        Create(rows: 3);
        var reader = _story.Begin(4, level, "SELECT sum(n) FROM items");

        Assert.Equal("", _story.Send(_story.Connect(1), Rewrite));

        Assert.Equal("3", _story.Send(reader, "SELECT count(*) FROM t; COMMIT"));
    }

    [Fact]
    [ShowsPlantedBug(CatalogReader.BugReusesKey, "Expected: key-changed")]
    public void A_write_that_has_waited_for_another_key_is_refused()
    {
        Create(rows: 2);
        var block = _story.Begin(1, Serializable, "UPDATE t SET u = u + 10; ALTER TABLE t ALTER PRIMARY KEY USING COLUMNS (u)");
        RowWrite delete = new(WriteKind.Delete, [Datum.FromInt64(11)], [], Precondition.None);
        var waiting = _story.Start(() => Host.StoreOf(new(4))!.WriteRowAsync(new(SqlHost.Database, "t"), delete, SqlHost.Patient, default));
        Host.RunFor(1_000);

        Assert.Equal("", _story.Send(block, "COMMIT"));

        Assert.Equal("key-changed", _story.Finish(waiting).Error?.Code);
    }

    private void Create(int rows) =>
        Ok(Host.Define($"CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE); INSERT INTO t SELECT i, i FROM generate_series(1, {rows}) i"));

    private Task<SimSqlAnswer> StartAndPause()
    {
        Create(Rows);
        var rewrite = _story.Start(_story.Connect(4), Rewrite);
        Host.World.RunUntil(() => Operation is not null || rewrite.IsCompleted, Host.World.NowMicros + 60_000_000);
        Assert.False(rewrite.IsCompleted, rewrite.IsCompleted ? $"the rewrite has ended: {_story.Finish(rewrite).Error}" : null);
        Steer(OperationCommand.Pause);
        Host.RunFor(3_000);
        Assert.False(rewrite.IsCompleted);
        return rewrite;
    }

    private void Steer(OperationCommand command) =>
        Ok(Host.Ask(Europe, store => store.SteerOperationAsync(Operation!.Id, command, SqlHost.Patient, default)));
}
