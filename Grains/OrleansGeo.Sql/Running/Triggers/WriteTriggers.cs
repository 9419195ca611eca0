using OrleansGeo.Rights;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Transactions;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Fires the triggers of writes that have no plan: the actions of foreign keys, and the requests of other interfaces. Its methods are
/// called on the gateway's thread, and work beside it.
/// </summary>
internal sealed class WriteTriggers : ITriggerRun
{
    // The triggers of a request run as if this query had called them.
    private const string EmptyQuery = "SELECT";

    private static readonly ScriptPart s_empty = Script.ParsePart(EmptyQuery)[0];

    // The request does not carry the rights of its caller, who has at least this one.
    private static readonly SqlText s_text = new(EmptyQuery, []) { Rights = new(RightLevel.Write, Everywhere: null) };

    private readonly SqlServices _sql;
    private readonly PartRequest _request;
    private readonly TransactionState _state;
    private (PartRun Run, TransactionAccess Transaction, TriggerQueue Queue)? _statement;

    /// <summary>Continues the triggers of a statement.</summary>
    public WriteTriggers(PartRun run, TransactionAccess transaction, TriggerQueue queue) =>
        (_sql, _request, _state, _statement) = (run.Sql, run.Request, transaction.State, (run, transaction, queue));

    /// <summary>Begins those of a request. Its commit then carries the versions of all tables that they use.</summary>
    public WriteTriggers(SqlServices sql, RequestState scope, TransactionState state, SqlConnection? connection = null)
    {
        (_sql, _state) = (sql, state);
        var text = s_text with { Connection = connection };
        _request = new(scope, new(state.Database, text, ReadBound.Strong), s_empty, RequestName.None);
        scope.Schema.Tables?.All.ToList().ForEach(state.Tables.Add);
        scope.Schema.UseTablesOf(state);
    }

    public async Task<GeoError?> BeginAsync(TableEvent change)
    {
        if (!Has(change, isBefore: true, isForRows: false))
        {
            return null;
        }

        return await RunAsync(change, (queue, call) => queue.BeginAsync(change, call));
    }

    public async Task<(bool IsSkipped, GeoError? Error)> FireBeforeAsync(TableEvent change, Datum[]? old, Datum[]? next)
    {
        var isSkipped = false;
        GeoError? error = null;
        if (Has(change, isBefore: true, isForRows: true))
        {
            error = await RunAsync(change, FireAsync);
        }

        return (isSkipped, error);

        bool IsComputed(int position) => StoredTriggers.IsComputed(change.Table, position);

        async ValueTask FireAsync(TriggerQueue queue, TriggerCaller call)
        {
            var values = ValuesOf(change, next?.Select((value, at) => IsComputed(at) ? Datum.Null : value).ToArray(), queue);
            SqlValue[] proposed = [.. values ?? []];
            isSkipped = !await queue.FireBeforeAsync(change, ValuesOf(change, old, queue), values, call);

            // SQL may see a stored value rounded, so only assigned values are converted back.
            var assigned = (values ?? []).Index().Where(one => one.Item != proposed[one.Index] && !IsComputed(one.Index));
            foreach (var (position, value) in assigned)
            {
                next![position] = RowLayout.Of(change.Table).Types[position].Store(value);
            }
        }
    }

    public async Task<GeoError?> NoteRowAsync(TableEvent change, Datum[]? old, Datum[]? next, int position)
    {
        if (!StoredTriggers.FiredBy(change).Any(static one => !one.IsBefore && StoredTriggers.NeedsRows(one)))
        {
            return null;
        }

        return await RunAsync(change, (queue, call) =>
            queue.NoteRowAsync(change, ValuesOf(change, old, queue), ValuesOf(change, next, queue), position, call));
    }

    public async Task<GeoError?> NoteEndAsync(TableEvent change, int position)
    {
        if (!Has(change, isBefore: false, isForRows: false))
        {
            return null;
        }

        return await RunAsync(change, (queue, call) => queue.NoteEndAsync(change, position, call));
    }

    public async Task<GeoError?> FireUntilAsync(int position)
    {
        if (_statement?.Queue.HasDue(position) != true)
        {
            return null;
        }

        return await RunAsync(change: null, (queue, call) => queue.FireAfterAsync(call, position));
    }

    public Task<GeoError?> FinishAsync() => RunAsync(change: null, static (queue, call) => queue.FireAfterAsync(call));

    public Task<GeoError?> EvaluateAsync(int rows, Func<TreeEvaluation, ValueTask> work) =>
        RunAtSiteAsync(change: null, (run, site) => work(new DefinitionCalls(run, _statement!.Value.Transaction, site, rows).Evaluation));

    private static bool Has(TableEvent change, bool isBefore, bool isForRows) =>
        StoredTriggers.FiredBy(change).Any(one => one.IsBefore == isBefore && one.IsForRows == isForRows);

    private static SqlValue[]? ValuesOf(TableEvent change, Datum[]? row, TriggerQueue queue) =>
        row?.Zip(RowLayout.Of(change.Table).Types, (value, type) => type.ToSql(value, queue.Context)).ToArray();

    private Task<GeoError?> RunAsync(TableEvent? change, Func<TriggerQueue, TriggerCaller, ValueTask> work) => RunAtSiteAsync(
        change, (_, site) => work(_statement!.Value.Queue, (function, arguments) => CodeHost.CallAsync(site, function, arguments)));

    // The thread of a statement waits for its foreign keys, so their triggers need another. AFTER triggers run within no change.
    private async Task<GeoError?> RunAtSiteAsync(TableEvent? change, Func<PartRun, QueryCalls, ValueTask> work)
    {
        using var memory = _sql.Memory.Open(_request.Scope);
        try
        {
            var (first, transaction, queue) = _statement ??= await PrepareAsync(memory);
            var run = first with { Memory = memory, MayLeave = false };
            var calls = new QueryCalls(run, run.Prepared.Queries[0], new(run, transaction), transaction)
            {
                Thread = new(_sql.Core.Host, isLight: false),
                Stack = queue.Stack,
                AllowsOwnTables = true,
                EnforcesKeys = true,
            };
            queue.Context.IsInAction = change is { IsOfAction: true };
            return calls.Obstacle() ?? await calls.Thread.RunAsync<QueryCalls, GeoError?>(calls, async site =>
            {
                await work(run, site);
                return null;
            });
        }
        catch (Exception failure) when (SqlErrors.OfFailure(failure, text: "") is { } error)
        {
            return error is { Code: SqlErrors.Code, Kind: not GeoErrorKind.Conflict } ? TriggerErrors.Of(error) : error;
        }
        finally
        {
            _statement?.Queue.Context.IsInAction = false;
        }
    }

    private async Task<(PartRun, TransactionAccess, TriggerQueue)> PrepareAsync(MemoryShare memory)
    {
        var run = new PartRun(_sql, _request, await _sql.Preparer.PrepareAsync(_request), memory);
        var session = new SessionContext(_request, run.Prepared, holder: null);
        var stack = new CallStack(run.Prepared.Context, session) { View = run.Scope.View, MayWrite = true, MayDefine = false };
        return (run, new(run, _state), new(stack, run.Prepared.Context));
    }
}
