using System.Text.Json;
using OrleansGeo.Api.Status;
using OrleansGeo.Api.Views;
using OrleansGeo.Cli.Status;
using OrleansGeo.Primitives;
using OrleansGeo.Reports;

namespace OrleansGeo.Tests.Api.Status;

/// <summary>The problems that the status finds in the answers of a node, and their screen.</summary>
public sealed class StatusScreenTests(ITestOutputHelper output)
{
    private const long Gigabyte = 1_000_000_000;

    private static readonly HlcTimestamp s_now = HlcTimestamp.FromMillis(1_800_000_000_000);
    private static readonly NodeReport s_report = new(
        "0.2.0", new(TimeSpan.FromDays(3), 60, Gigabyte, new(60 * Gigabyte, 100 * Gigabyte, Gigabyte), new(10, 0.2, 1, []), []),
        new(Gigabyte, 4 * Gigabyte, 4, false), 1_000, []);

    [Theory]
    [InlineData(1, 1)]
    [InlineData(9, 3)]
    [InlineData(14, 3)]
    [InlineData(50, 5)]
    [InlineData(50, 25)]
    public void Any_cluster_fits_on_one_screen_with_all_kinds_of_problems(int nodes, int regions)
    {
        var healthy = Cluster(nodes, regions);
        ImmutableArray<string> tables = [.. Enumerable.Range(0, 400).Select(static i => $"a-database-with-a-long-name.table-number-{i}")];
        var troubled = healthy with
        {
            Nodes = [.. healthy.Nodes.Select(static (one, i) => i % 3 == 2 ? Silent(one) : one)],
            Ranges = healthy.Ranges with
            {
                Groups = [.. Enum.GetValues<RangeTrouble>().Select(trouble => new TroubledRanges(trouble, 400, false, tables, ["n1"]))],
            },
            Operations = [.. Enumerable.Repeat(Operation("add-index", OperationState.Running, null), 100)],
            Schedules = [.. Enumerable.Range(0, 20).Select(static i => new ScheduleStatistics($"daily-{i}", true, true, default, null))],
        };
        foreach (var lines in (string[][])[Screen(healthy), Screen(troubled)])
        {
            Assert.InRange(lines.Length, 1, StatusScreen.LinesMax);
            Assert.All(lines, static line => Assert.InRange(line.Length, 0, StatusScreen.ColumnsMax));
        }

        Assert.StartsWith("  critical  400 ranges have no quorum: ", Screen(troubled)[1], StringComparison.Ordinal);
    }

    [Fact]
    public void Only_long_waits_and_long_idle_transactions_are_problems()
    {
        var facts = Cluster(3, 1);
        (int Wait, int Idle)[] seconds = [(2, 59), (14, 0), (3, 60)];
        var status = (facts with
        {
            Nodes =
            [
                .. facts.Nodes.Zip(seconds, static (node, one) => node with
                {
                    Report = s_report with
                    {
                        Usage = s_report.Usage with { Sessions = new(TimeSpan.FromSeconds(one.Wait), TimeSpan.FromSeconds(one.Idle)) },
                    },
                }),
            ],
        }).ToView();

        Assert.Equal(
            ["lock-waits n2 n3", "idle-transactions n3"],
            status.Problems.Select(static one => $"{one.Code} {string.Join(' ', one.Nodes)}"));
        Assert.Equal(("warning", "a request has been waiting for a lock for 14 s"), (status.State, status.Problems[0].Text));
    }

