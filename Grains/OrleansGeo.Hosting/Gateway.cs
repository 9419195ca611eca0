using System.Diagnostics;
using OrleansGeo.Localities;
using OrleansGeo.Requests;
using OrleansGeo.Schema;

namespace OrleansGeo.Hosting;

/// <summary>
/// Executes client requests by sending operations to ranges. It runs on the node's scheduler and holds no locks. The leaseholders and
/// descriptors that it caches are only hints. The guarantees are explained at <see cref="RangeRequestSender"/> (writes),
/// <see cref="RowReads"/>, <see cref="FixedTimestampReads"/>, <see cref="TableScans"/>, <see cref="CatalogCommit"/> and
/// <see cref="RangeAvailability"/>.
/// </summary>
public sealed partial class Gateway : INodeGateway
{
    private static readonly TimeSpan s_timeoutMax = TimeSpan.FromSeconds(60);
    private readonly IGatewayHost _host;
    private readonly GatewayServices _core;
    private readonly CatalogReader _catalog;
    private readonly CatalogChanges _changes;
    private readonly ClusterQueries _cluster;
    private readonly RowReads _reads;
    private readonly RowWrites _writes;
    private readonly RowTransactions _transactions;
    private readonly OpenTransactions _open;
    private readonly TableScans _scans;
    private readonly ChangeFeeds _feeds;
    private readonly NodeJoins _joins;
    private readonly NodeLifecycleChanges _nodeChanges;
    private readonly PlacementChanges _placement;
    private readonly OperationQueries _operations;
    private readonly OperationCleanup _operationCleanup;
    private readonly PartitionJob _partitionJob;
    private readonly IndexRequests _indexes;
    private readonly JobRunner _jobs;
    private readonly QuorumRecoveryJob _quorumRecovery;
    private readonly DroppedTableCleanup _droppedTables;
    private readonly LeftBehindQuery _leftBehind;
    private readonly SurvivalQuery _survival;
    private readonly Explanations _explanations;

    public Gateway(IGatewayHost host)
    {
        _host = host;
        _core = new(host);
        _catalog = new(_core);
        var commit = new CatalogCommit(_core);
        var fences = new SchemaFences(_core);
        _changes = new(_core, _catalog, commit, fences);
        _cluster = new(_core, _changes);
        var fixedReads = new FixedTimestampReads(_core);
        var (transactionReads, intentResolver) = (new TransactionReads(_core), new IntentResolver(_core, new(_core)));
        _reads = new(_core, _catalog, fixedReads, transactionReads);
        var idempotency = new IdempotencyTable(host.Time);
        var regionalByRow = new RegionalByRowRequests(_core, transactionReads, intentResolver, _reads);
        _reads.Regional.Rehoming = new(_core, regionalByRow, _reads.Regional);
        var idempotencyLookup = new IdempotencyLookup(_core, regionalByRow);
        _writes = new(
            _core, _catalog, idempotency, regionalByRow, new(_core, regionalByRow, _reads.Regional, _reads.Regional.Rehoming),
            idempotencyLookup);
        _scans = new(_core, _catalog, fixedReads, new(_core, _reads, fixedReads, transactionReads));
        _transactions = new(_core, _catalog, idempotency, transactionReads, intentResolver, regionalByRow, idempotencyLookup);
        _open = new(_core, new(_core, _catalog, _reads, _scans, fixedReads, transactionReads, intentResolver));
        _feeds = new(_core, _catalog, new(_core, fixedReads));
        _joins = new(_core, _catalog);
        _nodeChanges = new(_core, _catalog, _cluster);
        var progress = new OperationProgress(_core);
        _placement = new(_core, _catalog, commit);
        _operations = new(_core, _catalog, commit, _placement, progress);
        _operationCleanup = new(_core, commit, progress);
        _partitionJob = new(_core, _catalog, commit, fences, _placement, this);
        _indexes = new(_core, _catalog, commit);
        _jobs = new(_core, commit);
        var indexJob = new IndexJob(_core, _jobs, fences, new(_core, transactionReads, intentResolver), new(_core, _reads, fixedReads));
        _jobs.Add(IndexJob.Owns, indexJob.StepAsync);
        _alterations = new(_core, _catalog, commit, fences);
        _droppedRequests = new(_core, _catalog, commit, fences, _placement);
        _jobs.Add(new NullCheckJob(_core, fences, fixedReads));
        _quorumRecovery = new(_core, _catalog, commit);
        _backups = new(_core, _catalog, commit, fences, fixedReads, _jobs);
        _droppedTables = new(_core, _catalog, commit, fences);
        _leftBehind = new(_core, _operations);
        _removal = new(_core, transactionReads, intentResolver);
        (_expiryChanges, _expiredRows) = (new(_core, _catalog, commit, fences), new(_core, _removal));
        _jobs.Add(_rowDeletion = new(_core, _catalog, commit, _scans, _removal));
        _survival = new(_core, _cluster);
        var known = new LastKnownRows(_core, fixedReads);
        _explanations = new(_core, _catalog, _cluster, new(_core, fixedReads, known, _scans), new(_core, transactionReads, known));
    }

