using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests the queries of global tables in a block that is in another region than its connection.</summary>
public sealed class GlobalReadTests
{
    private const string Add = "UPDATE items SET n = n + 1 WHERE id = 1";
    private const string Price = "SELECT price FROM prices WHERE id = 1";
    private const string Raise = "UPDATE prices SET price = price + 1 WHERE id = 1";

    private readonly LockStory _story = new();

    public GlobalReadTests()
    {
        Must("CREATE TABLE prices (id int PRIMARY KEY, price int) LOCALITY GLOBAL; INSERT INTO prices VALUES (1, 10), (2, 20)");
        _story.Host.RunFor(5_000);
    }

    [Fact]
    public void A_query_of_global_tables_costs_no_round_trip()
    {
        foreach (var level in new[] { Serializable, ReadCommitted })
        {
            var far = _story.Begin(Europe, level, Add);

            var (rows, ms) = _story.Host.Measure(() => _story.Send(far, $"{Price}; SELECT sum(price) FROM prices"));

            Assert.Equal(("10; 30", 0, true), (rows, far.Session.RoundTrips, ms < 10));
            Assert.Equal(("", 1), (_story.Send(far, "COMMIT"), far.Session.RoundTrips));
        }
    }

    [Theory]
    [Long]
    [InlineData(Price, "SELECT 1")]
    [InlineData("SELECT min(price) FROM prices", "SELECT 1")]
    [InlineData(Price, "SELECT n FROM items WHERE id = 2")]
    [InlineData(Price, "SAVEPOINT a; SELECT 1 / (n - n) FROM items WHERE id = 1")]
    [ShowsPlantedBug(GlobalReads.BugNotChecked, "a commit has relied on an outdated row", Price, "SELECT 1")]
    public void The_commit_checks_what_was_read(string query, string next)
    {
        var far = _story.Begin(Europe, Serializable, $"{Add}; SAVEPOINT a");
        Assert.Equal("10", _story.Send(far, query));
        Must(Raise);
        if (next != "SELECT 1" && _story.Send(far, next) == "22012")
        {
            _story.Send(far, "ROLLBACK TO a");
        }

        Assert.True(_story.Send(far, "COMMIT") == "40001", "a commit has relied on an outdated row");
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(GlobalReads.BugMayBeNewer, "a block has seen half of a transaction")]
    public void A_query_sees_the_state_of_its_block()
    {
        var far = _story.Begin(Europe, Serializable, "SELECT n FROM items WHERE id = 1");
        var committed = _story.Begin(Europe, ReadCommitted, "SELECT n FROM items WHERE id = 1");
        Must($"{Add}; {Raise}");

        Assert.True(_story.Send(far, Price) == "10", "a block has seen half of a transaction");
        Assert.Equal("11", _story.Send(committed, Price));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(GlobalReads.BugTrustsNewIndex, "a block has seen half of a transaction")]
    public void A_query_does_not_trust_an_index_that_is_newer_than_its_block()
    {
        var far = _story.Begin(Europe, Serializable, "SELECT n FROM items WHERE id = 1");
        Must($"{Add}; DELETE FROM prices WHERE id = 1");
        Must("CREATE INDEX ON prices (price)");
        _story.Host.RunFor(1_000);

        Assert.True(_story.Send(far, "SELECT id FROM prices WHERE price = 10") == "1", "a block has seen half of a transaction");
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(GlobalReads.BugMissesWrites, "a block has missed its own write")]
    public void A_query_sees_the_writes_of_its_block()
    {
        var far = _story.Begin(Europe, Serializable, $"{Add}; {Raise}");

        Assert.True(_story.Send(far, Price) == "11", "a block has missed its own write");
    }

    [Fact]
    [Long]
    public void A_block_that_keeps_reading_is_not_idle()
    {
        var far = _story.Begin(Europe, Serializable, $"SET LOCAL {SessionSettings.IdleTimeout} = '2s'; {Add}");
        for (var i = 0; i < 30; i++)
        {
            Assert.Equal("10", _story.Send(far, Price));
            _story.Host.RunFor(150);
        }

        Assert.Equal("", _story.Send(far, "COMMIT"));
    }

    private void Must(string text) => Ok(_story.Host.Query(1, text));
}
