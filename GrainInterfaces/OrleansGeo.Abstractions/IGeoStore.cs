using OrleansGeo.Requests;

namespace OrleansGeo;

/// <summary>
/// All operations on a cluster, through one of its nodes. The store of a node, the Orleans client and the REST interface pass the same
/// conformance tests. Errors of callers and failures of the cluster are returned, not thrown. The outcome of a cancelled write is unknown.
/// </summary>
public partial interface IGeoStore
{
    /// <summary>Returns the cluster as the called node sees it.</summary>
    Task<GeoResult<ClusterInfo>> GetClusterAsync(RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new GetCluster(), options, cancellation);

    /// <summary>Returns all nodes.</summary>
    Task<GeoResult<Listing<NodeInfo>>> ListNodesAsync(RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ListNodes(), options, cancellation);

    /// <summary>Returns all ranges, or those of one table.</summary>
    Task<GeoResult<Listing<RangeInfo>>> ListRangesAsync(TableRef? table, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ListRanges(table), options, cancellation);

    /// <summary>Returns the round-trip times that the called node has measured.</summary>
    Task<GeoResult<Listing<LatencyInfo>>> ListLatenciesAsync(RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ListLatencies(), options, cancellation);

    /// <summary>Returns whether the called node reaches a leaseholder of every range that it knows.</summary>
    Task<GeoResult<Readiness>> GetReadinessAsync(RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new GetReadiness(), options, cancellation);

    /// <summary>Splits a range at a row key of its table, or near its middle if the key is null. Returns the left half.</summary>
    Task<GeoResult<RangeInfo>> SplitRangeAsync(
        long range, ImmutableArray<Datum>? at, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new SplitRange(range, at), options, cancellation);

    /// <summary>Moves the lease of a range to a voter on the given node.</summary>
    Task<GeoResult<RangeInfo>> TransferLeaderAsync(long range, string node, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new TransferLeader(range, node), options, cancellation);

    /// <summary>
    /// Drains or decommissions a node, or takes that back. Returns when every live node knows the change. A node whose replicas the other
    /// nodes cannot take over is not decommissioned, and the error says what is missing. A node that has left can be stopped; the cluster
    /// then forgets it.
    /// </summary>
    Task<GeoResult<NodeInfo>> ChangeNodeAsync(
        string node, NodeLifecycleAction action, bool isWanted, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ChangeNode(node, action, isWanted), options, cancellation);

    /// <summary>
    /// Gives the one restart permit of the cluster to a node, or takes it back. It is refused with <c>restart-not-safe</c> while another
    /// node holds it, or a range would lack a second voter. It ends when the node has restarted, or after ten minutes.
    /// </summary>
    Task<GeoResult<NodeInfo>> ChangeRestartPermitAsync(
        string node, bool isWanted, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ChangeRestartPermit(node, isWanted), options, cancellation);

    /// <summary>Creates a database. Returns it when every live node knows it.</summary>
    Task<GeoResult<DatabaseInfo>> CreateDatabaseAsync(DatabaseSpec spec, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new CreateDatabase(spec), options, cancellation);

    /// <summary>Returns a database by name.</summary>
    Task<GeoResult<DatabaseInfo>> GetDatabaseAsync(string database, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new GetDatabase(database), options, cancellation);

    /// <summary>Returns all databases, sorted by name.</summary>
    Task<GeoResult<Listing<DatabaseInfo>>> ListDatabasesAsync(RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ListDatabases(), options, cancellation);

    /// <summary>Drops a database, which must have no tables.</summary>
    Task<GeoResult<DatabaseInfo>> DropDatabaseAsync(string database, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new DropDatabase(database), options, cancellation);

    /// <summary>Creates a table. Returns it when every live node knows it and its range has a leaseholder.</summary>
    Task<GeoResult<TableInfo>> CreateTableAsync(string database, TableSpec spec, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new CreateTable(database, spec), options, cancellation);

    /// <summary>
    /// Returns a table by name. If the called node does not know the table, it reads the system range before it answers that there is none.
    /// With a stale <paramref name="bound"/> it uses only its own copy of the catalog.
    /// </summary>
    Task<GeoResult<TableInfo>> GetTableAsync(TableRef table, ReadBound bound, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new GetTable(table, bound), options, cancellation);

    /// <summary>Returns all tables of a database, sorted by name.</summary>
    Task<GeoResult<Listing<TableInfo>>> ListTablesAsync(string database, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ListTables(database), options, cancellation);

    /// <summary>Changes a table.</summary>
    Task<GeoResult<TableInfo>> ChangeTableAsync(
        TableRef table, TableChange change, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ChangeTable(table, change), options, cancellation);

    /// <summary>
    /// Changes the regions and the survival goal of a database. Returns when every live node knows the change. The operation then shows the
    /// progress of moving the data.
    /// </summary>
    Task<GeoResult<OperationInfo>> ChangeDatabaseAsync(
        string database, DatabaseChange change, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ChangeDatabase(database, change), options, cancellation);

    /// <summary>Changes the locality and the survival goal of a table, like <see cref="ChangeDatabaseAsync"/> for a database.</summary>
    Task<GeoResult<OperationInfo>> MoveTableAsync(
        TableRef table, TableMove move, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new MoveTable(table, move), options, cancellation);