    /// <summary>Receives changes and slow requests, or null.</summary>
    internal IRequestLog? Log { get; set; }

    public static ITransactionRecovery RecoveryOf(IGatewayHost host) => new TransactionRecovery(new(host));

    /// <summary>
    /// Adds a node to the cluster and returns its id. The joining node calls this through any member. A repeated request with the same
    /// token gets the same answer.
    /// </summary>
    public Task<GeoResult<JoinAnswer>> JoinAsync(JoinRequest join, RequestOptions options, CancellationToken cancellation) =>
        Change("join", join, (options, cancellation), scope => _joins.JoinAsync(scope, join));

    public Task<GeoResult<ClusterInfo>> GetClusterAsync(RequestOptions options, CancellationToken cancellation) =>
        Run("cluster", (options, cancellation), scope => Task.FromResult(scope.Ok(_cluster.Cluster())));

    public Task<GeoResult<Listing<NodeInfo>>> ListNodesAsync(RequestOptions options, CancellationToken cancellation) =>
        Run("nodes", (options, cancellation), scope => Task.FromResult(scope.Ok(_cluster.Nodes())));

    public Task<GeoResult<Listing<LatencyInfo>>> ListLatenciesAsync(RequestOptions options, CancellationToken cancellation) =>
        Run("latencies", (options, cancellation), scope => Task.FromResult(scope.Ok(_cluster.Latencies())));

    public Task<GeoResult<Listing<RangeInfo>>> ListRangesAsync(TableRef? table, RequestOptions options, CancellationToken cancellation) =>
        Run("ranges", (options, cancellation), async scope =>
        {
            if (table is not { } name)
            {
                return scope.Ok(_cluster.Ranges(null));
            }

            var (record, error) = await _catalog.TableToDescribeAsync(scope, name, ReadBound.Strong);
            return record is null ? scope.Fail<Listing<RangeInfo>>(error!) : scope.Ok(_cluster.Ranges(record.Info));
        });

    public Task<GeoResult<Readiness>> GetReadinessAsync(RequestOptions options, CancellationToken cancellation) =>
        Run("readiness", (options, cancellation), async scope => scope.Ok(await _cluster.ReadinessAsync(scope)));

    public Task<GeoResult<RangeInfo>> SplitRangeAsync(
        long range, ImmutableArray<Datum>? at, RequestOptions options, CancellationToken cancellation) =>
        Change(
            "split", new SplitRange(range, at), (options, cancellation),
            scope => _cluster.SplitAsync(scope, range, at));

    public Task<GeoResult<RangeInfo>> TransferLeaderAsync(
        long range, string node, RequestOptions options, CancellationToken cancellation) =>
        Change(
            "transfer-leader", new TransferLeader(range, node), (options, cancellation),
            scope => _cluster.TransferAsync(scope, range, node));

    public Task<GeoResult<NodeInfo>> ChangeNodeAsync(
        string node, NodeLifecycleAction action, bool isWanted, RequestOptions options, CancellationToken cancellation) =>
        Change(
            "change-node", new ChangeNode(node, action, isWanted), (options, cancellation),
            scope => _nodeChanges.ChangeAsync(scope, node, action, isWanted));

    public Task<GeoResult<DatabaseInfo>> CreateDatabaseAsync(DatabaseSpec spec, RequestOptions options, CancellationToken cancellation) =>
        Change(
            "create-database", new CreateDatabase(spec), (options, cancellation),
            scope => _changes.CreateDatabaseAsync(scope, spec, options.IdempotencyKey));

    public Task<GeoResult<DatabaseInfo>> GetDatabaseAsync(string database, RequestOptions options, CancellationToken cancellation) =>
        Run("get-database", (options, cancellation), async scope =>
        {
            var (record, error) = await _catalog.DatabaseAsync(scope, database);
            return record is null ? scope.Fail<DatabaseInfo>(error!) : scope.Ok(_changes.Info(record));
        });

    public Task<GeoResult<Listing<DatabaseInfo>>> ListDatabasesAsync(RequestOptions options, CancellationToken cancellation) =>
        Run("list-databases", (options, cancellation), scope => Task.FromResult(
            scope.Ok(new Listing<DatabaseInfo>([.. _core.View.Databases.Values.Select(_changes.Info)]))));

