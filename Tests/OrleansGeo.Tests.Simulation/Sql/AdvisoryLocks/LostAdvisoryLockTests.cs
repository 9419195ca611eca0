using OrleansGeo.Hosting;
using OrleansGeo.Localities;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Schema.Operations;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.AdvisoryLocks;

/// <summary>Tests advisory locks under faults: what they survive, and that a session commits nothing after it has lost one.</summary>
[Long]
public sealed class LostAdvisoryLockTests
{
    private const int West = 4;
    private const string Lock = "SELECT pg_advisory_lock(1)";
    private const string Try = "SELECT pg_try_advisory_xact_lock(1)";
    private const string Violation = "two sessions have had one lock";

    private static readonly TableRef s_locks = new(SqlHost.Database, AdvisoryTable.Name);

    private readonly LockStory _story = new();

    public LostAdvisoryLockTests() => Assert.Equal("t", _story.Send(_story.Connect(1), Try));

    private ScenarioHost Host => _story.Host;

    // A node of the home region that has neither the lease of the locks nor that of the rows.
    private int Follower => _story.Followers.First(node => node != Host.LeaseholderOf(s_locks).Value);

    [Fact]
    [ShowsPlantedBug(AdvisoryLockCleanup.BugRevokesEarly, Violation)]
    public void A_lock_survives_its_leaseholder_and_wrong_clocks()
    {
        var holder = Holder(Europe);
        Host.Crash([Host.LeaseholderOf(s_locks)]);
        Host.Cluster.JumpClock(new(Europe), 60_000);
        Host.Cluster.JumpClock(new(Europe), -60_000);
        Host.RunFor(30_000);
        Assert.True(_story.Send(_story.Connect(4), Try) == "f", Violation);
        Assert.Equal("t", _story.Send(holder, "UPDATE items SET n = 1; SELECT pg_advisory_unlock(1)"));
    }

    [Fact]
    public void A_lock_survives_the_region_that_its_database_survives()
    {
        var holder = Holder(Europe);
        Ok(Host.Query(1, "ALTER DATABASE geo SURVIVE REGION FAILURE"));
        Host.RunFor(30_000);
        Host.Crash(ScenarioHost.NodesOf(ScenarioHost.Home));
        Host.RunFor(30_000);
        Assert.Equal("f", _story.Send(_story.Connect(4), Try));
        Assert.Equal(("t", "t"), (_story.Send(holder, "SELECT pg_advisory_unlock(1)"), _story.Send(_story.Connect(4), Try)));
    }

    [Theory]
    [InlineData(false, 16_000)]
    [InlineData(true, 4_000)]
    public void The_locks_of_a_lost_node_become_free(bool restarts, int withinMs)
    {
        _story.Send(Holder(4), "SELECT count(*) FROM generate_series(2, 3000) n WHERE pg_try_advisory_lock_shared(n)");
        var waiting = _story.StartWaiting(_story.Connect(Europe), $"{Lock}; DISCARD ALL");
        Host.Crash([new(4)]);
        Host.Restart(restarts ? [new(4)] : []);
        Host.RunFor(withinMs);
        Assert.Equal((true, 0), (waiting.IsCompleted, StoredAdvisoryLocks.Count(Host.Cluster, SqlHost.Database)));
    }

    [Fact]
    [ShowsPlantedBug(AdvisoryLease.BugNeverExpires, Violation)]
    public void A_session_that_is_cut_off_is_ended_before_another_gets_its_lock()
    {
        var (holder, next) = (Holder(Europe), _story.Start(_story.Connect(1), Lock));
        var (alone, others) = (WanSide.Nodes(new NodeId(Europe)), WanSide.Nodes([.. Host.Nodes.Where(static one => one.Value != Europe)]));
        Host.Cluster.Network.Cut(alone, others);
        Host.Cluster.Network.Cut(others, alone);
        Host.RunUntil(() => next.IsCompleted, 20_000, "the lock is not free");
        Assert.True(holder.Session.Link!.Ending is not null, Violation);
        Host.Cluster.Network.HealAll();
        Assert.Equal(("57P01", "57P01"), (_story.Send(holder, "UPDATE items SET n = 1"), _story.Send(holder, "COMMIT")));
    }

