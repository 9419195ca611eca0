using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Constraints;

/// <summary>Foreign keys in transactions of SQL that take row locks.</summary>
[Long]
public sealed class ForeignKeyLockTests
{
    private readonly LockStory _story = new();

    public ForeignKeyLockTests() => Ok(_story.Host.Define("""
        CREATE TABLE parts (id int PRIMARY KEY, item bigint REFERENCES items ON DELETE CASCADE, n int, INDEX (item));
        INSERT INTO parts VALUES (1, 1, 0)
        """));

    [Theory]
    [InlineData(LockStory.ReadCommitted)]
    [InlineData(LockStory.Serializable)]
    public void The_later_of_a_child_and_a_deletion_of_its_parent_waits(string level)
    {
        var deleter = _story.Begin(1, level, "DELETE FROM items WHERE id = 2; SELECT 1 FROM items WHERE id = 4");
        var insert = _story.StartWaiting(_story.Connect(2), "INSERT INTO parts VALUES (2, 2, 0)");
        Assert.Equal(("", "23503"), (_story.Send(deleter, "COMMIT"), _story.Finish(insert).Text));

        var inserter = _story.Begin(1, level, "INSERT INTO parts VALUES (3, 3, 0); SELECT 1 FROM items WHERE id = 4");
        var deletion = _story.StartWaiting(_story.Connect(2), "DELETE FROM items WHERE id = 3");
        Assert.Equal(("", ""), (_story.Send(inserter, "COMMIT"), _story.Finish(deletion).Text));
        Assert.Equal("1", _story.Host.Query(1, "SELECT id FROM parts ORDER BY id").Text());
    }

    [Fact]
    public void A_child_neither_waits_for_nor_fails_by_an_update_of_its_parent()
    {
        var updater = _story.Begin(1, LockStory.Serializable, "UPDATE items SET n = n + 1 WHERE id = 1");
        var inserter = _story.Begin(2, LockStory.Serializable, "INSERT INTO parts VALUES (2, 1, 0)");
        Ok(_story.Host.Query(3, "INSERT INTO parts VALUES (3, 1, 0)"));
        Assert.Null(_story.Finish(_story.Start(updater, "COMMIT")).Error);
        Assert.Null(_story.Finish(_story.Start(inserter, "COMMIT")).Error);
    }

    [Fact]
    public void An_action_waits_for_a_locked_child_and_a_savepoint_undoes_it()
    {
        var updater = _story.Begin(1, LockStory.ReadCommitted, "UPDATE parts SET n = 1 WHERE id = 1");
        var deleter = _story.Begin(2, LockStory.ReadCommitted, "SAVEPOINT s");
        var deletion = _story.StartWaiting(deleter, "DELETE FROM items WHERE id = 1");
        Assert.Null(_story.Finish(_story.Start(updater, "COMMIT")).Error);
        Assert.Null(_story.Finish(deletion).Error);
        Assert.Equal("0", _story.Send(deleter, "SELECT count(*) FROM parts"));

        Assert.Null(_story.Finish(_story.Start(deleter, "ROLLBACK TO s; INSERT INTO parts VALUES (2, 1, 0); COMMIT")).Error);
        Assert.Equal("1 1; 2 0", _story.Host.Query(1, "SELECT id, n FROM parts ORDER BY id").Text());
    }
}
