using OrleansGeo.Requests;
using OrleansGeo.Schema.Backups;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Schema.Erasure;
using OrleansGeo.Schema.Expiry;
using OrleansGeo.Schema.Jobs;
using OrleansGeo.Schema.Operations;
using OrleansGeo.Schema.QuorumRecovery;
using OrleansGeo.Schema.Tenants;
using OrleansGeo.Schema.Verification;

namespace OrleansGeo.Schema.Services;

/// <summary>The parts of a gateway that begin operations and run their jobs, and the requests that they execute.</summary>
internal sealed class OperationServices
{
    private readonly OperationQueries _operations;
    private readonly PartitionJob _partitions;

    /// <summary>Creates the parts. Jobs that move rows write them through <paramref name="store"/>.</summary>
    public OperationServices(GatewayServices core, RowServices rows, CatalogServices catalog, IGeoStore store, RequestHandlers handlers)
    {
        var (reader, commit, fences, progress) = (catalog.Reader, catalog.Commit, catalog.Fences, new OperationProgress(core));
        _operations = new(core, commit, catalog.Placement, progress);
        _partitions = new(core, reader, commit, fences, catalog.Placement, store);
        Backups = new(core, catalog, rows, _operations, handlers);
        var deletion = new RowDeletionJob(core, reader, commit, rows.Scans, rows.Removal);
        var backfill = new IndexBackfill(core, rows.TransactionReads, rows.Resolver, rows.Removal);
        var tests = new RowTests(core, rows.FixedReads, rows.Reads);
        IOperationJob[] jobs =
        [
            new IndexJob(core, fences, backfill, new(core, rows.Reads, rows.FixedReads)),
            new EntryRemovalJob(core, fences, backfill),
            .. ValidationKinds.All.Select(kind => new ValidationJob(kind, core, fences, tests, store)),
            .. Backups.Jobs,
            deletion,
            AddTenants(core, rows, commit, handlers),
        ];
        Differences = new(core);
        var drafts = new DraftRecovery(core, commit);
        Runner = new(
        [
            _partitions,
            .. jobs.Select(job => new JobTurns(core, commit, job)),
            new QuorumRecoveryJob(core, reader, commit),
            Backups.Scheduler,
            drafts,
            new RewriteJob(core, commit),
            new AbandonedMoves(core, commit),
            new DroppedDatabaseCleanup(core, commit),
            new TemporaryTableCleanup(core, commit),
            new DroppedTableCleanup(core, reader, commit, fences),
            new OperationCleanup(core, commit, progress),
            new ExpiredRowCleanup(core, rows.Removal),
            new LocalChildrenJob(core, () => new(core, rows.TransactionReads, fences, tests)),
            new AdvisoryLockCleanup(core, drafts.EndAsync),
            new BackgroundVerification(core, Differences),
        ]);

        var (indexes, leftBehind) = (new IndexRequests(core, reader, commit), new LeftBehindQuery(core, _operations));
        handlers.Add("change-database", (RequestState scope, ChangeDatabase request) => MoveAsync(
            scope, request.Database, catalog.Placement.ChangeDatabaseAsync(scope, request.Database, request.Change)));
        var validations = new ValidationRequests(core, reader, commit, fences);
        handlers.Add("move-table", (RequestState scope, MoveTable request) =>
            request.Move.Locality is TableLocality.RegionalByRow { Follows: not null }
                ? _operations.AnswerAsync(scope, validations.FollowAsync(scope, request.Table, request.Move))
                : MoveAsync(scope, request.Table.Database, catalog.Placement.MoveTableAsync(scope, request.Table, request.Move)));
        handlers.Add("work-on-index", (RequestState scope, WorkOnIndex request) =>
            _operations.AnswerAsync(scope, indexes.BeginAsync(scope, request.Table, RequestedSpecs.Of(request.Work, scope.Options))));
        AddValidations(validations, handlers);
        handlers.Add("delete-rows", (RequestState scope, DeleteRows request) =>
            _operations.AnswerAsync(scope, deletion.BeginAsync(scope, request.Table, request.Rows)));
        handlers.AddListing("list-operations", core, (ListOperations _) => _operations.List(BackupVerification.BackupOf));
        handlers.Add("get-operation", (RequestState scope, GetOperation request) => _operations.GetAsync(scope, request.Id));
        handlers.Add("steer-operation", (RequestState scope, SteerOperation request) =>
            _operations.SteerAsync(scope, request.Id, request.Command));
        handlers.Add("left-behind", (RequestState scope, ListLeftBehind request) =>
            leftBehind.ListAsync(scope, request.Id, request.Page, request.RowsMax));
        handlers.Add<VerifyReplicas, ReplicaVerification>("verify-replicas", new VerificationRequests(core, reader, Differences).RunAsync);
    }

    public BackupServices Backups { get; }

    public KnownDifferences Differences { get; }

    public JobRunner Runner { get; }

    private ErasureJob AddTenants(GatewayServices core, RowServices rows, CatalogCommit commit, RequestHandlers handlers)
    {
        var erasure = new ErasureJob(core, rows, commit, Backups.Erasures);
        new TenantRequests(core, rows, Backups.Erasures.ListAsync, (scope, tenant) => new ErasureGuard(core, commit, scope, tenant))
            .AddTo(handlers);
        handlers.Add("erase-rows", (RequestState scope, EraseRows request) =>
            _operations.AnswerAsync(scope, erasure.BeginAsync(scope, request)));
        return erasure;
    }

    private void AddValidations(ValidationRequests requests, RequestHandlers handlers)
    {
        handlers.Add("forbid-null", (RequestState scope, ForbidNull request) =>
            _operations.AnswerAsync(scope, requests.ForbidNullAsync(scope, request.Table, request.Column)));
        handlers.Add("add-check", (RequestState scope, AddCheck request) =>
            _operations.AnswerAsync(scope, requests.AddCheckAsync(scope, request.Table, RequestedSpecs.Of(request.Check, scope.Options))));
        handlers.Add("add-foreign-key", (RequestState scope, AddForeignKey request) =>
            _operations.AnswerAsync(scope, requests.AddForeignKeyAsync(scope, request.Table, request.Key)));
        handlers.Add("validate-foreign-key", (RequestState scope, ValidateForeignKey request) =>
            _operations.AnswerAsync(scope, requests.ValidateForeignKeyAsync(scope, request.Table, request.Name)));
        handlers.Add("set-type", (RequestState scope, SetSqlType request) =>
            _operations.AnswerAsync(scope, requests.SetTypeAsync(scope, request.Table, request.Column, request.SqlType)));
    }

    // If every node is live, new partitions accept rows when the client gets its answer. Otherwise they do as soon as all nodes are.
    private async Task<GeoResult<OperationInfo>> MoveAsync(RequestState scope, string database, Task<CatalogEnd> change)
    {
        var begun = await _operations.AnswerAsync(scope, change);
        if (begun.IsOk)
        {
            await _partitions.OpenAsync(scope, database);
        }

        return begun;
    }
}
