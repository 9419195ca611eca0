using OrleansGeo.Localities;
using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Constraints;

/// <summary>Deferred foreign keys beside other transactions. The scripts deferred.sql compare single ones with PostgreSQL.</summary>
public sealed class DeferredKeyTests
{
    private const string Orphan = "a child has no parent";
    private const string Snapshot = "REPEATABLE READ";
    private const string Optimistic = "optimistic";
    private const string Insert = "INSERT INTO parts VALUES (7, 1)";
    private const string Delete = "DELETE FROM items WHERE id = 1";

    public static MatrixTheoryData<string, string> Settings => new(
        [Serializable, ReadCommitted, Snapshot, Optimistic], ["regional", "by row", "global"]);

    [Fact]
    [ShowsPlantedBug(DeferredChecks.BugForgetsParents, Orphan)]
    [ShowsPlantedBug(DeferredChecks.BugLosesMovedChild, Orphan)]
    public void A_commit_refuses_a_child_without_its_parent()
    {
        var story = Create("regional");
        Assert.Equal("", Commit("INSERT INTO parts VALUES (1, 9); INSERT INTO items (id, u) VALUES (9, 9)"));
        Assert.True(Commit("DELETE FROM items WHERE id = 9") == "23503", Orphan);
        Assert.True(Commit("INSERT INTO parts VALUES (2, 8); UPDATE parts SET id = 3 WHERE id = 2") == "23503", Orphan);

        string Commit(string statements) => story.Send(story.Begin(1, ReadCommitted, statements), "COMMIT");
    }

    [Theory]
    [Long]
    [MemberData(nameof(Settings))]
    public void A_child_and_the_deletion_of_its_parent_never_both_commit(string level, string locality)
    {
        var story = Create(locality);
        foreach (var (first, second) in new[] { (Insert, Delete), (Delete, Insert) })
        {
            var (one, other) = (Begin(story, 1, level, first), Begin(story, Europe, level, second));
            var commit = story.Start(one, "COMMIT");
            story.Host.RunFor(1_000);
            string[] states = [story.Send(other, "COMMIT"), story.Finish(commit).Text];
            Assert.True(states.Count(static state => state == "") == 1, $"{first}: {string.Join(", ", states)}");
            Assert.Contains(states.Max(), level == ReadCommitted ? ["23503"] : new[] { "23503", "40001" });
            Assert.Equal("", story.Host.Query(1, "SELECT id FROM parts WHERE item NOT IN (SELECT id FROM items)").Text());
            Ok(story.Host.Query(1, "DELETE FROM parts; UPSERT INTO items (id, u) VALUES (1, 1)"));
            story.Host.RunFor(2_000);
        }
    }

    [Theory]
    [Long]
    [InlineData(ReadCommitted)]
    [InlineData(Serializable)]
    [InlineData(Optimistic)]
    public void The_check_sees_what_others_have_committed_since_the_write(string level)
    {
        var story = Create("regional");
        var child = Begin(story, Europe, level, "INSERT INTO parts VALUES (1, 9)");
        Ok(story.Host.Query(2, "INSERT INTO items (id, u) VALUES (9, 9)"));
        Assert.Equal("", story.Send(child, "COMMIT"));

        story.Host.RunFor(2_000);
        var deleter = Begin(story, 4, level, "DELETE FROM items WHERE id = 9");
        Ok(story.Host.Query(2, "DELETE FROM parts"));
        Assert.Equal("", story.Send(deleter, "COMMIT"));
    }

    [Fact]
    [Long]
    public void A_failed_check_stays_pending_after_a_return_to_a_savepoint()
    {
        var story = Create("regional");
        var block = story.Begin(Europe, ReadCommitted, "INSERT INTO parts VALUES (1, 9); SAVEPOINT s");
        Assert.Equal("23503", story.Send(block, "SET CONSTRAINTS ALL IMMEDIATE"));
        Assert.Equal("", story.Send(block, "ROLLBACK TO s; INSERT INTO parts VALUES (2, 8); INSERT INTO items (id, u) VALUES (8, 8)"));
        var error = story.Finish(story.Start(block, "COMMIT")).Error;
        Assert.EndsWith("(item)=(\"9\") is not present in table \"items\"", error?.Detail);
        Assert.Equal("4", story.Send(block, "SELECT count(*) FROM items"));
    }

    [Theory]
    [Long]
    [InlineData("ALTER TABLE parts RENAME CONSTRAINT parts_item_fkey TO other")]
    [InlineData("ALTER TABLE items ALTER n TYPE text")]
    [InlineData("ALTER TABLE parts ALTER CONSTRAINT parts_item_fkey NOT DEFERRABLE")]
    public void No_concurrent_change_of_the_schema_loses_a_check(string change)
    {
        var story = Create("regional");
        var block = story.Begin(1, ReadCommitted, "INSERT INTO parts VALUES (1, 9)");
        var changing = story.Start(story.Connect(2), change);
        story.Host.RunFor(2_000);
        Assert.Contains(story.Send(block, "COMMIT"), (string[])["23503", "40001"]);
        Assert.Equal(("", ""), (story.Finish(changing).Text, story.Host.Query(1, "SELECT id FROM parts").Text()));
    }