    public Task<GeoResult<DatabaseInfo>> DropDatabaseAsync(string database, RequestOptions options, CancellationToken cancellation) =>
        Change(
            "drop-database", new DropDatabase(database), (options, cancellation),
            scope => _changes.DropDatabaseAsync(scope, database, options.IdempotencyKey));

    public Task<GeoResult<TableInfo>> CreateTableAsync(
        string database, TableSpec spec, RequestOptions options, CancellationToken cancellation) =>
        Change(
            "create-table", new CreateTable(database, spec), (options, cancellation),
            scope => _changes.CreateTableAsync(scope, database, spec, options.IdempotencyKey));

    public Task<GeoResult<TableInfo>> GetTableAsync(
        TableRef table, ReadBound bound, RequestOptions options, CancellationToken cancellation) =>
        Run("get-table", (options, cancellation), async scope =>
        {
            var (record, error) = await _catalog.TableToDescribeAsync(scope, table, bound);
            return record is null ? scope.Fail<TableInfo>(error!) : scope.Ok(record.Info);
        });

    /// <summary>Returns a table that this node knows, or null. Can be called from any thread, because the view is immutable.</summary>
    public TableInfo? FindTable(TableRef table) => _host.System.FindTable(table)?.Info;

    public Task<GeoResult<Listing<TableInfo>>> ListTablesAsync(string database, RequestOptions options, CancellationToken cancellation) =>
        Run("list-tables", (options, cancellation), async scope =>
        {
            var (record, error) = await _catalog.DatabaseAsync(scope, database);
            return record is null
                ? scope.Fail<Listing<TableInfo>>(error!)
                : scope.Ok(new Listing<TableInfo>(
                    [.. _core.View.Tables.Values.Where(table => table.Info.Database == database).Select(table => table.Info)]));
        });

    public Task<GeoResult<TableInfo>> ChangeTableAsync(
        TableRef table, TableChange change, RequestOptions options, CancellationToken cancellation) =>
        Change(
            "change-table", new ChangeTable(table, change), (options, cancellation),
            scope => _changes.ChangeTableAsync(scope, table, change, options.IdempotencyKey));

    public Task<GeoResult<OperationInfo>> ChangeDatabaseAsync(
        string database, DatabaseChange change, RequestOptions options, CancellationToken cancellation) =>
        Change("change-database", new ChangeDatabase(database, change), (options, cancellation), scope => BeginAsync(
            scope, database, _placement.ChangeDatabaseAsync(scope, database, change, options.IdempotencyKey)));

    public Task<GeoResult<OperationInfo>> MoveTableAsync(
        TableRef table, TableMove move, RequestOptions options, CancellationToken cancellation) =>
        Change("move-table", new MoveTable(table, move), (options, cancellation), scope => BeginAsync(
            scope, table.Database, _placement.MoveTableAsync(scope, table, move, options.IdempotencyKey)));

    public Task<GeoResult<OperationInfo>> WorkOnIndexAsync(
        TableRef table, IndexWork work, RequestOptions options, CancellationToken cancellation) =>
        Change("work-on-index", new WorkOnIndex(table, work), (options, cancellation), scope =>
            _operations.AnswerAsync(scope, _indexes.BeginAsync(scope, table, work, options.IdempotencyKey)));

    public Task<GeoResult<Listing<OperationInfo>>> ListOperationsAsync(RequestOptions options, CancellationToken cancellation) =>
        Run("list-operations", (options, cancellation), scope => Task.FromResult(scope.Ok(_operations.List())));

    public Task<GeoResult<OperationInfo>> GetOperationAsync(string operation, RequestOptions options, CancellationToken cancellation) =>
        Run("get-operation", (options, cancellation), scope => _operations.GetAsync(scope, operation));

    public Task<GeoResult<OperationInfo>> SteerOperationAsync(
        string operation, OperationCommand command, RequestOptions options, CancellationToken cancellation) =>
        Change("steer-operation", new SteerOperation(operation, command), (options, cancellation), scope =>
            _operations.SteerAsync(scope, operation, command, options.IdempotencyKey));

    public Task<GeoResult<LeftBehindPage>> ListLeftBehindAsync(
        string operation, string? page, int rowsMax, RequestOptions options, CancellationToken cancellation) =>
        Run("left-behind", (options, cancellation), scope => _leftBehind.ListAsync(scope, operation, page, rowsMax));

