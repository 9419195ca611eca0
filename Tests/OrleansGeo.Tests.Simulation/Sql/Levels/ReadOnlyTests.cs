using OrleansGeo.Consensus;
using OrleansGeo.Localities;
using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
using OrleansGeo.Tests.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.Levels.LevelStory;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Levels;

/// <summary>Tests that writers do not end transactions that only read, and that these miss no earlier commit.</summary>
[Long]
public sealed class ReadOnlyTests
{
    private const string ReadOnly = "BEGIN READ ONLY";

    [Theory]
    [InlineData("BEGIN", "REGIONAL", 2)]
    [InlineData("BEGIN", "GLOBAL", Europe)]
    [InlineData(ReadOnly, InEurope, 2)]
    [InlineData("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY", "REGIONAL BY ROW", Europe)]
    [InlineData("BEGIN ISOLATION LEVEL SERIALIZABLE READ ONLY DEFERRABLE", "GLOBAL", Europe)]
    [InlineData(BeginSnapshot, InEurope, Europe)]
    [ShowsPlantedBug(BlockSnapshot.BugNeverStays, "40001", "BEGIN", "REGIONAL", 2)]
    public void A_report_keeps_its_state_beside_a_writer_of_two_tables(string begin, string locality, int node)
    {
        var story = new LevelStory(locality);
        var report = story.Begin(node, $"{begin}; {Sales}");
        story.Sell();

        Assert.Equal("10; 10; 10", story.Send(report, $"{Stock}; SELECT v FROM stock WHERE id = 1; {Sales}"));
        story.Sell();
        Assert.Equal(("10", ""), (story.Send(report, Stock), story.Send(report, "COMMIT")));
    }

    [Fact]
    public void A_transaction_that_may_write_still_moves_up_and_cannot_write_once_it_has_stayed()
    {
        var story = new LevelStory();
        var moved = story.Begin(2, $"BEGIN; {Sales}");
        Ok(story.Host.Query(1, "UPDATE stock SET v = 9"));
        Assert.Equal("9", story.Send(moved, $"{Stock}; INSERT INTO stock VALUES (2, 0); COMMIT"));

        var stayed = story.Begin(2, $"BEGIN; {Sales}");
        story.Sell();
        Assert.Equal("9", story.Send(stayed, Stock));
        Assert.Equal("40001", story.Send(stayed, "INSERT INTO items (id, u) VALUES (5, 5); COMMIT"));
    }

    [Theory]
    [InlineData("BEGIN", "REGIONAL", 0)]
    [InlineData(ReadOnly, "REGIONAL", 0)]
    [InlineData("BEGIN", InEurope, 0)]
    [InlineData(ReadOnly, InEurope, 1)]
    public void Only_a_declared_report_pays_a_round_trip_for_tables_of_other_regions(string begin, string locality, int roundTrips) =>
        Assert.Equal(roundTrips, new LevelStory(locality).Begin(1, $"{begin}; {Sales}").Session.RoundTrips);

    [Theory]
    [InlineData(ReadOnly, false)]
    [InlineData(ReadOnly, true)]
    [InlineData(BeginSnapshot, false)]
    [InlineData("BEGIN", false)]
    [ShowsPlantedBug(SnapshotTimestamps.BugTrustsClock, "missed", ReadOnly, false)]
    [ShowsPlantedBug(SnapshotTimestamps.BugSkipsMovedLease, "missed", ReadOnly, true)]
    public void A_report_sees_an_earlier_commit_of_a_node_whose_clock_is_ahead(string begin, bool hasLeaseMoved)
    {
        var story = new LevelStory(InEurope);
        var (host, former) = (story.Host, story.Host.LeaseholderOf(StockTable));
        Assert.Equal("10", story.Send(story.Begin(1, $"BEGIN; {Sales}"), $"{Stock}; COMMIT"));
        if (hasLeaseMoved)
        {
            var next = host.NodeOf(ScenarioHost.NodesOf("europe-west1").First(node => node != former));
            host.Cluster.Net.Loses = static (envelope, _) => envelope.To.Value == 1 && envelope.From.Value > 3;
            var range = host.RangeOf(StockTable).Id.Value;
            Ok(host.Ask(Europe, store => store.TransferLeaderAsync(range, next.Self.Name, SqlHost.Patient, default)));
        }

        // Only the writer and one follower learn of its clock. The former leaseholder would learn of it from the log.
        var writer = host.LeaseholderOf(StockTable);
        var follower = ScenarioHost.NodesOf("europe-west1").Last(node => node != writer && node != former);
        bool Knows(NodeId node) => node == writer || node == follower;
        host.Cluster.Net.Loses = (envelope, message) => Knows(envelope.From) && !Knows(envelope.To) && message is not RangeReply;
        host.Cluster.Net.Delays = sent => hasLeaseMoved && sent is Message message && message.To == former ? 1_000_000 : 0;
        host.RunFor(100);
        OlderBuild.JumpClock(host, writer, 5_000);
        Ok(host.Query(writer.Value, "UPDATE stock SET v = 9"));

        var report = story.Begin(1, $"{begin}; {Sales}");
        Assert.True(story.Send(report, Stock) == "9", "the report has missed a commit");
    }

