using OrleansGeo.Reports;
using OrleansGeo.Requests;

namespace OrleansGeo.Schema.Cluster;

/// <summary>Collects the reports of nodes. It works without any quorum.</summary>
internal sealed class NodeReportQueries(
    GatewayServices core, ClusterQueries cluster, RecentSlowRequests slow, Func<IReadOnlyList<ReplicaPlace>> differences)
{
    private const int DifferencesMax = 100;
    private const int ReplicasMax = 10_000;
    private const int MetricsCharsMax = 2 << 20;

    // The first reading of the metrics lets the node collect its statistics, which it does within this time.
    private static readonly TimeSpan s_statisticsDelay = TimeSpan.FromSeconds(1);

    private INodeReporter Reporter => core.Host.Reporter;

    public async Task<Listing<ReportedNode>> ListAsync(RequestState scope, bool withSlowRequests)
    {
        var nodes = cluster.Nodes().Items;
        var answers = await new NodePoll(core, scope).AskAllAsync(new GetNodeReport(withSlowRequests));
        return new([.. nodes.Zip(answers, static (node, answer) => new ReportedNode(node, answer.Value, answer.Gap))]);
    }

    public async Task<NodeReport> ReportAsync(bool withSlowRequests)
    {
        var usage = MeasureUsage();
        ProcessUsage? processUsage = null;
        if (Reporter.Process is { } process)
        {
            processUsage = await core.Host.RunBesideAsync(process.MeasureUsage);
        }

        return new(ClusterQueries.Version, usage, processUsage, slow.SlowMs, withSlowRequests ? slow.Latest() : []);
    }

    public async Task<GeoResult<NodeDiagnostics>> DiagnoseAsync(RequestState scope, string? name)
    {
        if (name is null || name == core.Host.Self.Name)
        {
            return scope.Ok(await DiagnoseSelfAsync());
        }

        if (core.View.Nodes.Values.FirstOrDefault(node => node.Name == name) is not { } other)
        {
            return scope.Fail<NodeDiagnostics>(NodeLifecycleChanges.NotFound(name, core.View.NewestNodeOf(name)));
        }

        IGeoStore peer = new PeerStore(core, scope, other.Id);
        GeoResult<NodeDiagnostics>? answer = null;
        if (core.Host.IsLive(other.Id) && !scope.IsOver)
        {
            answer = await peer.GetNodeDiagnosticsAsync(null, new(scope.Remaining), CancellationToken.None);
        }

        return answer?.Value is { } details
            ? scope.Ok(details)
            : scope.Fail<NodeDiagnostics>(new(
                GeoErrorKind.RegionUnavailable, "region-unavailable", $"{name} does not answer {core.Host.Self.Name}", RetryAfterMs: 1000));
    }

    private NodeUsage MeasureUsage() => Reporter.MeasureUsage() with
    {
        Sessions = new LockReports(core).Measure(),
        Differences =
            [.. differences().Take(DifferencesMax).Select(place => new DifferingCopy(place.Range.Value, core.View.NameOf(place.Node)))],
    };

    private async Task<NodeDiagnostics> DiagnoseSelfAsync()
    {
        var process = Reporter.Process;
        string? metrics = null;
        ImmutableArray<LoggedWarning> warnings = [];
        if (process is not null)
        {
            metrics = await RenderMetricsAsync(process);
            warnings = await core.Host.RunBesideAsync(process.ListWarnings);
        }

        var replicas = Reporter.DescribeReplicas(ReplicasMax + 1);
        return new(
            process?.Settings ?? [], warnings, replicas.Length > ReplicasMax ? replicas[..ReplicasMax] : replicas,
            metrics?.Length > MetricsCharsMax ? metrics[..(metrics.LastIndexOf('\n', MetricsCharsMax) + 1)] : metrics,
            replicas.Length > ReplicasMax || metrics?.Length > MetricsCharsMax);
    }

    private async Task<string?> RenderMetricsAsync(INodeProcess process)
    {
        var hasStatistics = core.Host.Metrics?.IsWatched != false;
        var page = await core.Host.RunBesideAsync(process.RenderMetrics);
        if (hasStatistics || page is null)
        {
            return page;
        }

        await Task.Delay(s_statisticsDelay, core.Host.Time, CancellationToken.None);
        return await core.Host.RunBesideAsync(process.RenderMetrics);
    }
}
