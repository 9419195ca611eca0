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
        Scripts = new(core.Host);
        Preparer = new(core, Scripts, rows.Catalog, rows.FixedReads);
        (_definitions, Discards, Streams) = (new(core), new(core), new(this));
        (Transactions, Blocks, TableLocks) = (new(core, rows, Preparer, Memory), new(this), new(core, rows.Catalog));
        (Connections, Batches, Truncations) = (new(core), new(core), new(core, log));
        RecentCommits = new(core);
        core.DatabaseUse.AddHolder(Connections.AreAnyIn);
    }

    public GatewayServices Core { get; }

    public RowServices Rows { get; }

    public KeptScripts Scripts { get; }

    public Preparer Preparer { get; }

    public SharedLimit Memory { get; } = SharedLimit.OfMemory();

    public CancelableBatches Batches { get; }

    public TransactionRunner Transactions { get; }

    public OpenBlocks Blocks { get; }

    public RecentCommits RecentCommits { get; }

    public BusyConnections Connections { get; }

    public TruncateAudit Truncations { get; }

    public BlockDiscards Discards { get; }

    public TableLocks TableLocks { get; }

    public ResultStreams Streams { get; }

    public void AddTo(RequestHandlers handlers)
    {
        var running = new RunningRequests();
        handlers.Add("sql", running.Limit<ExecuteSql, SqlResults>(new SqlRequests(this).ExecuteAsync));
        handlers.Add<CancelSql, SqlCancelAnswer>("sql-cancel", Batches.CancelAsync);
        handlers.Add("sql-batch", running.Limit<ExecuteSqlBatch, SqlBatchAnswer>(
            (scope, request) => new BatchRun(this, scope, request).RunAsync(),
            isAdmitted: static request => request.Batch.Session.Block is { Transaction: not null } or { TableLocks: not null }));
        handlers.Add<FetchSqlRows, SqlResult>("sql-fetch", Streams.FetchAsync);
        handlers.Add("sql-step", running.Limit<StepSqlBlock, SqlStepAnswer>(Blocks.AnswerAsync, static request => request.Step.Number > 0));
        handlers.Add("sql-step", running.Limit<StepSqlBlockWithReads, SqlStepAnswer>(
            Blocks.AnswerWithReadsAsync, static request => request.Step.Number > 0));
        handlers.Add("sql-describe", running.Limit<DescribeSql, SqlDescription>(new Descriptions(this).DescribeAsync));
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