    [Fact]
    [Long]
    public void Many_children_and_parents_are_checked_at_one_commit()
    {
        const string Numbers = "FROM generate_series(10, 6000) i";
        const string Fill = $"INSERT INTO parts SELECT i, i {Numbers}; INSERT INTO items (id, u) SELECT i, i {Numbers}";
        var story = Create("regional");
        Assert.Equal("23503", Run($"{Fill} WHERE i < 6000"));
        Assert.Equal("", Run(Fill));
        Assert.Equal("23503", Run("DELETE FROM items; DELETE FROM parts WHERE id < 6000"));
        Assert.Equal("", Run("DELETE FROM items; TRUNCATE parts"));

        string Run(string statements) => story.Send(story.Begin(1, ReadCommitted, statements), "COMMIT");
    }

    [Fact]
    [Long]
    public void An_open_transaction_of_the_store_is_checked_at_its_commit()
    {
        var family = new FamilyStory(880_064);
        family.Create("parents INITIALLY DEFERRED");
        var step = family.Begin();
        Ok(step(Write(FamilyStory.Children, FamilyStory.Child(1, 9))));
        Ok(step(new TransactionStep.Savepoint("s")));
        Ok(step(Write(FamilyStory.Children, FamilyStory.Child(2, 1))));
        Ok(step(Write(FamilyStory.Parents, FamilyStory.Delete(1))));
        Ok(step(new TransactionStep.RollbackTo("s")));
        Assert.Equal("foreign-key-violation", step(new TransactionStep.Commit()).Error?.Code);
        Ok(step(Write(FamilyStory.Parents, ConstraintStory.Write(WriteKind.Put, 9))));
        Ok(step(new TransactionStep.Commit()));

        Assert.Equal("foreign-key-violation", family.Story.Send(FamilyStory.Children, FamilyStory.Child(2, 8), 2).Error?.Code);
        Assert.Equal("foreign-key-violation", family.Story.Send(FamilyStory.Parents, FamilyStory.Delete(9), 2).Error?.Code);

        static TransactionStep.Write Write(TableRef table, RowWrite write) => new([new(table.Table, write)]);
    }

    [Fact]
    public void Disabled_triggers_stop_the_actions_but_leave_no_orphan()
    {
        var family = new FamilyStory(880_064);
        family.Create("parents ON DELETE CASCADE");
        family.Run("INSERT INTO children VALUES (1, 1)");
        family.Run("ALTER TABLE parents DISABLE TRIGGER ALL; ALTER TABLE children DISABLE TRIGGER ALL");
        Assert.Equal("1 1", family.Run("DELETE FROM parents; INSERT INTO parents VALUES (1); SELECT * FROM children"));
        Assert.Equal("foreign-key-violation", family.Story.Send(FamilyStory.Parents, FamilyStory.Delete(1), 2).Error?.Code);
        Assert.Equal("foreign-key-violation", family.Story.Send(FamilyStory.Children, FamilyStory.Child(2, 8), 2).Error?.Code);
    }

    [Fact]
    [Long]
    public void A_backup_and_an_undone_drop_keep_the_timing()
    {
        const string Clause = "REFERENCES parents(id) DEFERRABLE INITIALLY DEFERRED";
        var family = new FamilyStory(880_064);
        family.Create("parents INITIALLY DEFERRED");
        family.Cluster.BackUp(Backups.BackupStory.Spec("b"));
        family.Cluster.End(family.Cluster.BeginRestore("b", "other"));
        Assert.Contains(Clause, family.Run("SHOW CREATE TABLE children", "other"));

        family.Run("DROP TABLE parents CASCADE");
        family.Cluster.Do((store, options) => store.UndropTableAsync(FamilyStory.Parents, null, options, default));
        family.AwaitOperations();
        Assert.Contains(Clause, family.Run("SHOW CREATE TABLE children"));
    }

    private static LockStory Create(string locality)
    {
        var story = new LockStory(locality);
        Ok(story.Host.Define("CREATE TABLE parts (id bigint PRIMARY KEY, item bigint REFERENCES items INITIALLY DEFERRED, INDEX (item))"));
        story.Host.RunFor(2_000);
        return story;
    }

    private static SimSqlConnection Begin(LockStory story, int node, string level, string statement)
    {
        var connection = story.Connect(node);
        var begin = level == Optimistic
            ? "SET geo.optimistic_transactions = on; BEGIN"
            : $"SET geo.isolation_levels = postgresql; BEGIN ISOLATION LEVEL {level}";
        Assert.Equal("", story.Send(connection, $"{begin}; {statement}"));
        return connection;
    }
}
