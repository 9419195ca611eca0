using OrleansGeo.Requests;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>The parts of SQL in one gateway, which requests and connections share.</summary>
internal sealed class SqlServices
{
    private readonly IGeoStore _gateway;
    private readonly Func<IRequestLog?> _log;
    private readonly DefinitionRunner _definitions;

    /// <summary>Creates the parts.</summary>
    /// <param name="core">The services of the gateway.</param>
    /// <param name="rows">Its parts for rows.</param>
    /// <param name="gateway">Executes changes of the schema.</param>
    /// <param name="log">Returns the audit log, or null.</param>
    public SqlServices(GatewayServices core, RowServices rows, IGeoStore gateway, Func<IRequestLog?> log)
    {
        (Core, Rows, _gateway, _log) = (core, rows, gateway, log);
        Preparer = new(core, rows.Catalog, rows.FixedReads);
        (_definitions, Discards, Streams) = (new(core), new(core), new(this));
        (Transactions, Blocks, TableLocks) = (new(core, rows, Preparer, Memory), new(this), new(core, rows.Catalog));
        (Connections, Truncations) = (new(core), new(core, log));
        core.DatabaseUse.AddHolder((scope, database) => Connections.AreAnyIn(scope, database) || Blocks.AreAnyIn(database));
    }

    public GatewayServices Core { get; }

    public RowServices Rows { get; }

    public Preparer Preparer { get; }

    public SharedLimit Memory { get; } = SharedLimit.OfMemory();

    public RunningRequests Running { get; } = new();

    public TransactionRunner Transactions { get; }

    public OpenBlocks Blocks { get; }

    public BusyConnections Connections { get; }

    public TruncateAudit Truncations { get; }

    public BlockDiscards Discards { get; }

    public TableLocks TableLocks { get; }

    public ResultStreams Streams { get; }

    public void AddTo(RequestHandlers handlers)
    {
        handlers.Add<ExecuteSql, SqlResults>("sql", new SqlRequests(this).ExecuteAsync);
        var batches = new CancelableBatches(Core);
        handlers.Add<CancelSql, SqlCancelAnswer>("sql-cancel", batches.CancelAsync);
        handlers.Add("sql-batch", (RequestState scope, ExecuteSqlBatch request) => Running.RunAsync(
            scope, () => batches.RunAsync(scope, new BatchRun(this, scope, request).RunAsync),
            isAdmitted: request.Batch.Session.Block is { Transaction: not null } or { TableLocks: not null }));
        handlers.Add("sql-fetch", (RequestState scope, FetchSqlRows request) =>
            batches.RunAsync(scope, () => Streams.FetchAsync(scope, request)));
        handlers.Add("sql-step", (RequestState scope, StepSqlBlock request) =>
            Running.RunAsync(scope, () => Blocks.AnswerAsync(scope, request), isAdmitted: request.Step.Number > 0));
        handlers.Add("sql-describe", (RequestState scope, DescribeSql request) =>
            Running.RunAsync(scope, () => new Descriptions(this).DescribeAsync(scope, request)));
    }

    /// <summary>
    /// Executes a statement about the catalog with the rights of its caller. See <see cref="DefinitionRunner.RunAsync"/>.
    /// </summary>
    public Task<SqlResult> DefineAsync(PartRequest request, DefinitionStatement statement) =>
        _definitions.RunAsync(DefinitionOf(request), statement);

    public DefinitionRequest DefinitionOf(PartRequest request)
    {
        var store = new CallerStore(_gateway, request.Whole, request.Scope.Options.Source, _log());
        var key = request.Name.IsSome ? Convert.ToHexStringLower(request.Name.Id.AsSpan()) : null;
        return new(store, request.Scope, request.Whole.Database, key);
    }

    /// <summary>Returns null if all nodes understand the writes of SQL.</summary>
    public ValueTask<GeoError?> RefusalOfVersionAsync(RequestState scope) =>
        Core.RequireVersionAsync(scope, ClusterVersion.TaggedFields, "a statement of SQL writes", "sql");
}