    [Theory]
    [InlineData("UPDATE items SET n = 1 WHERE id = 1")]
    [InlineData("BEGIN; INSERT INTO items (id, n) VALUES (5, 5); COMMIT")]
    [InlineData("BEGIN; CREATE TABLE made (); INSERT INTO items (id, n) VALUES (5, 5); COMMIT")]
    public void A_holder_that_is_paused_in_its_commit_writes_nothing(string write) => PauseInCommit(write);

    [Fact]
    [ShowsPlantedBug(AdvisoryClient.BugCommitsUnconfirmed, Violation)]
    public void A_commit_asks_for_its_locks_after_its_writes() => PauseInCommit("INSERT INTO items (id, n) VALUES (5, 5)");

    [Fact]
    [ShowsPlantedBug(AdvisoryLockCleanup.BugIgnoresDrafts, Violation)]
    public void A_draft_is_ended_before_the_locks_of_its_session_are_removed() =>
        PauseInPublication($"{Lock}; BEGIN; SELECT n FROM items WHERE id = 1; CREATE TABLE made ()");

    [Fact]
    [ShowsPlantedBug(DraftCommitter.BugOmitsLateSession, Violation)]
    public void A_draft_names_a_session_that_takes_its_lock_after_the_change() =>
        PauseInPublication($"BEGIN; SELECT n FROM items WHERE id = 1; CREATE TABLE made (n int); SELECT count(*) FROM made; {Lock}");

    [Theory]
    [InlineData("CREATE TABLE made ()", true)]
    [InlineData("CREATE INDEX made ON items (n)", true)]
    [InlineData("CREATE INDEX CONCURRENTLY made ON items (n)", false)]
    public void A_single_change_by_a_holder_is_a_draft_of_its_session(string change, bool isGuarded)
    {
        var (holder, wasGuarded) = (Holder(West), false);
        var changing = _story.Start(holder, change);
        Host.RunUntil(
            () => (wasGuarded |= Host.NodeOf(new(West)).System.Drafts.Values.Any(static draft => draft.AdvisorySession != 0))
                || changing.IsCompleted,
            60_000, "the change did not end");
        Assert.Equal((null, isGuarded), (_story.Finish(changing).Error, wasGuarded));
        Assert.Equal("1", _story.Send(holder, "SELECT count(*) FROM pg_class WHERE relname = 'made'"));
    }

    [Fact]
    [ShowsPlantedBug(AdvisorySession.BugConfirmsLateCommits, Violation)]
    public void A_commit_with_an_unknown_outcome_fails_after_the_release_of_its_lock()
    {
        var holder = _story.Connect(Europe);
        _story.Send(holder, "SELECT pg_advisory_lock(2); BEGIN; SELECT pg_advisory_xact_lock(1); INSERT INTO zonal VALUES ('a', 'b')");
        Host.Cluster.Net.Delays = static message => message is RangeRequest { Operation: RangeOperation.AskGateway } ? 3_000_000 : 0;
        using var cancel = new CancellationTokenSource(TimeSpan.FromMilliseconds(300), Host.Time);
        var commit = _story.Start(() => holder.QueryAsync("COMMIT", cancel.Token));
        Host.RunFor(100);

        // The rollback that follows must not overtake the commit.
        Host.Cluster.Net.Delays = static message => message is RangeRequest { Operation: RangeOperation.AskGateway } ? 9_000_000 : 0;
        Assert.Equal("40003", _story.Finish(commit).State);
        var next = Holder(1);
        Assert.Equal("0", _story.Send(next, "SELECT count(*) FROM zonal"));
        Host.RunFor(4_000);
        Assert.True(_story.Send(next, "SELECT count(*) FROM zonal") == "0", Violation);
    }

    [Fact]
    [ShowsPlantedBug(AdvisoryLockCleanup.BugKeepsLateEntries, "a lock has leaked")]
    public void A_request_that_arrives_after_its_release_leaves_no_lock()
    {
        var holder = _story.Connect(Europe);
        _story.Send(holder, "SELECT pg_advisory_lock(2)");
        Host.Cluster.Net.Delays = static message => message is RangeRequest { Operation: RangeOperation.TakeAdvisoryLock } ? 4_000_000 : 0;
        Assert.Equal("t", _story.Send(holder, Try));
        Host.Cluster.Net.Delays = null;
        Host.RunFor(6_000);
        Assert.True(_story.Send(_story.Connect(1), Try) == "t", "a lock has leaked");
    }

