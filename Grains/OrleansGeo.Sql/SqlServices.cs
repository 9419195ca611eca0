using OrleansGeo.Requests;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>The parts of SQL in one gateway, which requests and connections share.</summary>
internal sealed class SqlServices
{
    private readonly IGeoStore _gateway;
    private readonly Func<IRequestLog?> _log;
    private readonly DefinitionRunner _definitions;
    private readonly ProcessIds _pids;

    /// <summary>Creates the parts.</summary>
    /// <param name="core">The services of the gateway.</param>
    /// <param name="rows">Its parts for rows.</param>
    /// <param name="gateway">Executes changes of the schema.</param>
    /// <param name="log">Returns the audit log, or null.</param>
    public SqlServices(GatewayServices core, RowServices rows, IGeoStore gateway, Func<IRequestLog?> log)
    {
        (Core, Rows, _gateway, _log) = (core, rows, gateway, log);
        Planning = new(core.Host);
        (Scripts, Samples) = (new(Planning), new(core));
        Preparer = new(core, Planning, Scripts, Samples, rows.Catalog, rows.FixedReads);
        (_definitions, Discards, Streams) = (new(this), new(core), new(this));
        (Records, Blocks, TableLocks) = (new(core, rows), new(this), new(core));
        _pids = new(core);
        (Connections, Truncations) = (new(core, _pids), new(log));
        (RecentCommits, Drafts, Descriptions, Snapshots) = (new(core), new(core, rows), new(this), new(core));
        Statements = new(core.Host.Self.Region);
        core.DatabaseUse.AddHolder(Connections.AreAnyIn);
        Temporary = new(core, Connections);
        core.BeginTriggers = (scope, transaction) => new WriteTriggers(this, scope, transaction);
    }

    public GatewayServices Core { get; }

    public RowServices Rows { get; }

    public PlanningThreads Planning { get; }

    public KeptScripts Scripts { get; }

    public KeptSamples Samples { get; }

    public Preparer Preparer { get; }

    public NodeMemory Memory => Core.Memory;

    public RequestRecords Records { get; }

    public OpenBlocks Blocks { get; }

    public RecentCommits RecentCommits { get; }

    public SnapshotTimestamps Snapshots { get; }

    public OpenConnections Connections { get; }

    public TemporarySessions Temporary { get; }

    public TruncateAudit Truncations { get; }

    public BlockDiscards Discards { get; }

    public TableLocks TableLocks { get; }

    public ResultStreams Streams { get; }

    public DraftServices Drafts { get; }

    public Descriptions Descriptions { get; }

    public StatementStatistics Statements { get; }

    /// <summary>Returns a slow request with the application of its connection, if its answer is that of a batch.</summary>
    public static SlowRequest WithApplication(SlowRequest slow, object? answer) =>
        slow.Statement is { } statement && answer is SqlBatchAnswer batch
        && new SessionState(batch.Session)["application_name"] is [_, ..] name
            ? slow with { Statement = statement with { Application = NameLength.Truncate(name) } }
            : slow;

    public void AddTo(RequestHandlers handlers)
    {
        new StatisticsRequests(Core, Rows.Catalog, Statements).AddTo(handlers);
        handlers.Add<ExecuteSql, SqlResults>("sql", new SqlRequests(this).ExecuteAsync);
        handlers.Add<CancelSql, SqlCancelAnswer>("sql-cancel", Connections.CancelAsync);
        SessionQueries.AddTo(handlers, Core, Connections, _pids);
        var (resets, lookups) = (new PoolResets(this), new LookupBatches(this));
        handlers.AddPooled("sql-batch", (RequestState scope, ExecuteSqlBatch request) => request.Batch switch
        {
            { Session.Link: null } => new(scope.Fail<SqlBatchAnswer>(SqlErrors.WithState(SqlSessionLink.Missing))),
            { IsReset: true } => resets.RunAsync(scope, request),
            _ when lookups.Take(scope, request) is { } lookup => lookups.RunAsync(scope, request, lookup),
            _ => new BatchRun(this, scope, request).RunAsync(),
        });
        handlers.Add<FetchSqlRows, SqlResult>("sql-fetch", Streams.FetchAsync);
        handlers.Add<StepSqlBlock, SqlStepAnswer>("sql-step", Blocks.AnswerAsync);
        handlers.Add<StepSqlBlockWithReads, SqlStepAnswer>("sql-step", Blocks.AnswerWithReadsAsync);
        handlers.Add<DescribeSql, SqlDescription>("sql-describe", Descriptions.DescribeAsync);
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
        return new(store, request.Scope, request.Whole.Database, key) { Connection = request.Whole.Sql.Connection };
    }

    /// <summary>Cancels an operation that a statement has begun. Its caller needs no right for the whole cluster.</summary>
    public Task<GeoResult<OperationInfo>> CancelOperationAsync(string id, RequestOptions options) =>
        _gateway.SteerOperationAsync(id, OperationCommand.Cancel, options, CancellationToken.None);

    /// <summary>Adds changes that were made in a draft to the audit log, with the error of their statement or null.</summary>
    public void Audit(ImmutableArray<AuditName> changes, GeoError? error, RequestState scope)
    {
        foreach (var (operation, target) in changes)
        {
            _log()?.Changed(new(operation, target, error?.Code ?? ChangeEntry.Ok, scope.Options.Source));
        }
    }
}
