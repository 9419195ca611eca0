using OrleansGeo.Localities;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Constraints;

/// <summary>Deferred checks beside locks, outdated nodes and nodes of an older build.</summary>
[Long]
public sealed class DeferredCommitTests
{
    private const string Insert = "INSERT INTO parts VALUES (7, 1)";
    private const string LockParent = "SELECT * FROM items WHERE id = 1 FOR UPDATE";

    [Theory]
    [InlineData("ON DELETE CASCADE", "parents DISABLE TRIGGER ALL", "parents ENABLE TRIGGER ALL")]
    [InlineData("ON DELETE RESTRICT", "parents DISABLE TRIGGER ALL", "parents ENABLE TRIGGER ALL")]
    [InlineData("", "children ALTER CONSTRAINT up INITIALLY DEFERRED", "children ALTER CONSTRAINT up NOT DEFERRABLE")]
    public void A_node_that_has_missed_a_change_cannot_replace_a_parent(string action, string known, string missed)
    {
        var family = new FamilyStory(880_064);
        family.Create($"parents {action}");
        family.Run("INSERT INTO children VALUES (1, 1)");
        family.Run($"ALTER TABLE {known}");
        var (host, quick) = (family.Host, new RequestOptions(TimeSpan.FromSeconds(10)));
        var late = host.Nodes.Last(node => node != family.Cluster.Runner);
        host.RunFor(2_000);
        host.Cluster.Net.Delays = message =>
            message is Consensus.Message sent && sent.To == late && sent.Range == SystemKeys.RangeId ? 600_000_000 : 0;

        // A change waits for a node that answers.
        host.Cluster.Pause(late, 20_000_000);
        host.RunFor(8_000);
        family.Run($"ALTER TABLE {missed}");
        host.RunFor(20_000);
        Assert.Contains(
            host.NodeOf(late).System.FindTable(FamilyStory.Children)!.Info.Spec.ForeignKeys,
            static key => key.IsParentDisabled || key.IsDeferrable);

        var database = FamilyStory.Parents.Database;
        var id = Ok(host.Ask(late.Value, store => store.BeginTransactionAsync(database, new(), quick, default))).Id;
        TransactionStep[] steps =
        [
            Write(FamilyStory.Parents, FamilyStory.Delete(1)), Write(FamilyStory.Parents, ConstraintStory.Write(WriteKind.Put, 1)),
            new TransactionStep.Commit(),
        ];
        var hasCommitted = Array.TrueForAll(
            steps, step => host.Ask(late.Value, store => store.StepTransactionAsync(database, id, step, quick, default)).IsOk);
        Assert.False(hasCommitted && family.Run("SELECT id FROM children") == "1", "a node with an old record skipped the action");
    }

    [Theory]
    [InlineData("LOCK TABLE items")]
    [InlineData("ALTER TABLE items ADD more int; UPDATE items SET more = 1")]
    public void A_commit_of_the_store_waits_for_a_closed_parent(string closing)
    {
        var story = Create();
        var store = story.Host.StoreOf(new(1))!;
        var id = Ok(story.Finish(story.Start(() => store.BeginTransactionAsync(SqlHost.Database, new(), SqlHost.Patient, default)))).Id;
        Ok(story.Finish(Start(Write(Items with { Table = "parts" }, ConstraintStory.Write(WriteKind.Put, 7, ("item", 1))))));
        var closer = story.Begin(2, ReadCommitted, closing);
        var commit = Start(new TransactionStep.Commit());
        story.Host.RunFor(2_000);
        Assert.False(commit.IsCompleted, "the commit did not wait");
        Assert.Equal("", story.Send(closer, "COMMIT"));
        Ok(story.Finish(commit));

        Task<GeoResult<TransactionAnswer>> Start(TransactionStep step) =>
            story.Start(() => store.StepTransactionAsync(SqlHost.Database, id, step, SqlHost.Patient, default));
    }

    [Theory]
    [InlineData(1, "", "LOCK TABLE other NOWAIT", "")]
    [InlineData(1, "", "SET LOCAL lock_timeout = 100", "55P03")]
    [InlineData(Europe, "", "SET LOCAL lock_timeout = 100", "55P03")]
    [InlineData(Europe, "SET lock_timeout = 100;", "RESET lock_timeout", "")]
    [InlineData(Europe, "SET lock_timeout = 100;", "SELECT 1", "55P03")]
    public void The_checks_of_a_commit_have_its_lock_timeout(int node, string first, string last, string state)
    {
        var story = Create();
        var (holder, block) = (story.Begin(2, ReadCommitted, LockParent), story.Begin(node, ReadCommitted, first + Insert));
        var commit = story.Start(block, $"{last}; COMMIT");
        story.Host.RunFor(3_000);
        Assert.Equal("", story.Send(holder, "COMMIT"));
        var answer = story.Finish(commit);
        Assert.Equal(state, answer.Error is null ? "" : answer.Text);
    }

    [Fact]
    public void A_rewrite_at_the_commit_waits_after_a_lock_with_nowait()
    {
        var story = Create();
        var holder = story.Begin(2, ReadCommitted, "INSERT INTO other VALUES (1)");
        var block = story.Begin(1, ReadCommitted, "ALTER TABLE other DROP CONSTRAINT other_pkey; LOCK TABLE parts NOWAIT");
        var waiting = story.StartWaiting(block, "COMMIT");
        Assert.Equal(("", ""), (story.Send(holder, "COMMIT"), story.Finish(waiting).Text));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(Europe)]
    public void A_commit_whose_check_waits_too_long_has_a_known_outcome(int node)
    {
        var story = Create();
        story.Begin(2, ReadCommitted, LockParent);
        var block = story.Connect(node, timeoutSeconds: 5);
        Assert.Equal("", story.Send(block, $"BEGIN ISOLATION LEVEL {ReadCommitted}; {Insert}"));
        Assert.Equal("57014", story.Send(block, "COMMIT"));
    }

    [Fact]
    public void Ordinary_keys_allocate_nothing_for_deferred_checks()
    {
        var family = new FamilyStory(880_064);
        family.Create("parents");
        var view = family.Host.Cluster.View;
        var child = view.FindTable(FamilyStory.Children)!.Info;
        Datum[] row = [Datum.FromInt64(1), Datum.FromInt64(1)];
        List<RowEffect> effects = [new(new(child, [row[0]], default), null, row, 0)];
        List<(ForeignKey, LostParent[])> losses = [(ForeignKey.Of(view, child, child.Spec.ForeignKeys[0])!, [new([row[1]], null, 0)])];
        Allocate();
        Assert.Equal(0, Allocate());

        long Allocate()
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            _ = DeferredChecks.None.WithLosses(losses).WithChildren(view, effects);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    private static TransactionStep.Write Write(TableRef table, RowWrite write) => new([new(table.Table, write)]);

    private static LockStory Create()
    {
        var story = new LockStory();
        Ok(story.Host.Define("CREATE TABLE parts (id bigint PRIMARY KEY, item bigint REFERENCES items INITIALLY DEFERRED)"));
        Ok(story.Host.Define("CREATE TABLE other (id bigint PRIMARY KEY)"));
        story.Host.RunFor(2_000);
        return story;
    }
}