    [Fact]
    public void A_statement_whose_answer_is_lost_leaves_no_lock()
    {
        var holder = _story.Begin(Europe, ReadCommitted, "SELECT FROM items WHERE id = 1 FOR UPDATE; SET statement_timeout = '2s'");
        Host.Cluster.Net.Loses = static (_, message) => message is RangeReply { Outcome: RangeOutcome.GatewayAnswered };
        Assert.Equal("57014", _story.Send(holder, Lock));
        Assert.Equal("t", _story.Send(_story.Connect(1), Try));
    }

    [Theory]
    [InlineData("SET idle_in_transaction_session_timeout = '3s'; BEGIN; SELECT pg_advisory_xact_lock(1)", false, "25P03")]
    [InlineData(Lock, true, null)]
    public void An_idle_transaction_or_a_silently_closed_connection_loses_its_lock(string text, bool isClosed, string? state)
    {
        var holder = _story.Connect(2);
        _story.Send(holder, text);
        holder.Session.Link!.IsClosing = isClosed;
        Host.RunFor(6_000);
        Assert.Equal(("t", state), (_story.Send(_story.Connect(1), Try), holder.Session.Link.Ending?.Facts![SqlFacts.State]));
    }

    private SimSqlConnection Holder(int node)
    {
        var connection = _story.Connect(node, timeoutSeconds: 60);
        Assert.Equal("", _story.Send(connection, Lock));
        return connection;
    }

    // The transaction is in the home region. The session confirms its commit and is paused, while that node repeats the publication.
    private void PauseInPublication(string block)
    {
        const string Count = "SELECT count(*) FROM pg_tables WHERE tablename = 'made'";
        var (holder, isLost) = (_story.Connect(West, timeoutSeconds: 60), false);
        _story.Send(holder, block);
        Host.Cluster.Net.Loses = (_, message) => IsPublication(message) && (isLost = true);
        _ = _story.Start(holder, "COMMIT");
        Host.RunUntil(() => isLost, 10_000, "no publication began");
        Assert.NotEqual(West, Assert.Single(Host.NodeOf(new(1)).System.Drafts.Values).Owner.Node.Value);
        Host.Cluster.Pause(new(West), 60_000_000);
        var waiting = _story.Start(_story.Connect(1), Lock);
        Host.RunFor(9_000);
        (Host.Cluster.Net.Loses, Host.Cluster.Net.Delays) = (null, static message => IsPublication(message) ? 6_000_000 : 0);
        Host.RunUntil(() => waiting.IsCompleted, 10_000, "the lock is not free");
        Assert.Equal("0", _story.Send(_story.Connect(1), Count));
        Host.RunFor(10_000);
        Assert.True(_story.Send(_story.Connect(1), Count) == "0", Violation);

        static bool IsPublication(object message) =>
            message is RangeRequest { Operation.Unwrapped: RangeOperation.Write write } && write.Writes[0].Key == SystemKeys.Definition;
    }

    private void PauseInCommit(string write)
    {
        var (node, isPaused) = (Follower, false);
        var holder = Holder(node);
        Host.Cluster.Net.Loses = (envelope, message) => envelope.From.Value == node
            && message is RangeRequest { Operation.Unwrapped: RangeOperation.WriteIntents } && (isPaused = true);
        var commit = _story.Start(holder, write);
        Host.RunUntil(() => isPaused, 10_000, "no commit began");
        Host.Cluster.Pause(new(node), 20_000_000);
        Host.Cluster.Net.Loses = null;
        var next = Holder(Europe);
        var before = _story.Send(next, "SELECT sum(n) FROM items");
        var error = _story.Finish(commit).Error;
        Assert.True(_story.Send(next, "SELECT sum(n) FROM items") == before, Violation);
        Assert.True(error == AdvisoryErrors.Lost, $"{error}");
    }
}
