using OrleansGeo.Api.Views;
using OrleansGeo.Reports;

namespace OrleansGeo.Api.Status;

/// <summary>The answers of one node from which the status of the cluster is made.</summary>
internal sealed record StatusFacts(
    ClusterInfo Cluster, ImmutableArray<ReportedNode> Nodes, RangeSurvey Ranges, SurvivalReport Survival,
    ImmutableArray<OperationInfo> Operations, ImmutableArray<ScheduleStatistics> Schedules)
{
    /// <summary>The nodes that have not left the cluster.</summary>
    public IEnumerable<ReportedNode> Members => Nodes.Where(static one => one.Node.Standing != "left");

    /// <summary>False if the called node may be cut off. Then the nodes that it does not hear may be running.</summary>
    public bool HearsMajority => 2 * Members.Count(static one => one.Node.Live) > Members.Count();

    /// <summary>True if some data cannot be read or written through the called node.</summary>
    public bool HasStoppedRanges => Ranges.Groups is [{ Trouble: <= RangeTrouble.NoWrites }, ..];

    private bool SystemDataAnswers =>
        Cluster.ClusterId.Length > 0
        && !Ranges.Groups.Any(static group => group is { HasSystemRange: true, Trouble: <= RangeTrouble.NoAnswer });

    /// <summary>Asks a node. None of the requests needs a quorum.</summary>
    public static async Task<GeoResult<StatusFacts>> ReadAsync(IGeoStore store, RequestOptions options, CancellationToken cancellation)
    {
        // These two can wait until the timeout. The others follow them, so that they are not older.
        var (reporting, surveying) =
            (store.ListNodeReportsAsync(false, options, cancellation), store.SurveyRangesAsync(options, cancellation));
        var (nodes, ranges) = (await reporting, await surveying);
        var cluster = await store.GetClusterAsync(options, cancellation);
        var survival = await store.GetSurvivalAsync(options, cancellation);
        var operations = await store.ListOperationsAsync(options, cancellation);
        var schedules = await store.ListScheduleStatisticsAsync(options, cancellation);
        return (nodes.Error ?? ranges.Error ?? cluster.Error ?? survival.Error ?? operations.Error ?? schedules.Error) is { } error
            ? new(null, error, cluster.Meta)
            : new(
                new(
                    cluster.Value!, nodes.Value!.Items, ranges.Value!, survival.Value!.Cluster, operations.Value!.Items,
                    schedules.Value!.Items),
                null, nodes.Meta);
    }

    /// <summary>Creates the view. It has no failures and descriptions of operations, which can name rows.</summary>
    public StatusView ToView()
    {
        var problems = StatusProblems.Of(this);
        var backedUp = Operations.Where(static one => one is { Kind: "backup", State: OperationState.Done }).Max(static one => one.Ended);
        return new(
            problems is [{ Severity: not StatusProblems.Notice } worst, ..] ? worst.Severity : "ok", OperationView.TimeOf(Ranges.At),
            Cluster.ClusterId, Cluster.Node, Cluster.Region, HearsMajority, SystemDataAnswers, problems,
            [.. Nodes.Select(NodeUsageView.Of)],
            new(Ranges.Ranges, Ranges.Groups.Sum(static group => group.Ranges), Ranges.Asked, Ranges.Answered),
            HearsMajority ? new(HasStoppedRanges, Survival.AnyNode, Survival.AnyZone, Survival.AnyRegion, Survival.Regions) : null,
            Cluster.ClusterVersion,
            [
                .. Operations.Where(static one => one.Ended is null).Select(static one => new StatusOperationView(
                    one.Id, one.Kind, one.Database, one.Table, one.State.ToString().ToLowerInvariant(), one.Ranges, one.RangesDone)),
            ],
            new(
                [
                    .. Schedules.Select(static one => new StatusScheduleView(
                        one.Name, (long?)one.Age?.TotalSeconds, one.HasBackupFailed, (long)one.Overdue.TotalSeconds)),
                ],
                backedUp is { } at ? OperationView.TimeOf(at) : null));
    }
}
