using OrleansGeo.Requests;
using OrleansGeo.Schema.Cluster;
using OrleansGeo.Schema.Explain;

namespace OrleansGeo.Schema.Services;

/// <summary>The parts of a gateway that describe and steer nodes and ranges, and the requests that they execute.</summary>
internal sealed class ClusterServices
{
    public ClusterServices(
        GatewayServices core, RowServices rows, CatalogServices catalog, OperationServices operations, RequestHandlers handlers)
    {
        Joins = new(core, catalog.Reader);
        var cluster = new ClusterQueries(core, catalog.Changes);
        var (nodes, survival) = (new NodeLifecycleChanges(core, catalog.Reader, cluster), new SurvivalQuery(core));
        var known = new LastKnownRows(core, rows.FixedReads);
        var explanations = new Explanations(
            core, catalog.Reader, new(core, rows.FixedReads, known, rows.Scans), new(core, rows.TransactionReads, known));
        handlers.AddLocal("cluster", (GetCluster _) => cluster.Cluster());
        handlers.AddLocal("nodes", (ListNodes _) => cluster.Nodes());
        handlers.AddLocal("latencies", (ListLatencies _) => cluster.Latencies());
        handlers.AddLocal("survival", (GetSurvival _) => survival.Report());
        handlers.Add("readiness", async (RequestState scope, GetReadiness _) => scope.Ok(await cluster.ReadinessAsync(scope)));
        handlers.Add("ranges", async (RequestState scope, ListRanges request) =>
        {
            if (request.Table is not { } table)
            {
                return scope.Ok(cluster.Ranges(null));
            }

            var found = await catalog.Reader.TableToDescribeAsync(scope, table, ReadBound.Strong);
            return CatalogServices.Describe(scope, found, record => cluster.Ranges(record.Info));
        });
        handlers.Add("split", (RequestState scope, SplitRange request) => cluster.SplitAsync(scope, request.Range, request.At));
        handlers.Add("transfer-leader", (RequestState scope, TransferLeader request) =>
            cluster.TransferAsync(scope, request.Range, request.Node));
        handlers.Add("change-node", (RequestState scope, ChangeNode request) =>
            nodes.ChangeAsync(scope, request.Node, request.Action, request.IsWanted));
        var restarts = new RestartPermits(core, cluster);
        handlers.Add("restart-permit", (RequestState scope, ChangeRestartPermit request) =>
            restarts.ChangeAsync(scope, request.Node, request.IsWanted));
        handlers.Add("explain", (RequestState scope, Requests.Explain request) =>
            explanations.ExplainAsync(scope, request.Request, scope.Options.IdempotencyKey is not null));
        SlowRequests = new(core.Host);
        AddReports(handlers, new(core, cluster, SlowRequests, operations.Differences.All), new(core));
    }

    public NodeJoins Joins { get; }

    public RecentSlowRequests SlowRequests { get; }

    private static void AddReports(RequestHandlers handlers, NodeReportQueries nodes, RangeSurveyQuery ranges)
    {
        handlers.Add("node-reports", async (RequestState scope, ListNodeReports request) =>
            scope.Ok(await nodes.ListAsync(scope, request.WithSlowRequests)));
        handlers.Add("node-report", async (RequestState scope, GetNodeReport request) =>
            scope.Ok(await nodes.ReportAsync(request.WithSlowRequests)));
        handlers.Add("node-diagnostics", (RequestState scope, GetNodeDiagnostics request) => nodes.DiagnoseAsync(scope, request.Node));
        handlers.Add("survey-ranges", async (RequestState scope, SurveyRanges _) => scope.Ok(await ranges.SurveyAsync(scope)));
    }
}
