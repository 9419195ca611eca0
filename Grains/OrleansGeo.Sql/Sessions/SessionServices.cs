using OrleansGeo.Reports;
using OrleansGeo.Requests;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Running;

namespace OrleansGeo.Sql.Sessions;

/// <summary>All parts of SQL in one gateway: those that run statements, and those that keep connections.</summary>
internal sealed class SessionServices : SqlServices
{
    private readonly ProcessIds _pids;
    private readonly SessionSignals _signals;

    /// <inheritdoc cref="SqlServices(GatewayServices, RowServices, IGeoStore, Func{IRequestLog})"/>
    public SessionServices(GatewayServices core, RowServices rows, IGeoStore gateway, Func<IRequestLog?> log)
        : base(core, rows, gateway, log)
    {
        _pids = new(core);
        (Connections, Descriptions) = (new(core, _pids), new(this));
        (Temporary, _signals) = (new(core, Connections, TemporaryStores), new(core, Connections));
        core.DatabaseUse.AddHolder(Connections.AreAnyIn);
        core.Advisory.EndConnection = _signals.End;
    }

    public OpenConnections Connections { get; }

    public TemporarySessions Temporary { get; }

    public Descriptions Descriptions { get; }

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
        SessionQueries.AddTo(handlers, Core);
        handlers.Add<GetNodeSessions, NodeSessions>("node-sessions", new LocalSessions(Core, Connections, _pids).ReportAsync);
        handlers.AddLocal<SignalSession, SqlCancelAnswer>("signal-session", _signals.Signal);
        handlers.AddLocal<CancelRequests, SqlCancelAnswer>("cancel-requests", _signals.Cancel);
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
}