    [Fact]
    [ShowsPlantedBug(BlockSnapshot.BugPinsChangedTable, "Expected: 20")]
    public void A_report_finds_the_rows_of_a_table_whose_locality_has_changed()
    {
        var story = new LevelStory("REGIONAL BY ROW");
        Ok(story.Host.Query(Europe, "INSERT INTO stock VALUES (2, 10)"));
        var report = story.Begin(1, $"{ReadOnly}; {Sales}");
        Ok(story.Host.Define("ALTER TABLE stock SET LOCALITY REGIONAL"));
        story.Host.RunFor(30_000);

        Assert.Equal("20", story.Send(report, Stock));
    }

    [Theory]
    [InlineData(ReadOnly, "BEGIN; LOCK TABLE stock; UPDATE stock SET v = 5; COMMIT")]
    [InlineData(ReadOnly, "ALTER TABLE stock ADD w int")]
    [InlineData(ReadOnly, "CREATE INDEX ON stock (v)")]
    [InlineData(BeginSnapshot, "CREATE UNIQUE INDEX ON stock (v)")]
    [InlineData("BEGIN", "CREATE INDEX ON stock (v)")]
    public void A_report_keeps_its_state_when_its_next_table_is_locked_or_altered(string begin, string change)
    {
        var story = new LevelStory();
        var report = story.Begin(2, $"{begin}; {Sales}");
        story.Sell();
        story.Begin(1, change);
        story.Host.RunFor(5_000);

        Assert.Equal("1; 10", story.Send(report, $"SELECT id FROM stock WHERE v = 10; {Stock}; COMMIT"));
    }

    [Fact]
    public void A_report_has_its_snapshot_after_the_lease_of_an_altered_table_has_moved()
    {
        var story = new LevelStory(InEurope);
        var host = story.Host;
        Ok(host.Define("CREATE INDEX ON stock (v)"));
        host.RunFor(5_000);
        story.Begin(1, $"{ReadOnly}; {Sales}; {Stock}; COMMIT");
        var next = host.NodeOf(ScenarioHost.NodesOf("europe-west1").First(node => node != host.LeaseholderOf(StockTable)));
        host.Cluster.Net.Loses = static (envelope, message) => envelope is { To.Value: 1, From.Value: > 3 } && message is not RangeReply;
        var range = host.RangeOf(StockTable).Id.Value;
        Ok(host.Ask(Europe, store => store.TransferLeaderAsync(range, next.Self.Name, SqlHost.Patient, default)));
        var report = story.Begin(1, $"{ReadOnly}; {Sales}");
        host.Cluster.Net.Loses = null;
        story.Sell();

        Assert.Equal("10", story.Send(report, Stock));
    }

    // The first has too late a timestamp to stage its record, and the second must check a lock before it commits.
    [Theory]
    [InlineData("")]
    [InlineData("SELECT FROM items WHERE id = 1 FOR UPDATE")]
    public void A_scan_does_not_wait_long_for_a_blocked_commit_without_a_record(string locking)
    {
        var story = new LevelStory(InEurope);
        var (host, far) = (story.Host, story.Host.RangeOf(StockTable).Id);
        var writer = story.Begin(1, $"BEGIN; {locking}; UPDATE sales SET v = ({Stock} WHERE id > 0) + 1; INSERT INTO stock VALUES (2, 0)");
        host.Cluster.Net.Loses =
            (_, message) => message is RangeRequest { Operation.Unwrapped: RangeOperation.WriteIntents } request && request.Range == far;
        var commit = host.Ask(1, _ => Task.FromResult(writer.QueryAsync("COMMIT")));
        host.RunFor(300);

        var (sum, ms) = host.Measure(() => host.Query(2, Sales).Text());
        Assert.True(sum == "10" && ms < 1_000, $"the scan returned {sum} after {ms} ms");
        host.Cluster.Net.Loses = null;
        Assert.Null(host.Ask(1, _ => commit).Error);
        Assert.Equal("11", host.Query(2, Sales).Text());
    }

    [Fact]
    public void A_report_begins_at_once_while_the_region_of_another_table_is_lost()
    {
        var story = new LevelStory("REGIONAL IN \"us-west1\"");
        story.Host.Crash(ScenarioHost.NodesOf("us-west1"));
        story.Host.RunFor(5_000);

        Assert.InRange(story.Host.Measure(() => story.Begin(1, $"{ReadOnly}; {Sales}")).Ms, 0, 50);
    }
}