    /// <summary>
    /// Adds, removes or verifies a secondary index, while the table remains in use. Returns when every live node knows the change. The
    /// operation then shows the progress and the findings.
    /// </summary>
    Task<GeoResult<OperationInfo>> WorkOnIndexAsync(
        TableRef table, IndexWork work, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new WorkOnIndex(table, work), options, cancellation);

    /// <summary>Returns the operations that are running or ended within the last day, newest first.</summary>
    Task<GeoResult<Listing<OperationInfo>>> ListOperationsAsync(RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ListOperations(), options, cancellation);

    /// <summary>Returns an operation by its id.</summary>
    Task<GeoResult<OperationInfo>> GetOperationAsync(string operation, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new GetOperation(operation), options, cancellation);

    /// <summary>Pauses, resumes or cancels a running operation.</summary>
    Task<GeoResult<OperationInfo>> SteerOperationAsync(
        string operation, OperationCommand command, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new SteerOperation(operation, command), options, cancellation);

    /// <summary>
    /// Returns the writes that are missing in the ranges that an operation recovered (<see cref="OperationInfo.StartedAnew"/>), from the
    /// nodes that have them.
    /// </summary>
    /// <param name="operation">The operation.</param>
    /// <param name="page"><see cref="LeftBehindPage.Next"/> of the previous page; null for the first page.</param>
    /// <param name="rowsMax">The maximum number of writes in the page. It may have fewer.</param>
    /// <param name="options">The options of the request.</param>
    /// <param name="cancellation">Cancels the request.</param>
    Task<GeoResult<LeftBehindPage>> ListLeftBehindAsync(
        string operation, string? page, int rowsMax, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ListLeftBehind(operation, page, rowsMax), options, cancellation);

    /// <summary>Returns which failures the cluster can survive now without an outage or data loss, as the called node sees it.</summary>
    Task<GeoResult<SurvivalInfo>> GetSurvivalAsync(RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new GetSurvival(), options, cancellation);

    /// <summary>Drops a table and its rows.</summary>
    Task<GeoResult<TableInfo>> DropTableAsync(TableRef table, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new DropTable(table), options, cancellation);

    /// <summary>Returns a row, or the error that there is none.</summary>
    Task<GeoResult<VersionedRow>> ReadRowAsync(
        TableRef table, ImmutableArray<Datum> key, ReadBound bound, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ReadRow(table, key, bound), options, cancellation);

    /// <summary>Returns rows at one timestamp, in the order of the keys; null for each key without a row.</summary>
    Task<GeoResult<Listing<VersionedRow?>>> ReadRowsAsync(
        TableRef table, ImmutableArray<ImmutableArray<Datum>> keys, ReadBound bound, RequestOptions options,
        CancellationToken cancellation) =>
        AskAsync(new ReadRows(table, keys, bound), options, cancellation);

    /// <summary>Writes a row.</summary>
    Task<GeoResult<WriteResult>> WriteRowAsync(TableRef table, RowWrite write, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new WriteRow(table, write), options, cancellation);

    /// <summary>Writes rows independently of each other. Returns the outcome of each, in the same order.</summary>
    Task<GeoResult<Listing<GeoResult<WriteResult>>>> WriteRowsAsync(
        TableRef table, ImmutableArray<RowWrite> writes, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new WriteRows(table, writes), options, cancellation);

    /// <summary>
    /// Executes a transaction over rows of any tables of a database. It is atomic, and the server retries it after conflicts. If a
    /// condition does not hold, the error is <see cref="GeoErrorKind.PreconditionFailed"/> and names it. With an idempotency key, the
    /// transaction takes effect at most once, even if the request is repeated through other nodes.
    /// </summary>
    Task<GeoResult<TransactionResult>> TransactAsync(
        string database, TransactionRequest transaction, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new Transact(database, transaction), options, cancellation);

    /// <summary>
    /// Begins a transaction that stays open over several requests. All its reads see one timestamp. The called node keeps its writes in
    /// memory until it commits. It locks nothing before that.
    /// </summary>
    Task<GeoResult<TransactionBegun>> BeginTransactionAsync(
        string database, TransactionBegin begin, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new BeginTransaction(database, begin), options, cancellation);

    /// <summary>
    /// Executes one step of an open transaction, through any node. Only one step may run at a time. If other transactions have changed rows
    /// that this one read, it ends with a retryable <see cref="GeoErrorKind.Conflict"/> whose code is <c>transaction-conflict</c>. With an
    /// idempotency key, a repeated last step is executed only once.
    /// </summary>
    /// <param name="database">The database of the transaction.</param>
    /// <param name="transaction">The id of the transaction, from <see cref="TransactionBegun.Id"/>.</param>
    /// <param name="step">The step.</param>
    /// <param name="options">The options of this step.</param>
    /// <param name="cancellation">Cancels the request. The step may still be executed.</param>
    Task<GeoResult<TransactionAnswer>> StepTransactionAsync(
        string database, string transaction, TransactionStep step, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new StepTransaction(database, transaction, step), options, cancellation);

