using OrleansGeo.Reports;
using OrleansGeo.Requests;
using OrleansGeo.Schema.Cluster;

namespace OrleansGeo.Sql.Catalog;

/// <summary>Executes the requests for the figures of statements, for advice and for sizes. None of them needs a quorum.</summary>
internal sealed class StatisticsRequests(GatewayServices core, CatalogReader catalog, StatementStatistics statements)
{
    // A tenant whose row cannot be read in this time gets no advice.
    private static readonly TimeSpan s_tenantWaitMax = TimeSpan.FromSeconds(1);

    public void AddTo(RequestHandlers handlers)
    {
        handlers.Add("statements", (RequestState scope, ListStatements request) => AskNodesAsync(scope, request, ListAsync));
        handlers.Add("reset-statements", (RequestState scope, ResetStatements request) => AskNodesAsync(scope, request, ResetAsync));
        handlers.Add("advice", (RequestState scope, ListAdvice request) =>
            AskNodesAsync(scope, request, (nodes, database) => AdviseAsync(scope, nodes, database)));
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

    private async Task<AdviceList> AdviseAsync(RequestState scope, NodePoll nodes, DatabaseRecord database)
    {
        var answers = await nodes.AskAllAsync(new GetNodeTableUse(database.Spec.Name));
        var view = core.View;
        var evidence = new Evidence(
            [.. answers.Select(static answer => answer.Value).OfType<NodeTableUse>()],
            IsComplete: Array.TrueForAll(answers, answer => answer.Value is not null || view.IsLeaving(answer.Node.Id)));
        var (ofTenants, mayFollow) = (new TenantAdvisor(view, database.Spec, evidence), view.Version >= ClusterVersion.Fourth);
        var (advice, tenants) = await core.Host.ScanBesideAsync(() => (
            Advisor.Advise(database.Spec, [.. StoredSizes.TablesOf(view, database.Spec.Name)], evidence, mayFollow),
            ofTenants.FindCandidates()));
        var homes = await scope.InParallelAsync(tenants, (part, tenant) => FindRegionAsync(part.Fork(s_tenantWaitMax), tenant.Parent));
        var moves = tenants.Zip(homes, (tenant, home) => home is null ? null : ofTenants.Advise(tenant, home)).OfType<TableAdvice>();
        return new([.. advice, .. moves.OrderByDescending(static one => one.SavedRoundTrips)], evidence.Period, nodes.Missing);
    }

    // The reads have different timestamps, so a tenant that moves meanwhile may be found twice.
    private async Task<string?> FindRegionAsync(RequestState scope, WantedParent tenant)
    {
        scope.AddTable(tenant.Key.Parent.Table);
        var ends = await scope.InParallelAsync(
            tenant.Places, (part, place) => core.AskAsync(part, place, new RangeOperation.Get([place], null)));
        var found = tenant.Places.Where((_, i) => ends[i].Outcome is RangeOutcome.Found { Values: [{ Value: not null }] });
        return found.ToList() is [var only] ? tenant.RegionOf(only) : null;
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
