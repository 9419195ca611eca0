using OrleansGeo.Hosting;
using OrleansGeo.Localities;
using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql.Running;
using OrleansGeo.Tests.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Tests.Simulation.Sql.Levels;
using static OrleansGeo.Tests.Simulation.Tenants.TenantStory;

namespace OrleansGeo.Tests.Simulation.Tenants;

/// <summary>Tests the snapshot of a transaction that begins with the rows of a tenant.</summary>
[Long]
public sealed class TenantReportTests
{
    private const string ReadOnly = "BEGIN READ ONLY";
    private const string Near = "SELECT number FROM issues WHERE tenant = 2";
    private const string Far = "SELECT number FROM issues WHERE tenant = 1";

    private readonly TenantStory _story = new();

    public static TheoryData<string> Levels => [ReadOnly, LevelStory.BeginSnapshot];

    private ScenarioHost Host => _story.Host;

    [Theory]
    [MemberData(nameof(Levels))]
    public void It_needs_no_other_region_and_keeps_its_state_beside_writers(string begin)
    {
        Assert.Equal(0, Begin($"{begin}; {Near}").Session.RoundTrips);
        Host.Cluster.Net.Model.Partition(WanSide.Nodes([.. ScenarioHost.NodesOf("europe-west1")]), CutDirection.Both);
        var began = Host.NodeOf(new(Europe)).Clock.Peek();

        var report = Begin($"{begin}; {Near}");
        _story.Run(Europe, "UPDATE issues SET number = 2 WHERE tenant = 2; INSERT INTO labels VALUES (20, 'new')");

        Assert.Equal("bug; 1", _story.Sessions.Send(report, $"SELECT name FROM labels WHERE issue = 20; {Near}; COMMIT"));
        Assert.InRange(Host.NodeOf(new(Europe)).Clock.Peek().WallMillis - began.WallMillis, 0, 1_500);
    }

    [Theory]
    [MemberData(nameof(Levels))]
    [ShowsPlantedBug(BlockSnapshot.BugStaysNearby, "40001", ReadOnly)]
    public void It_keeps_its_state_when_it_later_reads_another_region(string begin)
    {
        var report = Begin($"{begin}; {Near}");
        Host.RunFor(500);
        _story.Run(East, "UPDATE issues SET number = 2");

        Assert.Equal("1; 1", _story.Sessions.Send(report, $"{Far}; {Near}; COMMIT"));
    }

    [Theory]
    [MemberData(nameof(Levels))]
    public void It_keeps_its_state_if_only_its_own_region_was_written_before_the_others_had_answered(string begin)
    {
        var report = Begin($"{begin}; {Near}");
        _story.Run(Europe, "UPDATE issues SET number = 2 WHERE tenant = 2");
        Host.RunFor(500);
        _story.Run(East, "UPDATE issues SET number = 2 WHERE tenant = 1");

        Assert.Equal("1; 1", _story.Sessions.Send(report, $"{Far}; {Near}; COMMIT"));
    }

    [Theory]
    [MemberData(nameof(Levels))]
    public void It_never_fails_if_its_first_statement_reads_all_regions(string begin)
    {
        var report = _story.Sessions.Connect(Europe);
        var first = _story.Sessions.Start(report, $"{begin}; SELECT sum(number) FROM issues");
        for (var i = 0; i < 20; i++)
        {
            var (node, id) = i % 2 == 0 ? (Europe, 2) : (East, 1);
            _story.Run(node, $"UPDATE issues SET number = number + 1 WHERE tenant = {id}; UPDATE tenants SET name = '{i}' WHERE id = {id}");
        }

        var sum = _story.Sessions.Finish(first).Text;
        _story.Run(East, "UPDATE issues SET number = 0; DELETE FROM labels");

        Assert.Equal($"2; {sum}", _story.Sessions.Send(report, "SELECT count(*) FROM labels; SELECT sum(number) FROM issues; COMMIT"));
    }

    [Theory]
    [MemberData(nameof(Levels))]
    [ShowsPlantedBug(BlockSnapshot.BugPinsOtherRegions, "missed", ReadOnly)]
    public void It_sees_an_earlier_commit_of_a_region_whose_clock_is_ahead(string begin)
    {
        RunAheadInEast();
        _story.Run(East, "UPDATE issues SET number = 9 WHERE tenant = 1");

        Assert.True(_story.Sessions.Send(Begin($"{begin}; {Near}"), Far) == "9", "the report has missed a commit");
    }

    // The intent in Europe is written early. The range in America then moves the commit, and Europe does not learn of that.
    [Fact]
    [ShowsPlantedBug(LeaseMaps.BugTrustsIntents, "missed")]
    public void It_sees_an_earlier_commit_whose_intent_is_not_resolved_yet()
    {
        _story.Run(East, """
            CREATE TABLE west (id int PRIMARY KEY) LOCALITY REGIONAL IN "us-west1"; CREATE TABLE east (id int PRIMARY KEY);
            CREATE TABLE europe (id int PRIMARY KEY) LOCALITY REGIONAL IN "europe-west1"
            """);
        Host.RunFor(10_000);
        _story.Run(West, Write(1));
        RunAheadInEast();
        _story.Run(East, "SELECT * FROM east");
        _story.Run(West, Write(2));

        var report = Begin($"{ReadOnly}; {Near}");

        Assert.True(_story.Sessions.Send(report, "SELECT count(*) FROM europe") == "2", "the report has missed a commit");

        static string Write(int id) => $"INSERT INTO west VALUES ({id}); INSERT INTO east VALUES ({id}); INSERT INTO europe VALUES ({id})";
    }

    private SimSqlConnection Begin(string statements)
    {
        var connection = _story.Sessions.Connect(Europe);
        Assert.Null(_story.Sessions.Finish(_story.Sessions.Start(connection, statements)).Error);
        return connection;
    }

    // The messages that would tell Europe of that time are late.
    private void RunAheadInEast()
    {
        var sent = default(Envelope);
        Host.Cluster.Net.Observer += envelope => sent = envelope;
        Host.Cluster.Net.Delays = message => sent is { From.Value: <= 3, To.Value: > 3 } or { From.Value: <= 6, To.Value: > 6 }
            && message is not (RangeReply or RangeRequest { Operation.Unwrapped: RangeOperation.WriteIntents }) ? 1_000_000 : 0;
        foreach (var node in ScenarioHost.NodesOf("us-east1"))
        {
            OlderBuild.JumpClock(Host, node, 5_000);
        }
    }
}
