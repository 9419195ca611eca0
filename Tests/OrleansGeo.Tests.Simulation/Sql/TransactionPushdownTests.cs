using System.Globalization;
using OrleansGeo.Localities;
using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Tests.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Replicas evaluate the filters, top rows and partial aggregates of transactions.</summary>
public sealed class TransactionPushdownTests
{
    private const string Totals = "SELECT count(*), sum(n) FROM items";
    private const string Other = "SELECT count(*) FROM zonal";

    private static readonly string[] s_queries =
    [
        Totals,
        "SELECT n % 5, count(*), min(id), max(u) FROM items WHERE id % 3 <> 0 GROUP BY 1 ORDER BY 1",
        "SELECT region, count(*) FROM items GROUP BY region ORDER BY region",
        "SELECT id FROM items ORDER BY n DESC, id LIMIT 5 OFFSET 2",
        "SELECT id FROM items WHERE n % 7 = 1 ORDER BY id LIMIT 3",
        "SELECT id FROM items WHERE n % 7 = 1 ORDER BY id DESC LIMIT 3",
        "SELECT md5(string_agg(id::text, ',')) FROM (SELECT id FROM items WHERE n <> 3 ORDER BY id DESC) sorted",
        "SELECT count(*), sum(u) FROM items WHERE u > 7 AND u % 2 = 0",
        "SELECT u FROM items WHERE u < 0 ORDER BY u DESC LIMIT 4",
        $"SELECT count(*), sum(id) FROM items WHERE u IN ({string.Join(", ", Enumerable.Range(-20, 300).Select(static u => 3 * u))})",
        "SELECT sum(n / 7.0::float8) FROM items WHERE id > 2",
    ];

    [Fact]
    [ShowsPlantedBug(OpenFragmentCall.BugReadsOverwritten, "overwritten rows were counted")]
    [ShowsPlantedBug(OpenFragmentCall.BugMissesOwnWrites, "written rows were left out")]
    public void Only_groups_and_matching_rows_reach_a_transaction_that_sees_its_writes()
    {
        var story = Filled("regional", rows: 200);
        var rows = 0;
        story.Host.Cluster.Net.Delays = message =>
        {
            rows += message is RangeReply { Outcome: RangeOutcome.TransactionalRows { Result: { } result } read }
                ? read.Rows.Length + result.Batches.Sum(static batch => batch.Count)
                : 0;
            return 0;
        };
        var writer = story.Begin(story.Followers[0], Serializable, """
            UPDATE items SET n = 1000 WHERE id = 1; DELETE FROM items WHERE id = 200; INSERT INTO items (id, u, n) VALUES (300, 300, 7)
            """);
        var count = int.Parse(story.Send(writer, "SELECT count(*) FROM items"), CultureInfo.InvariantCulture);
        Assert.False(count > 200, "overwritten rows were counted");
        Assert.False(count < 200, "written rows were left out");
        Assert.Equal(("200 20897", 0), (story.Send(writer, Totals), rows));

        // One group, and the two rows that the transaction has written.
        Assert.Matches(@"\(rows: 3\).*At replicas: partial aggregates", story.Send(writer, $"EXPLAIN ANALYZE {Totals}"));
        Assert.Equal(("50; 100; 150", 3), (story.Send(writer, "UPDATE items SET n = 0 WHERE id % 50 = 0 AND n > 7 RETURNING id"), rows));
        Assert.Contains("At replicas: filter", story.Send(writer, "EXPLAIN DELETE FROM items WHERE n % 2 = 0"), StringComparison.Ordinal);
        Assert.Equal(("", "200 20597"), (story.Send(writer, "COMMIT"), story.Host.Query(Europe, Totals).Text()));
    }