    [Fact]
    public void Each_problem_of_a_node_names_it()
    {
        var facts = Cluster(9, 3);
        var (usage, process, nodes) = (s_report.Usage, s_report.Process!, facts.Nodes);
        var status = (facts with
        {
            Nodes =
            [
                nodes[0] with { Report = s_report with { Process = process with { HasRecentErrors = true } } },
                nodes[1] with { Report = s_report with { Usage = usage with { Disk = new(Gigabyte, 100 * Gigabyte, Gigabyte) } } },
                nodes[2] with { Report = s_report with { Process = process with { MemoryBytes = 4 * Gigabyte } } },
                nodes[3] with { Report = s_report with { Usage = usage with { Load = new(1e5, 0.95, 2, []) } } },
                nodes[4] with { Report = null, Gap = ReportGap.NoAnswer },
                Silent(nodes[5]),
                Silent(nodes[6] with { Node = nodes[6].Node with { Standing = "left" } }),
                .. nodes[7..],
            ],
        }).ToView();
        Assert.Equal("warning", status.State);
        Assert.Equal(
            ["nodes-silent n6", "disk-low n2", "memory-high n3", "nodes-busy n4", "nodes-slow n5", "errors-logged n1"],
            status.Problems.Select(static problem => $"{problem.Code} {string.Join(' ', problem.Nodes)}"));
    }

    [Fact]
    public void A_difference_that_two_nodes_report_is_one_critical_problem()
    {
        var facts = Cluster(3, 1);
        var report = s_report with { Usage = s_report.Usage with { Differences = [new(7, "n3")], HasDamagedData = true } };
        var status = (facts with { Nodes = [.. facts.Nodes.Select((one, i) => i < 2 ? one with { Report = report } : one)] }).ToView();
        Assert.Equal(
            ["critical replicas differ: range 7 on n3", "warning damaged data was set aside on n1, n2"],
            status.Problems.Select(static problem => $"{problem.Severity} {problem.Text}"));
    }

    [Theory]
    [InlineData("backup", 59, "warning: backup-failed")]
    [InlineData("backup", 61, "ok: ")]
    [InlineData("add-index", 59, "ok: operation-failed")]
    public void Only_a_recent_failure_of_a_backup_is_a_warning(string kind, int minutesAgo, string expected)
    {
        var status = (Cluster(3, 1) with { Operations = [Operation(kind, OperationState.Failed, minutesAgo)] }).ToView();
        Assert.Equal(expected, $"{status.State}: {string.Join(' ', status.Problems.Select(static problem => problem.Code))}");
    }

    [Theory]
    [InlineData(1, "ok")]
    [InlineData(3, "warning")]
    public void An_unmet_goal_is_a_warning_from_three_nodes(int nodes, string state)
    {
        var facts = Cluster(nodes, 1);
        var unmet = facts.Ranges with { Groups = [new(RangeTrouble.GoalUnmet, 1, true, ["system"], [])] };
        Assert.Equal(state, (facts with { Ranges = unmet }).ToView().State);
    }

    private static StatusFacts Cluster(int nodes, int regions) => new(
        new("c-1", "n1", "region-0", "a", nodes, nodes, [], "0.2.0"),
        [
            .. Enumerable.Range(0, nodes).Select(i => new ReportedNode(
                new($"n{i + 1}", i + 1, $"region-{i % regions}", "a", true, false, 0, 0, 180, 60, null, "live"), s_report, null)),
        ],
        new(s_now, 3_000, 256, 256, []), new("cluster", true, true, false, ["region-0"], true, []), [], []);

    private static ReportedNode Silent(ReportedNode one) =>
        new(one.Node with { Live = false, LastHeardMs = 42_000 }, null, ReportGap.Silent);

    private static OperationInfo Operation(string kind, OperationState state, int? endedMinutesAgo) => new(
        "o-1", kind, "shop", "orders", "", state, HlcTimestamp.Zero,
        endedMinutesAgo is { } ago ? HlcTimestamp.FromMillis(s_now.WallMillis - (ago * 60_000L)) : null, 10, 3, null);

    private string[] Screen(StatusFacts facts)
    {
        using var text = new StringWriter();
        StatusScreen.Print(text, JsonSerializer.SerializeToElement(facts.ToView(), GeoJsonContext.Default.StatusView));
        output.WriteLine(text.ToString());
        return text.ToString().TrimEnd().Split(text.NewLine);
    }
}