    public Task<GeoResult<SurvivalInfo>> GetSurvivalAsync(RequestOptions options, CancellationToken cancellation) =>
        Run("survival", (options, cancellation), scope => Task.FromResult(scope.Ok(_survival.Report())));

    public void RunJobs()
    {
        _partitionJob.Run();
        _jobs.Run();
        _quorumRecovery.Run();
        _backups.Scheduler.Run();
        _droppedTables.Run();
        _operationCleanup.Run();
    }

    public Task<GeoResult<TableInfo>> DropTableAsync(TableRef table, RequestOptions options, CancellationToken cancellation) =>
        Change(
            "drop-table", new DropTable(table), (options, cancellation),
            scope => _changes.DropTableAsync(scope, table, options.IdempotencyKey));

    public async Task<GeoResult<VersionedRow>> ReadRowAsync(
        TableRef table, ImmutableArray<Datum> key, ReadBound bound, RequestOptions options, CancellationToken cancellation)
    {
        // Hot path, as is WriteRowAsync: do not allocate a closure.
        if (Begin("read-row", options, cancellation, out var scope) is { } invalid)
        {
            return Answered("read-row", scope, scope.Fail<VersionedRow>(invalid));
        }

        GeoResult<VersionedRow> row;
        do
        {
            row = await _reads.ReadAsync(scope, table, key, bound);
            row = scope.RowsToRemove is null ? row : await _removal.RemoveBeforeAnswerAsync(scope, row);
        }
        while (await _core.FollowSchemaAsync(scope, row.Error));
        return Answered("read-row", scope, row);
    }

    public Task<GeoResult<Listing<VersionedRow?>>> ReadRowsAsync(
        TableRef table, ImmutableArray<ImmutableArray<Datum>> keys, ReadBound bound, RequestOptions options,
            CancellationToken cancellation) =>
        Run("read-rows", (options, cancellation), scope => _reads.ReadManyAsync(scope, table, keys, bound));

    public async Task<GeoResult<WriteResult>> WriteRowAsync(
        TableRef table, RowWrite write, RequestOptions options, CancellationToken cancellation)
    {
        if (Begin("write-row", options, cancellation, out var scope) is { } invalid)
        {
            return Answered("write-row", scope, scope.Fail<WriteResult>(invalid));
        }

        GeoResult<WriteResult> written;
        do
        {
            written = await _writes.WriteAsync(scope, table, write, options.IdempotencyKey);
        }
        while (await _core.FollowSchemaAsync(scope, written.Error));
        return Answered("write-row", scope, written);
    }

    public Task<GeoResult<Listing<GeoResult<WriteResult>>>> WriteRowsAsync(
        TableRef table, ImmutableArray<RowWrite> writes, RequestOptions options, CancellationToken cancellation) =>
        Run("write-rows", (options, cancellation), async scope => writes.Length > GeoLimits.BatchWritesMax
            ? scope.Fail<Listing<GeoResult<WriteResult>>>(new(
                GeoErrorKind.TooLarge, "too-many-writes", $"{writes.Length} writes; the limit is {GeoLimits.BatchWritesMax}", "writes"))
            : scope.Ok(new Listing<GeoResult<WriteResult>>(await _writes.WriteManyAsync(scope, table, writes, options.IdempotencyKey))));

    public Task<GeoResult<TransactionResult>> TransactAsync(
        string database, TransactionRequest transaction, RequestOptions options, CancellationToken cancellation) =>
        Run("transact", (options, cancellation), scope =>
            _transactions.RunAsync(scope, database, transaction, options.IdempotencyKey));

    public Task<GeoResult<TransactionBegun>> BeginTransactionAsync(
        string database, TransactionBegin begin, RequestOptions options, CancellationToken cancellation) =>
        Run("begin-transaction", (options, cancellation), scope => _open.BeginAsync(scope, database, begin));

    public Task<GeoResult<TransactionAnswer>> StepTransactionAsync(
        string database, string transaction, TransactionStep step, RequestOptions options, CancellationToken cancellation) =>
        Run("step-transaction", (options, cancellation), scope => _open.StepAsync(scope, database, transaction, step));

    public Task<GeoResult<ChangePage>> ReadChangesAsync(ChangeRequest request, RequestOptions options, CancellationToken cancellation) =>
        Run("read-changes", (options, cancellation), scope => _feeds.ReadAsync(scope, request));

    public Task<GeoResult<Explanation>> ExplainAsync(ExplainRequest request, RequestOptions options, CancellationToken cancellation) =>
        Run("explain", (options, cancellation), scope =>
            _explanations.ExplainAsync(scope, request, options.IdempotencyKey is not null));

