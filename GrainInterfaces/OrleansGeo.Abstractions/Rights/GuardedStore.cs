using OrleansGeo.Reports;
using OrleansGeo.Requests;

namespace OrleansGeo.Rights;

/// <summary>The store for one caller. It executes only requests for which the caller has the right.</summary>
internal abstract class GuardedStore(IGeoStore store) : IForwardingStore
{
    /// <summary>The caller, for logs.</summary>
    protected abstract RequestSource? Source { get; }

    /// <summary>The audit log, if there is one.</summary>
    protected abstract IRequestLog? Log { get; }

    /// <summary>Removes the parts of an operation that can name rows.</summary>
    public static OperationInfo WithoutRows(OperationInfo info) => info with
    {
        Findings = [],
        Failure = info.Failure is null ? null : "hidden, because it names rows that this caller may not read",
    };

    public Task<GeoResult<TransactionBegun>> BeginTransactionAsync(
        string database, TransactionBegin begin, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new BeginTransaction(database, WithCaller(begin)), options, cancellation);

    public async Task<GeoResult<Listing<OperationInfo>>> ListOperationsAsync(RequestOptions options, CancellationToken cancellation)
    {
        var found = await AskAsync(new ListOperations(), options, cancellation);
        return found.IsOk ? found with { Value = new([.. found.Value.Items.Select(Visible)]) } : found;
    }

    public async Task<GeoResult<OperationInfo>> GetOperationAsync(string operation, RequestOptions options, CancellationToken cancellation)
    {
        var found = await AskAsync(new GetOperation(operation), options, cancellation);
        return found.IsOk ? found with { Value = Visible(found.Value) } : found;
    }

    public Task<GeoResult<T>> AskAsync<T>(StoreRequest<T> request, RequestOptions options, CancellationToken cancellation)
        where T : class
    {
        if (TemporaryClaims.IsMadeBy(request))
        {
            return Task.FromResult(new GeoResult<T>(null, TemporaryClaims.Refusal, ResponseMeta.Local()));
        }

        var needed = request.Right;
        if (Has(needed))
        {
            var answer = ((StoreRequest<T>)Limited(request)).CallAsync(store, options with { Source = Source }, cancellation);
            return request is ListNodeReports or GetNodeReport ? WithoutHiddenStatementsAsync(answer) : answer;
        }

        return Task.FromResult(new GeoResult<T>(null, RefusalOf(needed, request.Audited), ResponseMeta.Local()));
    }

    /// <summary>Returns null if the caller has a right. Otherwise the refusal of a change is audited.</summary>
    public GeoError? RefusalOf(StoreRight needed, AuditName? change)
    {
        if (Has(needed))
        {
            return null;
        }

        if (change is { } name)
        {
            Log?.Changed(new(name.Operation, name.Target, StoreRight.RefusalCode, Source));
        }

        return new(GeoErrorKind.Invalid, StoreRight.RefusalCode, Refuse(needed));
    }

    /// <summary>Returns whether the caller has a right.</summary>
    protected abstract bool Has(StoreRight needed);

    /// <summary>Called when a request is refused. Returns the message for the caller.</summary>
    protected abstract string Refuse(StoreRight needed);

    /// <summary>Names the caller whose quota a new transaction uses.</summary>
    protected abstract TransactionBegin WithCaller(TransactionBegin begin);

    // Only the node finds out which rights statements need.
    private object Limited(object request) => request switch
    {
        ExecuteSql { Sql: var sql } one when WithCaller(new()) is var begin => one with
        {
            Sql = sql with { Rights = sql.Rights.LimitedTo(one.Database, Has), Caller = begin.Caller, CallerOpenMax = begin.CallerOpenMax },
        },
        ExecuteSqlBatch { Batch: var batch } one when WithCaller(new()) is var begin => one with
        {
            Batch = batch with
            {
                Rights = batch.Rights.LimitedTo(one.Database, Has),
                Caller = begin.Caller,
                CallerOpenMax = begin.CallerOpenMax,
            },
        },
        StepSqlBlock one => one with { Statements = Limited(one.Database, one.Statements), Step = Limited(one.Step) },
        StepSqlBlockWithReads one => one with { Statements = Limited(one.Database, one.Statements), Step = Limited(one.Step) },
        _ => request,
    };

    private ImmutableArray<Sql.SqlText> Limited(string database, ImmutableArray<Sql.SqlText> statements) =>
        [.. statements.Select(sql => sql with { Rights = sql.Rights.LimitedTo(database, Has) })];

    private Sql.SqlStep Limited(Sql.SqlStep step)
    {
        var begin = WithCaller(new());
        return step with { Caller = begin.Caller, CallerOpenMax = begin.CallerOpenMax };
    }

    private async Task<GeoResult<T>> WithoutHiddenStatementsAsync<T>(Task<GeoResult<T>> answer)
        where T : class
    {
        var result = await answer;
        object? visible = result.Value switch
        {
            NodeReport report => Visible(report),
            Listing<ReportedNode> nodes =>
                new Listing<ReportedNode>([.. nodes.Items.Select(node => node with { Report = Visible(node.Report) })]),
            _ => null,
        };
        return result with { Value = (T?)visible };
    }

    private NodeReport? Visible(NodeReport? report) => report?.VisibleTo(database => Has(new(RightLevel.Read, database)));

    private OperationInfo Visible(OperationInfo info) => Has(new(RightLevel.Read, null)) ? info : WithoutRows(info);
}
