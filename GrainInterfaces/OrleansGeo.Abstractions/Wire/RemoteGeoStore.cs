using OrleansGeo.Requests;

namespace OrleansGeo.Wire;

/// <summary>
/// The store of a node in another process, over any transport. Exceptions of the transport become errors. For a change, the error says that
/// the outcome is unknown: the change may have been made, and a retry with the same idempotency key returns the outcome. Other requests
/// changed nothing.
/// </summary>
public abstract partial class RemoteGeoStore : IGeoStore
{
    /// <inheritdoc />
    public Task<GeoResult<ClusterInfo>> GetClusterAsync(RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new GetCluster(), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<Listing<NodeInfo>>> ListNodesAsync(RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ListNodes(), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<Listing<RangeInfo>>> ListRangesAsync(TableRef? table, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ListRanges(table), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<Listing<LatencyInfo>>> ListLatenciesAsync(RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ListLatencies(), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<Readiness>> GetReadinessAsync(RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new GetReadiness(), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<RangeInfo>> SplitRangeAsync(
        long range, ImmutableArray<Datum>? at, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new SplitRange(range, at), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<RangeInfo>> TransferLeaderAsync(
        long range, string node, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new TransferLeader(range, node), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<NodeInfo>> ChangeNodeAsync(
        string node, NodeLifecycleAction action, bool isWanted, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ChangeNode(node, action, isWanted), options, cancellation);

    /// <inheritdoc />
    [Obsolete("Use the overload with NodeLifecycleAction.")]
    public Task<GeoResult<NodeInfo>> ChangeNodeAsync(
        string node, NodeWish wish, bool isWanted, RequestOptions options, CancellationToken cancellation) =>
        ChangeNodeAsync(node, (NodeLifecycleAction)wish, isWanted, options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<DatabaseInfo>> CreateDatabaseAsync(DatabaseSpec spec, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new CreateDatabase(spec), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<DatabaseInfo>> GetDatabaseAsync(string database, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new GetDatabase(database), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<Listing<DatabaseInfo>>> ListDatabasesAsync(RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ListDatabases(), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<DatabaseInfo>> DropDatabaseAsync(string database, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new DropDatabase(database), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<TableInfo>> CreateTableAsync(
        string database, TableSpec spec, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new CreateTable(database, spec), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<TableInfo>> GetTableAsync(
        TableRef table, ReadBound bound, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new GetTable(table, bound), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<Listing<TableInfo>>> ListTablesAsync(string database, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ListTables(database), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<TableInfo>> ChangeTableAsync(
        TableRef table, TableChange change, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ChangeTable(table, change), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<OperationInfo>> ChangeDatabaseAsync(
        string database, DatabaseChange change, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ChangeDatabase(database, change), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<OperationInfo>> MoveTableAsync(
        TableRef table, TableMove move, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new MoveTable(table, move), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<OperationInfo>> WorkOnIndexAsync(
        TableRef table, IndexWork work, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new WorkOnIndex(table, work), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<Listing<OperationInfo>>> ListOperationsAsync(RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ListOperations(), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<OperationInfo>> GetOperationAsync(string operation, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new GetOperation(operation), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<OperationInfo>> SteerOperationAsync(
        string operation, OperationCommand command, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new SteerOperation(operation, command), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<LeftBehindPage>> ListLeftBehindAsync(
        string operation, string? page, int rowsMax, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ListLeftBehind(operation, page, rowsMax), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<SurvivalInfo>> GetSurvivalAsync(RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new GetSurvival(), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<TableInfo>> DropTableAsync(TableRef table, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new DropTable(table), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<VersionedRow>> ReadRowAsync(
        TableRef table, ImmutableArray<Datum> key, ReadBound bound, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ReadRow(table, key, bound), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<Listing<VersionedRow?>>> ReadRowsAsync(
        TableRef table, ImmutableArray<ImmutableArray<Datum>> keys, ReadBound bound, RequestOptions options,
            CancellationToken cancellation) =>
        AskAsync(new ReadRows(table, keys, bound), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<WriteResult>> WriteRowAsync(
        TableRef table, RowWrite write, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new WriteRow(table, write), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<Listing<GeoResult<WriteResult>>>> WriteRowsAsync(
        TableRef table, ImmutableArray<RowWrite> writes, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new WriteRows(table, writes), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<TransactionResult>> TransactAsync(
        string database, TransactionRequest transaction, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new Transact(database, transaction), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<TransactionBegun>> BeginTransactionAsync(
        string database, TransactionBegin begin, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new BeginTransaction(database, begin), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<TransactionAnswer>> StepTransactionAsync(
        string database, string transaction, TransactionStep step, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new StepTransaction(database, transaction, step), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<ScanPage>> ScanAsync(
        TableRef table, ScanRequest scan, ReadBound bound, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new Scan(table, scan, bound), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<Explanation>> ExplainAsync(ExplainRequest request, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new Explain(request), options, cancellation);

    /// <summary>Sends a request to <see cref="StoreWire.AnswerAsync"/> of a node and returns the response.</summary>
    /// <param name="area">The part of the store that handles the request.</param>
    /// <param name="subject">What the request is about: the table as <c>database/table</c>, the database, or an empty string.</param>
    /// <param name="request">The request.</param>
    /// <param name="cancellation">Ends the wait. The request may still be executed.</param>
    protected abstract Task<byte[]> SendAsync(StoreArea area, string subject, byte[] request, CancellationToken cancellation);

    private async Task<GeoResult<T>> AskAsync<T>(StoreRequest<T> request, RequestOptions options, CancellationToken cancellation)
        where T : class
    {
        var bytes = StoreWire.EncodeRequest(request, options);
        try
        {
            var answer = await SendAsync(request.Operation.Area, request.Subject, bytes, cancellation);
            return StoreWire.ReadAnswer(answer, request.Operation.ReadResult);
        }
        catch (Exception failure)
        {
            return request.Unanswered(failure);
        }
    }
}