    public Task<GeoResult<ScanPage>> ScanAsync(
        TableRef table, ScanRequest scan, ReadBound bound, RequestOptions options, CancellationToken cancellation) =>
        Run("scan", (options, cancellation), scope => _scans.ScanAsync(scope, table, scan, bound));

    // If every node is live, new partitions accept rows when the client gets its answer. Otherwise they do as soon as all nodes are.
    private async Task<GeoResult<OperationInfo>> BeginAsync(RequestState scope, string database, Task<CatalogEnd> change)
    {
        var begun = await _operations.AnswerAsync(scope, change);
        if (begun.IsOk)
        {
            await _partitionJob.OpenAsync(scope, database);
        }

        return begun;
    }

    private async Task<GeoResult<T>> Change<T>(
        string operation, object change, (RequestOptions Options, CancellationToken Cancellation) request,
        Func<RequestState, Task<GeoResult<T>>> work)
        where T : class
    {
        var result = await Run(operation, request, work);
        if (Log is { } log)
        {
            var (name, target) = change is JoinRequest join ? ("joinNode", join.Name) : ChangeNames.Of(change);
            log.Changed(new(name, target ?? "", result.Error?.Code ?? ChangeEntry.Ok, request.Options.Source));
        }

        return result;
    }

    private async Task<GeoResult<T>> Run<T>(
        string operation, (RequestOptions Options, CancellationToken Cancellation) request, Func<RequestState, Task<GeoResult<T>>> work)
        where T : class
    {
        if (Begin(operation, request.Options, request.Cancellation, out var scope) is { } invalid)
        {
            return Answered(operation, scope, scope.Fail<T>(invalid));
        }

        GeoResult<T> result;
        do
        {
            result = await work(scope);
            result = scope.RowsToRemove is null ? result : await _removal.RemoveBeforeAnswerAsync(scope, result);
        }
        while (await _core.FollowSchemaAsync(scope, result.Error));
        return Answered(operation, scope, result);
    }

    private GeoResult<T> Answered<T>(string operation, RequestState scope, GeoResult<T> result)
        where T : class
    {
        var outcome = NodeMetrics.OutcomeOf(result.Error);
        _host.Metrics?.Answered(operation, outcome, result.Meta);
        if (Log is { } log && result.Meta.ElapsedMs >= log.SlowMs)
        {
            log.Slow(scope.Describe(operation, outcome, result.Meta));
        }

        scope.Span.End(_host.Time, outcome, result.Error is { Kind: >= GeoErrorKind.Overloaded }, result.Meta.RoundTrips);
        return result;
    }

    // The session's timestamp raises this node's clock. The node sends its clock with every call, so every leaseholder reads and writes
    // above the timestamp.
    private GeoError? Begin(string operation, RequestOptions options, CancellationToken cancellation, out RequestState scope)
    {
        var session = HlcTimestamp.Zero;
        GeoError? error = null;
        if (options.Timeout <= TimeSpan.Zero || options.Timeout > s_timeoutMax)
        {
            error = new(GeoErrorKind.Invalid, "bad-timeout", "the timeout must be above 0 and at most 60,000 ms", "Geo-Timeout-Ms");
        }
        else if (options.IdempotencyKey is { Length: 0 or > GeoLimits.IdempotencyKeyCharsMax })
        {
            error = new(
                GeoErrorKind.Invalid, "bad-idempotency-key",
                $"an idempotency key must have 1 to {GeoLimits.IdempotencyKeyCharsMax} characters", "Idempotency-Key");
        }
        else if (options.Session is { } text && !TokenKeys.TryOpenSession(_host, text, out session))
        {
            error = TokenKeys.IsBoundKeyUnknown(_host.System)
                ? TokenKeys.NotKnownYet
                : new(GeoErrorKind.Invalid, "bad-session", "the session token is not from this cluster, or was changed", "Geo-Session");
        }
        else if (session > _host.Clock && !_host.TryObserve(session))
        {
            error = new(
                GeoErrorKind.Invalid, "session-ahead",
                $"the session's timestamp {session} is too far ahead of this node's clock {_host.Clock}", "Geo-Session");
        }
        else if (options.Region is { } region && !_host.System.Nodes.Values.Any(node => node.Region == region))
        {
            error = new(GeoErrorKind.Invalid, "unknown-region", $"no node is in the region {DatumText.Quote(region)}", "Geo-Region");
        }

        var caller = options.Trace ?? NodeTraces.Ambient;
        var span = caller is null ? null : NodeTraces.Begin(operation, ActivityKind.Internal, caller.Value, _host);
        scope = new(_host, options, session, cancellation) { Span = span };
        return error;
    }
}
