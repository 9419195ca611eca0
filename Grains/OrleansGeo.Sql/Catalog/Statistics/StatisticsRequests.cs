using OrleansGeo.Reports;
using OrleansGeo.Requests;
using OrleansGeo.Schema.Cluster;

namespace OrleansGeo.Sql.Catalog;

/// <summary>Executes the requests for the figures of statements, for advice and for sizes. None of them needs a quorum.</summary>
internal sealed class StatisticsRequests(GatewayServices core, CatalogReader catalog, StatementStatistics statements)
{
    public void AddTo(RequestHandlers handlers)
    {
        handlers.Add("statements", (RequestState scope, ListStatements request) => AskNodesAsync(scope, request, ListAsync));
        handlers.Add("reset-statements", (RequestState scope, ResetStatements request) => AskNodesAsync(scope, request, ResetAsync));
        handlers.Add("advice", (RequestState scope, ListAdvice request) => AskNodesAsync(scope, request, AdviseAsync));
        handlers.Add("sizes", (RequestState scope, ListSizes request) => AskNodesAsync(scope, request, MeasureAsync));
        handlers.AddLocal("node-statements", (GetNodeStatements request) => statements.Report(request.DatabaseId));
        handlers.AddLocal<ResetNodeStatements, DiscardedStatements>("reset-node-statements", ResetHere);
        handlers.AddLocal("node-table-use", (GetNodeTableUse request) => core.TableUsage.Report(request.Database));
        handlers.Add("replica-sizes", async (RequestState scope, GetReplicaSizes request) =>
            scope.Ok(new Listing<ReplicaSize>(await core.Host.Reporter.MeasureReplicasAsync(request.Indexes))));
    }

    private static async Task<Listing<MissingNode>> ResetAsync(NodePoll nodes, DatabaseRecord database)
    {
        await nodes.AskAllAsync(new ResetNodeStatements(database.Spec.Name, null));
        return new(nodes.Missing);
    }

    private async Task<GeoResult<T>> AskNodesAsync<T>(
        RequestState scope, DatabaseRequest<T> request, Func<NodePoll, DatabaseRecord, Task<T>> ask)
        where T : class
    {
        var (database, error) = await catalog.DatabaseAsync(scope, request.Database);
        if (database is null)
        {
            return scope.Fail<T>(error!);
        }

        return scope.Ok(await ask(new(core, scope), database));
    }

    private async Task<StatementList> ListAsync(NodePoll nodes, DatabaseRecord database) =>
        new(await ClusterStatements.ReadAsync(core, nodes, database.Id), nodes.Missing);

    private async Task<SizeList> MeasureAsync(NodePoll nodes, DatabaseRecord database) =>
        new(await StoredSizes.MeasureAsync(core, nodes, [.. StoredSizes.TablesOf(core.View, database.Spec.Name)]), nodes.Missing);

    private async Task<AdviceList> AdviseAsync(NodePoll nodes, DatabaseRecord database)
    {
        var answers = await nodes.AskAllAsync(new GetNodeTableUse(database.Spec.Name));
        var view = core.View;
        var evidence = new Evidence(
            [.. answers.Select(static answer => answer.Value).OfType<NodeTableUse>()],
            IsComplete: Array.TrueForAll(answers, answer => answer.Value is not null || view.IsLeaving(answer.Node.Id)));
        var advice = await core.Host.ScanBesideAsync(
            () => Advisor.Advise(database.Spec, [.. StoredSizes.TablesOf(view, database.Spec.Name)], evidence));
        return new(advice, evidence.Period, nodes.Missing);
    }

    private DiscardedStatements ResetHere(ResetNodeStatements request)
    {
        if (request.Statement is null)
        {
            core.TableUsage.Clear(request.Database);
        }

        return new(statements.Clear(request.Database, request.Statement));
    }
}
