using OrleansGeo.Requests;
using OrleansGeo.Schema.Jobs;
using OrleansGeo.Schema.Tenants;

namespace OrleansGeo.Schema.Erasure;

/// <summary>Finds the backups that may have erased rows, and makes their restores erase them again.</summary>
internal interface IErasedBackups
{
    /// <summary>Returns the state with its complete report; or else what it waits for.</summary>
    Task<(ErasureState? State, string? Waits)> MarkAsync(RequestState scope, OperationRecord operation, ErasureState state);
}

/// <summary>Erases rows and their followers from all disks, in the order of <see cref="ErasureStage"/>. See docs/adr/0099.</summary>
internal sealed class ErasureJob(GatewayServices core, RowServices rows, CatalogCommit commit, IErasedBackups backups) : IOperationJob
{
    /// <summary>Test builds only: the operation does not wait for a node that is down.</summary>
    public const string BugSkipsDeadNodes = "erasure.skips-dead-nodes";

    private static readonly TimeSpan s_nodeTimeout = TimeSpan.FromSeconds(3);

    private readonly ErasureRuns _runs = new(core);

    public string Kind => ErasureState.Kind;

    /// <summary>Begins an operation. The result is its record.</summary>
    public Task<CatalogEnd> BeginAsync(RequestState scope, EraseRows request)
    {
        var keys = string.Join(' ', request.Keys.Select(static key => RowReferences.NameOf(key.AsSpan())));
        return commit.BeginOperationAsync(
            scope, request.Table.Database, $"erase {request.Table} {keys}", id => PlanWithCounterAsync(scope, request, id));
    }

    public async Task<JobStep?> StepAsync(RequestState scope, OperationRecord operation)
    {
        var (job, state) = (operation.Job!, ErasureState.Of(operation)!);
        job = job with { Failure = job.Failure ?? ErasureRules.FindFailure(core.View, operation, state) };
        if (operation.State == OperationState.Cancelling || job.Failure is not null)
        {
            return new(job) { IsLast = true };
        }

        switch (state.Stage)
        {
            case ErasureStage.Removing:
                return await _runs.StepAsync(
                    operation, () => ErasureRun.Begin(core, rows, operation, state),
                    static (job, next) => new(job with { Data = next.Encode() }));
            case ErasureStage.Marking:
                var (marked, waits) = await backups.MarkAsync(scope, operation, state);
                return marked is null ? new(job with { Waits = waits }) { IsWaiting = true }
                    : new(job with { Data = marked.Encode() }) { IsLast = true };
            default:
                return await AskNodesAsync(operation, state);
        }
    }

    // A request that must not miss an erasure writes the counter of ids too. Then it sees this operation, or this plan is made again.
    private async Task<(CatalogPlan? Plan, GeoError? Error)> PlanWithCounterAsync(RequestState scope, EraseRows request, string id)
    {
        var (found, unread) = await rows.Catalog.ReadAsync(scope, SystemKeys.NextId);
        if (unread is not null)
        {
            return (null, unread);
        }

        var (counter, (plan, error)) = (found!.Values[0], await PlanAsync(scope, request, id));
        var unchanged = CatalogChanges.Counter(counter, CatalogChanges.NextId(counter));
        return (plan is null ? null : new([.. plan.Writes, unchanged]), error);
    }

    private async Task<(CatalogPlan? Plan, GeoError? Error)> PlanAsync(RequestState scope, EraseRows request, string id)
    {
        if (request.Keys.Length is 0 or > EraseRows.KeysMax)
        {
            return (null, new(
                request.Keys.IsEmpty ? GeoErrorKind.Invalid : GeoErrorKind.TooLarge, "wrong-key-count",
                $"an erasure needs 1 to {EraseRows.KeysMax} keys, not {request.Keys.Length}", "keys"));
        }

        var error = await core.RefreshSystemAsync(scope)
            ?? await core.RequireVersionAsync(scope, ClusterVersion.Fourth, "an erasure", null);
        if (error is not null)
        {
            return (null, error);
        }

        (var tenants, error) = await Tenant.FindAsync(core, rows.Catalog, scope, request.Table, request.Keys);
        if ((error ?? ErasureRules.CheckDropped(core.View, tenants[0].Tables) ?? OperationRecords.TooMany(core)) is { } refused)
        {
            return (null, refused);
        }

        var tables = tenants[0].Tables;
        var keys = new ErasedKeys(tables.Root.Spec.Name, core.View.InstanceId ?? core.View.ClusterId, []);
        keys = keys with { Hashes = [.. tenants.Select(tenant => keys.HashOf(TenantTables.NameOf(tenant.Root.Name))).Distinct()] };
        var state = new ErasureState(keys, ErasureRules.TablesOf(tables)) { Sources = ErasureRules.SourcesOf(core.View, tables) }
            .WithRemains(ErasureRules.FindCascades(core.View, tables))
            .WithRemains(ErasureRules.FindNamesakes(core.View, tables.Root.Database));

        // The operation must begin above every deletion that was acknowledged, or it would take a later row of its key for a new one.
        scope.AddTable(tables.Root);
        var (latest, unread) = await SpansByRange.LatestAsync(core, scope, TableChanges.SpansOf(tables.Root));
        return unread is null ? (new([ErasureRules.Begin(id, tables.Root.Database, keys.Table, state, latest)]), null) : (null, unread);
    }

    private async Task<JobStep> AskNodesAsync(OperationRecord operation, ErasureState state)
    {
        var purges = state.Stage == ErasureStage.Purging;
        var check = new RangeOperation.CheckErased(
            operation.Database, state.Tables[0].Id, state.PartitionMax, state.DeletedAt, state.Seal, purges);

        // A node that is done is still called, because the others may need the leaders of their ranges.
        var all = await Task.WhenAll(core.View.Nodes.Values.Select(async node =>
            (Node: node, Waits: await AskAsync(node, check with { Purges = purges && !state.DoneNodes.Contains(node.Name) }))));
        var answers = all.Where(one => !state.DoneNodes.Contains(one.Node.Name)).ToList();
        var done = answers.Where(static one => one.Waits is null).Select(static one => one.Node.Name);
        var next = state with { DoneNodes = state.DoneNodes.AddRange(done) };
        if (answers.Find(static one => one.Waits is not null) is ({ } late, { } waits))
        {
            waits = $"the old versions are removed; waiting for {late.Name}: {waits}";
            return new(operation.Job! with { Data = next.Encode(), Waits = waits }) { IsWaiting = true };
        }

        var gone = purges ? state.Nodes.Except(next.DoneNodes) : [];
        next = next.WithRemains(gone.Select(static name => $"the node {name} has left the cluster before it had purged its disk")
            .Concat(ErasureRules.FindLeftBehind(core.View, operation.Database)));
        return new(operation.Job! with { Data = (next with { Stage = state.Stage + 1, DoneNodes = [] }).Encode(), Waits = null });
    }

    // Returns null if the node is done.
    private async Task<string?> AskAsync(NodeRecord node, RangeOperation.CheckErased check)
    {
        if (!core.Host.IsLive(node.Id))
        {
            return PlantedBug.Is(BugSkipsDeadNodes) ? null : "it is down; start it, or decommission it and destroy its disk";
        }

        var answer = await core.Host.CallAsync(node.Id, SystemKeys.RangeId, check, s_nodeTimeout, CancellationToken.None);
        return answer.Outcome is RangeOutcome.ErasureChecked state ? state.Waits : "it does not answer";
    }
}