    [Theory]
    [Long]
    [InlineData("regional", 60)]
    [InlineData("global", 60)]
    [InlineData("by row", 60)]
    [InlineData("regional", 6_000)]
    public void Queries_give_the_results_that_they_have_after_the_commit(string locality, int rows)
    {
        var story = Filled(locality, rows);
        Split(story, rows / 2);
        var before = s_queries.Select(query => story.Send(story.Connect(1), query)).ToArray();
        var changes = $"""
            UPDATE items SET n = n + 1, u = -u WHERE id % 2 = 1; DELETE FROM items WHERE id % 10 = 4 OR id = {rows};
            INSERT INTO items (id, u, n) SELECT i, i, i % 9 FROM generate_series({rows + 5}, {rows + (rows / 3)}) i
            """;
        var writer = story.Begin(2, Serializable, $"SAVEPOINT unchanged; {changes}; ROLLBACK TO unchanged");
        Assert.Equal(before, s_queries.Select(query => story.Send(writer, query)));

        Assert.Equal("", story.Send(writer, changes));
        var inside = s_queries.Select(query => story.Send(writer, query)).ToArray();
        Assert.Equal(inside, s_queries.Select(query =>
            story.Send(writer, $"WITH plain AS (SELECT * FROM items OFFSET 0) {query.Replace("items", "plain")}")));
        Assert.Equal("", story.Send(writer, "COMMIT"));
        Assert.Equal(inside, s_queries.Select(query => story.Send(story.Connect(1), query)));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(OpenFragments.BugStaysBehind, "the transaction saw half of another")]
    public void A_first_scan_sees_acknowledged_writes_if_the_earlier_reads_still_hold()
    {
        var story = new LockStory();
        var reader = story.Begin(2, Serializable, Other);
        Ok(story.Host.Query(1, "UPDATE items SET n = 1 WHERE id = 1"));
        Assert.Equal("4 1", story.Send(reader, Totals));

        // Only a block that has written nothing can stay at its timestamp.
        var report = story.Begin(2, Serializable, Other);
        reader = story.Begin(2, Serializable, $"{Other}; INSERT INTO zonal VALUES ('z', 'z')");
        Ok(story.Host.Query(1, "INSERT INTO zonal VALUES ('a', 'b'); UPDATE items SET n = 2 WHERE id = 1"));
        Assert.True(story.Send(reader, Totals) == "40001", "the transaction saw half of another");
        Assert.Equal("4 1", story.Send(report, Totals));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(OpenFragments.BugKeepsEarlyAnswer, "two ranges were read at different times")]
    public void A_range_that_has_answered_before_a_change_is_asked_again()
    {
        var story = new LockStory();
        Split(story, 3);
        var scans = 0;
        story.Host.Cluster.Net.Delays = message =>
            message is RangeRequest { Operation.Unwrapped: RangeOperation.TransactionalScan } && ++scans == 2 ? 200_000 : 0;
        var query = story.Start(story.Connect(story.Followers[0]), $"BEGIN; {Totals}");
        story.Host.RunFor(20);
        Ok(story.Host.Query(1, "UPDATE items SET n = n - 1 WHERE id = 1; UPDATE items SET n = n + 1 WHERE id = 4"));
        Assert.Equal((2, false), (scans, query.IsCompleted));
        Assert.True(story.Finish(query).Text == "4 0", "two ranges were read at different times");
    }

    [Theory]
    [Long]
    [InlineData(4)]
    [InlineData(6_000)]
    [ShowsPlantedBug(OpenFragments.BugForgetsRange, "a later write has disturbed the reader", 4)]
    public void Writes_after_the_first_scan_of_a_range_are_ignored(int rows)
    {
        var story = Filled("regional", rows);

        // After a write, it has no snapshot at which it could stay.
        var reader = story.Begin(2, Serializable, $"DELETE FROM zonal WHERE false; {Totals} WHERE id > 2");
        Ok(story.Host.Query(1, "UPDATE items SET n = 1 WHERE id IN (1, 4)"));
        Assert.True(story.Send(reader, $"{Totals} WHERE id <= 4; COMMIT") == "4 0", "a later write has disturbed the reader");
    }

    [Theory]
    [Long]
    [InlineData(Serializable, "SELECT count(*) FROM items WHERE n < 0", "INSERT INTO items (id, u, n) VALUES (99, 99, -1)", "40001")]
    [InlineData(Serializable, "SELECT count(*) FROM items WHERE n < 0", "UPDATE items SET n = -1 WHERE id = 9", "40001")]
    [InlineData(Serializable, "SELECT count(*) FROM items WHERE u > 50", "UPDATE items SET u = 99 WHERE id = 9", "40001")]
    [InlineData(Serializable, "SELECT count(*) FROM items WHERE u IN (5, 15)", "DELETE FROM items WHERE id = 15", "40001")]
    [InlineData(Serializable, "SELECT count(*) FROM items WHERE u IN (5, 15)", "DELETE FROM items WHERE id = 9", "")]
    [InlineData(Serializable, "SELECT id FROM items WHERE n % 8 = 7 ORDER BY id LIMIT 1", "UPDATE items SET n = 7 WHERE id = 6", "40001")]
    [InlineData(Serializable, "SELECT id FROM items WHERE n % 8 = 7 ORDER BY id LIMIT 1", "UPDATE items SET n = 7 WHERE id = 9", "")]
    [InlineData(Serializable, "SELECT id FROM items WHERE n % 8 = 7 ORDER BY id DESC LIMIT 1", "DELETE FROM items WHERE id = 9", "")]
    [InlineData(Serializable, "SELECT id FROM items WHERE n = 20 FOR UPDATE SKIP LOCKED", "DELETE FROM items WHERE id = 9", "")]
    [InlineData(ReadCommitted, "SELECT count(*) FROM items WHERE n < 0", "UPDATE items SET n = -1 WHERE id = 9", "")]
    [ShowsPlantedBug(
        OpenFragments.BugAddsNoSpans, "the commit has ended with ''", Serializable, "SELECT count(*) FROM items WHERE n < 0",
        "UPDATE items SET n = -1 WHERE id = 9", "40001")]
    public void The_commit_checks_the_spans_as_far_as_they_were_read(string level, string query, string change, string expected)
    {
        var story = Filled("regional", rows: 20);
        var writer = story.Begin(1, level, $"{query}; UPDATE items SET n = 1 WHERE id = 1");
        Ok(story.Host.Query(2, $"SELECT n FROM items WHERE id = 1; {change}"));
        var answer = story.Send(writer, "COMMIT");
        Assert.True(answer == expected, $"the commit has ended with '{answer}'");
    }

