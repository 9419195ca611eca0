using OrleansGeo.Localities;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests what the statements of a transaction see of other transactions, at both isolation levels.</summary>
[Long]
public sealed class IsolationTests
{
    private const string Sum = "SELECT sum(n) FROM items";
    private const string Next = "SELECT id FROM items WHERE n = 0 ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED";

    [Fact]
    [ShowsPlantedBug(TransactionLocks.BugKeepsSnapshot, "a statement has missed a commit")]
    public void Each_statement_of_read_committed_sees_all_earlier_commits()
    {
        var story = new LockStory();
        var reader = story.Begin(1, ReadCommitted, $"{Sum}; SELECT n FROM items WHERE id = 1; UPDATE items SET n = 100 WHERE id = 4");
        Ok(story.Host.Query(2, "UPDATE items SET n = 1 WHERE id < 3"));
        Assert.True(story.Send(reader, $"SELECT n FROM items WHERE u = 1; {Sum}") == "1; 102", "a statement has missed a commit");
        Ok(story.Host.Query(2, "UPDATE items SET n = 2 WHERE id < 3"));
        Assert.Equal(("", "2; 2; 0; 100"), (story.Send(reader, "COMMIT"), story.Values()));
    }

    [Fact]
    [ShowsPlantedBug(TransactionLocks.BugRestartsUnchecked, "a write depends on an outdated sum")]
    public void Serializable_repeats_its_reads_and_fails_if_it_must_write_after_their_change()
    {
        var story = new LockStory();
        var (reader, writer) = (story.Begin(1, Serializable, Sum), story.Begin(1, Serializable, Sum));
        Ok(story.Host.Query(2, "UPDATE items SET n = 1 WHERE id < 3"));
        Assert.Equal("0", story.Send(reader, $"{Sum}; COMMIT"));
        Assert.True(story.Send(writer, "UPDATE items SET n = 9 WHERE id = 2; COMMIT") == "40001", "a write depends on an outdated sum");
    }

    [Theory]
    [InlineData("regional", Serializable)]
    [InlineData("by row", ReadCommitted)]
    [InlineData("global", ReadCommitted)]
    public void A_statement_that_has_waited_tests_its_condition_again(string locality, string level)
    {
        var story = new LockStory(locality);
        var holder = story.Begin(1, level, "UPDATE items SET n = 5 WHERE id = 1; DELETE FROM items WHERE id = 2");
        var waiter = story.StartWaiting(story.Begin(2, level), "UPDATE items SET n = n + 1 WHERE n = 0 RETURNING id; COMMIT");
        Assert.Equal("", story.Send(holder, "COMMIT"));
        Assert.Equal(("3; 4", "5; 1; 1"), (story.Finish(waiter).Text, story.Values()));
    }

    [Theory]
    [InlineData("regional", Serializable)]
    [InlineData("regional", ReadCommitted)]
    [InlineData("by row", ReadCommitted)]
    public void An_insert_waits_for_another_of_its_key_and_fails_at_the_statement(string locality, string level)
    {
        var story = new LockStory(locality);
        var holder = story.Begin(1, level, "INSERT INTO items (id, u, n) VALUES (5, 5, 1)");
        var sameKey = story.StartWaiting(story.Begin(2, level), "INSERT INTO items (id, u) VALUES (5, 6)");
        var sameValue = story.StartWaiting(story.Begin(2, level), "INSERT INTO items (id, u) VALUES (7, 5)");
        var upsert = story.StartWaiting(
            story.Begin(3, level),
            "INSERT INTO items (id, u) VALUES (8, 5) ON CONFLICT (u) DO UPDATE SET n = items.n + 1 RETURNING id, n; COMMIT");
        Assert.Equal("", story.Send(holder, "COMMIT"));
        Assert.Equal(("23505", "23505", "5 2"), (story.Finish(sameKey).Text, story.Finish(sameValue).Text, story.Finish(upsert).Text));

        var undone = story.Begin(1, level, "INSERT INTO items (id, u) VALUES (9, 9)");
        var next = story.StartWaiting(story.Begin(2, level), "INSERT INTO items (id, u) VALUES (9, 9) RETURNING id; COMMIT");
        Assert.Equal(("", "9"), (story.Send(undone, "ROLLBACK"), story.Finish(next).Text));
    }