    /// <summary>
    /// Predicts the steps and the cost of a request without executing it. With an idempotency key, the prediction is for a request that has
    /// one. The key itself is not used up.
    /// </summary>
    Task<GeoResult<Explanation>> ExplainAsync(ExplainRequest request, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new Explain(request), options, cancellation);

    /// <summary>Returns a page of rows in key order, at one timestamp.</summary>
    Task<GeoResult<ScanPage>> ScanAsync(
        TableRef table, ScanRequest scan, ReadBound bound, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new Scan(table, scan, bound), options, cancellation);

    private Task<GeoResult<T>> AskAsync<T>(StoreRequest<T> request, RequestOptions options, CancellationToken cancellation)
        where T : class
    {
        if (this is not IForwardingStore store)
        {
            throw new NotSupportedException($"{GetType().Name} does not implement {request.GetType().Name}Async");
        }

        return store.AskAsync(request, options, cancellation);
    }
}

/// <summary>Limits of requests, and how long results are kept.</summary>
public static class GeoLimits
{
    /// <summary>The maximum size of an encoded key, in bytes.</summary>
    public const int KeyBytesMax = 4 * 1024;

    /// <summary>The size of an encoded row that every cluster accepts, in bytes. See also <see cref="LargeRowBytesMax"/>.</summary>
    /// <remarks>It never changes, because the providers for Orleans divide stored values by it.</remarks>
    public const int RowBytesMax = 1024 * 1024;

    /// <summary>The maximum size of an encoded row, in bytes, once the cluster version is 3.</summary>
    public const int LargeRowBytesMax = 4 * 1024 * 1024;

    /// <summary>The maximum number of rows in a page.</summary>
    public const int PageRowsMax = 10_000;

    /// <summary>The maximum size of a page, in bytes.</summary>
    public const int PageBytesMax = 4 * 1024 * 1024;

    /// <summary>The maximum length of the name of a database, table or column.</summary>
    public const int NameCharsMax = 63;

    /// <summary>The maximum number of columns of a table.</summary>
    public const int ColumnsMax = 256;

    /// <summary>The maximum number of columns of a primary key or index.</summary>
    public const int KeyColumnsMax = 16;

    /// <summary>The maximum number of secondary indexes of a table.</summary>
    public const int IndexesMax = 32;

    /// <summary>The maximum number of checks of a table.</summary>
    public const int ChecksMax = 100;

    /// <summary>The maximum number of foreign keys of a table.</summary>
    public const int ForeignKeysMax = 100;

    /// <summary>The maximum number of levels through which the actions of foreign keys pass a change on.</summary>
    public const int CascadeDepthMax = 1_000;

    /// <summary>The maximum size of the expressions of all checks, defaults and indexes of a table, in bytes.</summary>
    public const int ExpressionBytesMax = 32 * 1024;

    /// <summary>The maximum number of rows that the verification of an index reports as inconsistent.</summary>
    public const int IndexFindingsMax = 20;

    /// <summary>The maximum number of reads of a transaction, and the same for conditions and for writes.</summary>
    public const int TransactionStepsMax = 1_000;

    /// <summary>The maximum size of the keys and values that a transaction writes, in bytes.</summary>
    public const int TransactionBytesMax = 16 * 1024 * 1024;

    /// <summary>The maximum number of rows that an open transaction reads, and the same for spans.</summary>
    public const int TransactionReadsMax = 10_000;

    /// <summary>The maximum number of savepoints of an open transaction.</summary>
    public const int SavepointsMax = 100;

    /// <summary>The default idle timeout of an open transaction.</summary>
    public static readonly TimeSpan IdleTimeoutDefault = TimeSpan.FromSeconds(30);

    /// <summary>The maximum idle timeout of an open transaction.</summary>
    public static readonly TimeSpan IdleTimeoutMax = TimeSpan.FromMinutes(10);

    /// <summary>The shortest time for which a table can keep old versions. Retries of requests and idle transactions need them.</summary>
    public static readonly TimeSpan KeepVersionsMin = TimeSpan.FromMinutes(10);

    /// <summary>The longest time for which a table can keep old versions.</summary>
    public static readonly TimeSpan KeepVersionsMax = TimeSpan.FromDays(365);

    /// <summary>The maximum number of former names of a table, and of a column.</summary>
    public const int FormerNamesMax = 8;

    /// <summary>The maximum number of running operations.</summary>
    public const int OperationsMax = 100;

    /// <summary>The maximum number of ended operations that are kept.</summary>
    public const int EndedOperationsMax = 200;

    /// <summary>How long an ended operation is kept.</summary>
    public static readonly TimeSpan OperationsKept = TimeSpan.FromDays(1);

    /// <summary>The maximum number of reasons in the result of <see cref="IGeoStore.GetSurvivalAsync"/>.</summary>
    public const int ShortfallsMax = 50;

    /// <summary>The maximum number of writes in a batch.</summary>
    public const int BatchWritesMax = 1_000;

    /// <summary>The maximum length of an idempotency key, in characters.</summary>
    public const int IdempotencyKeyCharsMax = 128;
}
