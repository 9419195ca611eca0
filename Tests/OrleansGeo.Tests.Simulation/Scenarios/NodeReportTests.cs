using OrleansGeo.Hosting;
using OrleansGeo.Reports;
using OrleansGeo.Requests;
using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>The reports that a node collects from the others, and its survey of the ranges.</summary>
public sealed class NodeReportTests
{
    private static readonly RequestOptions s_options = new(TimeSpan.FromSeconds(2));

    private readonly ScenarioHost _host = new(370_007, syncMicros: 200);

    [Fact]
    public void The_busiest_range_is_reported_by_its_leaseholder_until_it_is_idle()
    {
        var leader = _host.LeaseholderOf(ScenarioHost.Zonal);
        for (var i = 0; i < 120; i++)
        {
            Ok(_host.Write(1, ScenarioHost.Zonal, "k", "v"));
            Ok(_host.Read(1, ScenarioHost.Zonal, "k"));
            _host.RunFor(100);
        }

        var busiest = ReportOf(leader).Usage.Load!.Ranges[0];
        Assert.Equal("geo.zonal", busiest.Table);
        Assert.InRange(busiest.RequestsPerSecond, 17, 21);
        Assert.InRange(busiest.WritesPerSecond, 8, 11);

        _host.RunFor(11_000);
        Assert.DoesNotContain(ReportOf(leader).Usage.Load!.Ranges, static range => range.Table == "geo.zonal");
    }

    [Fact]
    public void A_node_keeps_its_latest_slow_requests()
    {
        _host.GatewayOf(new(7)).Log = new SlowFrom(50);
        for (var i = 0; i < 40; i++)
        {
            Ok(_host.Write(7, ScenarioHost.Zonal, "k", "v"));
        }

        Ok(_host.Read(7, ScenarioHost.Zonal, "k"));
        var report = ReportOf(new(7));
        Assert.Equal((50, 32), (report.SlowMs, report.SlowRequests.Length));
        Assert.Equal(("read-row", "geo/zonal"), (report.SlowRequests[^1].Operation, report.SlowRequests[^1].Table));
        Assert.Empty(Reports(withSlowRequests: false).SelectMany(static node => node.Report!.SlowRequests));
    }

    [Fact]
    public void Only_a_node_with_heartbeats_is_awaited_and_only_until_the_timeout()
    {
        _host.Crash([new(9)]);
        _host.RunFor(3_000);
        var (withoutOne, ms) = _host.Measure(() => Reports());
        Assert.Equal([(9, ReportGap.Silent)], Gaps(withoutOne));
        Assert.InRange(ms, 0, 200);

        _host.Cluster.Net.Loses = static (envelope, message) =>
            envelope.To.Value == 5 && message is RangeRequest { Operation: RangeOperation.AskGateway };
        (var withoutTwo, ms) = _host.Measure(() => Reports());
        Assert.Equal([(5, ReportGap.NoAnswer), (9, ReportGap.Silent)], Gaps(withoutTwo));
        Assert.InRange(ms, 1_900, 2_100);
        Assert.Equal(
            ["region-unavailable", "region-unavailable", "node-not-found", null], ((string[])["n5", "n9", "n0", "n6"]).Select(Diagnose));
    }

    [Fact]
    public void The_survey_finds_a_range_that_has_its_voters_but_does_not_answer()
    {
        Assert.Empty(Survey().Groups);
        var range = _host.RangeOf(ScenarioHost.Zonal).Id;
        _host.Cluster.Net.Loses = (_, message) => message is RangeRequest request && request.Range == range;
        var survey = Survey();
        Assert.Equal((3, 3, 2), (survey.Ranges, survey.Asked, survey.Answered));
        Assert.Equal((RangeTrouble.NoAnswer, "geo.zonal"), (Assert.Single(survey.Groups).Trouble, Assert.Single(survey.Groups[0].Tables)));
    }

    [Fact]
    public void A_node_that_is_cut_off_alone_does_not_claim_a_lost_quorum()
    {
        _host.Cluster.Network.Partition(WanSide.Nodes(new NodeId(1)), CutDirection.Both);
        _host.RunFor(5_000);
        var survey = _host.Ask(1, static store => store.SurveyRangesAsync(s_options, default)).Value!;
        Assert.Equal([(RangeTrouble.Unreachable, 3)], survey.Groups.Select(static group => (group.Trouble, group.Ranges)));
    }

    [Fact]
    public void The_survey_names_the_nodes_whose_full_disks_stop_writes()
    {
        foreach (var disk in ScenarioHost.NodesOf(ScenarioHost.Home).Take(2).Select(_host.Cluster.DiskOf))
        {
            disk.CapacityBytes = disk.UsedBytes + (64L << 20);
        }

        _host.RunFor(3_000);
        var worst = Survey().Groups[0];
        Assert.Equal((RangeTrouble.NoWrites, "geo.zonal", "n1 n2"), (worst.Trouble, worst.Tables[0], string.Join(' ', worst.Nodes)));
        Assert.True(ReportOf(new(1)).Usage.Disk!.IsLow());
    }

    private static IEnumerable<(int, ReportGap)> Gaps(ImmutableArray<ReportedNode> nodes) =>
        nodes.Where(static one => one.Report is null).Select(static one => (one.Node.Id, one.Gap!.Value));

    private ImmutableArray<ReportedNode> Reports(bool withSlowRequests = true) =>
        _host.Ask(4, store => store.ListNodeReportsAsync(withSlowRequests, s_options, default)).Value!.Items;

    private NodeReport ReportOf(NodeId node) => Reports().Single(one => one.Node.Id == node.Value).Report!;

    private string? Diagnose(string node) => _host.Ask(4, store => store.GetNodeDiagnosticsAsync(node, s_options, default)).Error?.Code;

    private RangeSurvey Survey() => _host.Ask(4, static store => store.SurveyRangesAsync(s_options, default)).Value!;

    private sealed record SlowFrom(double SlowMs) : IRequestLog
    {
        public void Changed(ChangeEntry entry)
        {
            // Only the gateway's own list is tested.
        }

        public void Slow(SlowRequest request)
        {
            // The same.
        }
    }
}