    [Theory]
    [InlineData("(5, 6)", "", "23505")]
    [InlineData("(6, 5)", "", "23505")]
    [InlineData("(5, 6)", "ON CONFLICT (id) DO UPDATE SET n = 2 RETURNING u, n", "5 2")]
    [InlineData("(6, 5)", "ON CONFLICT DO NOTHING RETURNING id", "")]
    [ShowsPlantedBug(KeyLocks.BugReservesNothing, "did not wait", "(6, 5)", "", "23505")]
    public void Inserts_of_one_key_into_two_regions_wait_for_each_other(string values, string clause, string answer)
    {
        var story = new LockStory("by row");
        var (first, second) = ("INSERT INTO items (id, u) VALUES (5, 5)", $"INSERT INTO items (id, u) VALUES {values} {clause}; COMMIT");
        var holder = story.Begin(1, ReadCommitted, first);
        var waiter = story.StartWaiting(story.Begin(Europe, ReadCommitted), second);
        Assert.Equal(("", answer), (story.Send(holder, "COMMIT"), story.Finish(waiter).Text));

        // Each has locked its own region when it asks the other.
        Ok(story.Host.Query(1, "DELETE FROM items WHERE id > 4"));
        var (here, there) = (story.Begin(1, ReadCommitted), story.Begin(Europe, ReadCommitted));
        var (one, other) = (story.Start(here, $"{first}; COMMIT"), story.Start(there, second));
        Assert.All([story.Finish(one).State, story.Finish(other).State], static state => Assert.True(state is null or "23505", state));
        Assert.Equal("1", story.Host.Query(1, "SELECT count(*) FROM items WHERE id > 4").Text());
    }

    [Fact]
    public void Read_committed_locks_cascaded_rows()
    {
        var story = new LockStory();
        Ok(story.Host.Define("CREATE TABLE parts (id int PRIMARY KEY, item bigint REFERENCES items ON DELETE CASCADE, n int)"));
        story.Host.RunFor(3_000);
        Ok(story.Host.Query(1, "INSERT INTO parts VALUES (1, 1, 0)"));
        var remover = story.Begin(1, ReadCommitted, "DELETE FROM items WHERE id = 1; SELECT FROM items");
        Assert.Equal("55P03", story.Send(story.Connect(2), "SELECT FROM parts FOR UPDATE NOWAIT"));
        Assert.Equal(("", "0; 0; 0"), (story.Send(remover, "COMMIT"), story.Values()));
    }

    [Theory]
    [InlineData(Serializable, Next)]
    [InlineData(ReadCommitted, "SELECT id FROM items WHERE n = 0 ORDER BY -u DESC FOR UPDATE SKIP LOCKED LIMIT 1")]
    [InlineData(Serializable, $"UPDATE items SET n = 2 WHERE id = ({Next}) RETURNING id")]
    [InlineData(Serializable, $"UPDATE items SET n = 2 WHERE id IN ({Next}) RETURNING id")]
    [ShowsPlantedBug(StatementReads.BugChecksQueue, "a worker has a conflict", Serializable, Next)]
    public void Each_worker_of_a_queue_gets_another_row_and_commits(string level, string take)
    {
        var story = new LockStory();
        var workers = new[] { 1, 2, Europe, 3, 1 }.Select(node => story.Begin(node, level)).ToArray();
        var jobs = Array.ConvertAll(workers, worker => story.Send(worker, take));
        Assert.Equal(["1", "2", "3", "4", ""], jobs);
        foreach (var (worker, job) in workers.Zip(jobs[..^1]))
        {
            Assert.True(story.Send(worker, $"UPDATE items SET n = 1 WHERE id = {job}; COMMIT") == "", "a worker has a conflict");
        }

        Assert.Equal("1; 1; 1; 1", story.Values());
    }
}
