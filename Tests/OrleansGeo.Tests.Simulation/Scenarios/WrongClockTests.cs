using OrleansGeo.Consensus;
using OrleansGeo.Hosting;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>The wall clock of one node is wrong by days or years. Only a time that a majority has reached counts.</summary>
public sealed class WrongClockTests
{
    private const long DayMs = 86_400_000;
    private const long YearMs = 365 * DayMs;
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(30));
    private static readonly TableRef s_sessions = new("geo", "sessions");
    private static readonly TableRef s_zonal = ScenarioHost.Zonal;

    [Theory]
    [Long]
    [InlineData(true)]
    [InlineData(false)]
    public void A_starting_node_reads_at_no_time_of_its_wrong_clock(bool isFeed)
    {
        var (host, wrong) = (new ScenarioHost(810_009, syncMicros: 200), new NodeId(8));
        var request = new ChangeRequest(s_zonal.Database, s_zonal.Table, ChangeStart.Now);
        var start = new ChangeStart.After(Ok(host.Ask(4, store => store.ReadChangesAsync(request, s_patient, default))).Cursor);
        host.Crash([wrong]);
        host.Cluster.JumpClock(wrong, 300_000);
        host.Cluster.Net.Loses = static (_, message) => message is ClockReport;
        host.Restart([wrong]);
        host.RunFor(1_000);
        var meta = isFeed
            ? host.Ask(wrong.Value, store => store.ReadChangesAsync(request with { Start = start }, s_patient, default)).Meta
            : host.Read(wrong.Value, s_zonal, "k", new ReadBound.Exact(0)).Meta;
        var limitMs = host.Time.GetUtcNow().ToUnixTimeMilliseconds() + 15_000;
        Assert.InRange(meta.ReadTimestamp?.WallMillis ?? 0, 0, limitMs);
        Assert.All(host.Nodes, node => Assert.InRange(host.NodeOf(node).Clock.Peek().WallMillis, 0, limitMs));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [ShowsPlantedBug(TrustedWallClock.BugTrustsOwnClock, "is 364 days ahead", true)]
    public void A_wrong_clock_of_a_node_that_hears_no_peer_does_not_spread(bool isCutOff)
    {
        var host = new ScenarioHost(810_002, syncMicros: 200);
        PutSession(host, 30 * DayMs);
        var leader = host.LeaseholderOf(s_zonal);
        var wrong = ScenarioHost.NodesOf(ScenarioHost.Home).First(node => node != leader);
        if (isCutOff)
        {
            host.Cluster.Network.Partition(WanSide.Nodes(wrong), CutDirection.Both);
        }
        else
        {
            host.Crash([wrong]);
        }

        host.Cluster.JumpClock(wrong, YearMs);
        host.Restart([wrong]);
        host.RunFor(3_000);
        host.Cluster.Network.HealAll();
        RestartWith(host, [wrong], -YearMs);
        RestartWith(host, [leader], 0);
        AssertClocksAreRight(host);
        Ok(host.Read(wrong.Value, s_sessions, "k", options: s_patient));
    }

    [Fact]
    public void A_vote_with_the_limit_of_a_wrong_clock_does_not_count()
    {
        var host = new ScenarioHost(810_009, syncMicros: 200);
        var leader = host.LeaseholderOf(ScenarioHost.Regional);
        var wrong = host.RangeOf(ScenarioHost.Regional).Configuration.Voters.First(
            node => node != leader && ScenarioHost.RegionOf(node) != ScenarioHost.Home);
        host.Cluster.Network.Partition(WanSide.Nodes(wrong), CutDirection.Both);
        OlderBuild.JumpClock(host, wrong, YearMs);
        host.RunFor(3_000);
        Assert.InRange(host.NodeOf(wrong).Liveness.DurableLimit.WallMillis - NowMs(host), YearMs, YearMs + 5_000);
        host.Cluster.Network.HealAll();
        host.RunFor(3_000);
        Assert.False(host.NodeOf(leader).IsFit(host.RangeOf(ScenarioHost.Regional).Id, wrong));

        // Only the vote of that node is fast.
        host.Cluster.Net.Delays = message => message is Message { Kind: MessageKind.VoteReply } vote && vote.From != wrong ? 100_000 : 0;
        host.Crash([leader]);
        Ok(host.Write(6, ScenarioHost.Regional, "k", "v", s_patient));
        AssertClocksAreRight(host, host.Nodes.Except([wrong, leader]));
    }

    [Fact]
    public void A_leaseholder_two_days_ahead_keeps_request_records_and_versions()
    {
        var story = new TransactionStory(810_003);
        var (host, table) = (story.Host, TransactionStory.Near);
        var (add, once) = (TransactionStory.Add(table, "k").Write, s_patient with { IdempotencyKey = "once" });
        var old = new ReadBound.At(Ok(host.Ask(4, store => store.WriteRowAsync(table, add, once, default))).Version);
        Ok(host.Ask(4, store => store.WriteRowAsync(table, add, s_patient, default)));
        host.RunFor(70_000);
        var wrong = host.LeaseholderOf(table);
        host.Cluster.JumpClock(wrong, 2 * DayMs);
        host.RunFor(25_000);

        Ok(host.Ask(5, store => store.WriteRowAsync(table, add, once, default)));
        Assert.Equal(2, Ok(host.Read(4, table, "k")).Row["v"].AsInt64());
        Assert.Equal(1, Ok(host.Read(4, table, "k", old)).Row["v"].AsInt64());
        Assert.Equal(wrong, host.LeaseholderOf(table));
        AssertClocksAreRight(host);
    }

    [Theory]
    [InlineData(3_600_000)]
    [InlineData(-YearMs)]
    public void A_node_serves_and_reports_its_wrong_clock_until_it_is_corrected(long ms)
    {
        var host = new ScenarioHost(810_005, syncMicros: 200);
        var wrong = new NodeId(8);
        RestartWith(host, [wrong], ms);
        Ok(host.Write(wrong.Value, s_zonal, "k", "v"));
        AssertClocksAreRight(host);
        var reported = Assert.Single(host.Cluster.ClocksIgnored);
        Assert.Equal(wrong, reported.Node);
        Assert.InRange(reported.Ahead.TotalMilliseconds, ms - 1_000, ms + 1_000);

        host.Cluster.JumpClock(wrong, -ms);
        host.RunFor(1_000);
        Assert.True(host.NodeOf(wrong).Clock.IsWallClockTrusted);
        Ok(host.Write(wrong.Value, s_zonal, "k", "w"));
    }

    [Fact]
    public void A_clock_that_runs_fast_in_small_steps_does_not_carry_the_others_along()
    {
        var host = new ScenarioHost(810_006, syncMicros: 200);
        for (var step = 0; step < 40; step++)
        {
            host.Cluster.JumpClock(new(1), 4_000);
            host.RunFor(500);
        }

        AssertClocksAreRight(host);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_time_that_the_majority_has_reached_applies_on_all_nodes(bool isRestarted)
    {
        var host = new ScenarioHost(810_007, syncMicros: 200);
        PutSession(host, DayMs);
        NodeId[] right = [.. host.Nodes.Where(static node => node.Value != 4)];
        host.Crash(isRestarted ? host.Nodes : []);
        Array.ForEach(right, node => host.Cluster.JumpClock(node, 2 * DayMs));
        host.Restart(host.Nodes);
        host.RunFor(6_000);
        Assert.All(host.Nodes, node => Assert.InRange(AheadMs(host, node) - (2 * DayMs), -1_000, 5_000));
        Assert.Equal("row-not-found", host.Read(4, s_sessions, "k").Error?.Code);
        Assert.Equal([new NodeId(4)], host.Cluster.ClocksIgnored.Select(static ignored => ignored.Node));
    }

    [Fact]
    public void A_node_that_starts_alone_after_a_day_does_not_call_its_data_fresh()
    {
        var host = new ScenarioHost(810_008, syncMicros: 200);
        var alone = host.RangeOf(s_zonal).Configuration.NonVoters[0];
        Ok(host.Write(1, s_zonal, "k", "v"));
        host.RunFor(35_000);
        host.Crash(host.Nodes);
        host.Cluster.JumpClock(alone, DayMs);
        host.Restart([alone]);
        host.RunFor(5_000);
        Assert.False(host.Read(alone.Value, s_zonal, "k", new ReadBound.Exact(60_000)).IsOk);
        Assert.False(host.Read(alone.Value, s_zonal, "k", new ReadBound.Bounded(60_000)).IsOk);
    }

    [Fact]
    public void A_node_that_does_not_know_the_time_yet_calls_no_timestamp_wrong()
    {
        var (host, late) = (new ScenarioHost(810_008, syncMicros: 200), new NodeId(8));
        host.Crash([late]);
        host.Nodes.ToList().ForEach(node => host.Cluster.JumpClock(node, DayMs));
        host.RunFor(6_000);
        var written = host.Write(1, s_zonal, "k", "v", s_patient);
        host.Cluster.Network.Partition(WanSide.Nodes(late), CutDirection.Both);
        host.Restart([late]);
        host.RunFor(1_000);
        Assert.All(Read(), static read => Assert.Equal("deadline-exceeded", read.Error?.Code));

        host.Cluster.Network.HealAll();
        host.RunFor(5_000);
        Assert.All(Read(), static read => Ok(read));

        GeoResult<VersionedRow>[] Read() =>
        [
            host.Read(late.Value, s_zonal, "k", options: s_patient with { Session = written.Meta.Session }),
            host.Read(late.Value, s_zonal, "k", new ReadBound.At(Ok(written).Version)),
        ];
    }

    private static void PutSession(ScenarioHost host, long lifeMs)
    {
        ImmutableArray<ColumnSpec> columns = [new("k", DatumType.String), new("until", DatumType.Timestamp)];
        var spec = new TableSpec(s_sessions.Table, columns, ["k"], new TableLocality.Regional()) { Expiry = TableExpiry.At("until") };
        Ok(host.Ask(1, store => store.CreateTableAsync("geo", spec, s_patient, default)));
        var until = Datum.FromTimestamp((NowMs(host) + lifeMs) / 1000, 0);
        Ok(host.Ask(1, store => store.WriteRowAsync(
            s_sessions, new(WriteKind.Put, ScenarioHost.Key("k"), [new("until", until)], Precondition.None), s_patient, default)));
    }

    private static void RestartWith(ScenarioHost host, NodeId[] nodes, long jumpMs)
    {
        host.Crash(nodes);
        Array.ForEach(nodes, node => host.Cluster.JumpClock(node, jumpMs));
        host.RunFor(3_000);
        host.Restart(nodes);
        host.RunFor(5_000);
    }

    private static void AssertClocksAreRight(ScenarioHost host, IEnumerable<NodeId>? nodes = null) => Assert.All(
        nodes ?? host.Nodes,
        node => Assert.True(
            Math.Abs(AheadMs(host, node)) <= TrustedWallClock.ToleranceMs + 3_000, $"{node} is {AheadMs(host, node) / DayMs} days ahead"));

    private static long AheadMs(ScenarioHost host, NodeId node) => host.NodeOf(node).Clock.Peek().WallMillis - NowMs(host);

    private static long NowMs(ScenarioHost host) => host.Time.GetUtcNow().ToUnixTimeMilliseconds();
}