    [Fact]
    [Long]
    public void Each_statement_of_read_committed_sees_new_rows()
    {
        var story = new LockStory();
        var reader = story.Begin(2, ReadCommitted, $"{Totals}; UPDATE items SET n = 2 WHERE id = 2");
        Ok(story.Host.Query(1, "UPDATE items SET n = 1 WHERE id = 1"));
        Assert.Equal("4 3", story.Send(reader, $"{Totals}; COMMIT"));
    }

    [Fact]
    [Long]
    public void Replicas_choose_no_top_rows_for_a_query_that_skips_locked_rows()
    {
        const string Next = "SELECT id FROM items WHERE id % 2 = 0 ORDER BY n DESC LIMIT 1 FOR UPDATE SKIP LOCKED";
        var story = Filled("regional", rows: 20);
        var (first, second) = (story.Begin(1, Serializable), story.Begin(2, Serializable));
        Assert.Equal(("20", "18"), (story.Send(first, Next), story.Send(second, Next)));
    }

    [Theory]
    [Long]
    [InlineData("id > 0", "3", "40001")]
    [InlineData("id % 2 = 1", "1", "")]
    [ShowsPlantedBug(OpenFragments.BugOutlivesRows, "the commit has ended with ''", "id > 0", "3", "40001")]
    public void A_transaction_depends_on_the_life_of_the_rows_that_pass_its_filter(string filter, string count, string expected)
    {
        var story = WithExpiry(new TableLocality.Regional());
        var writer = story.Begin(2, Serializable, Other);
        story.Host.RunFor(2_000);
        Assert.Equal(count, story.Send(writer, $"SELECT count(*) FROM tokens WHERE {filter}"));
        story.Host.RunFor(3_000);
        var answer = story.Send(writer, "INSERT INTO zonal VALUES ('a', 'b'); COMMIT");
        Assert.True(answer == expected, $"the commit has ended with '{answer}'");
    }

    [Fact]
    [Long]
    public void Explain_shows_no_work_at_replicas_where_a_transaction_sends_none()
    {
        var story = WithExpiry(new TableLocality.Global());
        story.Host.RunFor(2_000);
        AssertPlain(story.Begin(1, Serializable), "SELECT count(*) FROM tokens", "3");


        void AssertPlain(SimSqlConnection connection, string query, string count)
        {
            var plan = story.Send(connection, $"EXPLAIN ANALYZE {query}");
            Assert.Equal(count, story.Send(connection, query));
            Assert.Contains($"(rows: {count})", plan, StringComparison.Ordinal);
            Assert.DoesNotContain("At replicas", plan, StringComparison.Ordinal);
        }
    }

    // The further rows have their id as u and n, and are in all regions.
    private static LockStory Filled(string locality, int rows)
    {
        var story = new LockStory(locality);
        Ok(story.Host.Query(1, $"""
            INSERT INTO items (id, u, n, region)
            SELECT i, i, i, (ARRAY['us-east1', 'us-west1', 'europe-west1'])[1 + i % 3] FROM generate_series(5, {rows}) i
            """));
        return story;
    }

    // Token 1 expires after 1.5 seconds, and token 2 after 4.
    private static LockStory WithExpiry(TableLocality locality)
    {
        var story = new LockStory();
        story.Host.Create(
            new("tokens", [new("id", DatumType.Int64), new("until", DatumType.Timestamp)], ["id"], locality)
            {
                Expiry = TableExpiry.At("until"),
            });
        Ok(story.Host.Query(1, """
            INSERT INTO tokens VALUES (1, now() + interval '1.5 seconds'), (2, now() + interval '4 seconds'), (3, NULL), (4, NULL)
            """));
        return story;
    }

    private static void Split(LockStory story, int id)
    {
        var range = story.Host.RangeOf(Items).Id.Value;
        Ok(story.Host.Ask(1, store => store.SplitRangeAsync(range, [Datum.FromInt64(id)], SqlHost.Patient, default)));
        story.Host.RunFor(3_000);
    }
}
