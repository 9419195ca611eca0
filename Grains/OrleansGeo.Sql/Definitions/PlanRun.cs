using OrleansGeo.Requests;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Schema.Operations;

namespace OrleansGeo.Sql;

/// <summary>
/// Executes the plan of a statement that is a transaction of its own. Its changes of tables take effect together, as a draft. A single
/// change that is atomic by itself is a call of the store, and so is each change of a database or of placement. In a cluster with older
/// nodes, all steps are such calls.
/// </summary>
/// <param name="sql">The parts of SQL.</param>
/// <param name="request">The circumstances of the statement.</param>
/// <param name="plan">The plan.</param>
/// <param name="origin">The catalog on which it was planned. Each attempt has the same, so all take the same way.</param>
internal sealed class PlanRun(SqlServices sql, DefinitionRequest request, DefinitionPlan plan, StatementOrigin origin)
{
    private const string Partly = "the statement was executed in part";

    private static readonly TimeSpan s_announceTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_cancelTimeout = TimeSpan.FromSeconds(2);

    // An undoing that takes longer continues in the background.
    private static readonly TimeSpan s_undoTime = TimeSpan.FromSeconds(10);

    private readonly GatewayServices _core = sql.Core;
    private readonly RequestState _scope = request.Scope;
    private readonly StoreCalls _calls = new(sql.Core, request);
    private bool _hasChanged;
    private bool _isInLastStep;

    // A timeout, a closed connection or a stopping node leaves an operation running.
    private bool IsCancelled => _scope.IsCancelled || (_scope.Options.Link is { IsCancelled: true } && _scope.IsOver);

    /// <summary>Returns the notices; null if nothing was done, and the statement must be planned again.</summary>
    public async Task<List<string>?> TryRunAsync()
    {
        try
        {
            await RunAsync();
            return plan.Notices;
        }
        catch (SqlException failure) when (!_hasChanged && plan.NeedsRewrite(failure))
        {
            return await new PlanRun(sql, request, await sql.Planning.RunAsync(_scope, plan.WithRewrite!), origin).TryRunAsync();
        }
        catch (SqlException failure) when (!_hasChanged && failure.State == SqlStates.SerializationFailure
            && request.IdempotencyKey is null && !_scope.IsOver)
        {
            return null;
        }
    }

    private async Task RunAsync()
    {
        // A draft would wait for the end of a build that the statement is to cancel.
        DefinitionStep[] steps = [.. plan.Steps.OrderBy(step => !(origin.MayDraft && CancelsBuild(step)))];
        for (var first = 0; first < steps.Length;)
        {
            var drafted = origin.MayDraft ? DraftedOf(steps[first..]) : [];
            _isInLastStep = first == steps.Length - 1;
            try
            {
                await (drafted.Length == 0 ? RunAsync(steps[first], $"{first}") : DraftAsync(drafted, $"draft {first}"));
            }
            catch (SqlException failure) when (_hasChanged)
            {
                throw new SqlException(failure.State, $"{failure.Message}; {Partly}", failure.Offset);
            }
            catch (StoreFailedException failure) when (_hasChanged && failure.Error.Kind != GeoErrorKind.OutcomeUnknown)
            {
                throw IsCancelled ? new SqlException(SqlStates.QueryCanceled, $"{SessionErrors.Cancelled}; {Partly}")
                    : StepErrors.Unknown($"{Partly}, and then a step ended with this error: {failure.Error.Detail}");
            }

            first += Math.Max(1, drafted.Length);
        }
    }

    // The draft rewrites a table whose key was dropped.
    private static bool NeedsDraft(DefinitionStep step) =>
        step.Request is SchemaChange or CommentChange or SequenceChange or ForeignKeyChange or TableReplacement or DefinitionChange
            or CreateTable { Spec: { Columns: [{ SequenceLimits: not null }] } or { Kind: not RecordKind.Table } }
            or AlterTable { Alteration: TableAlteration.NamePrimaryKey { Name: "" } }
        || (step.Request is CreateTable create && create.Spec.Columns.Any(static one => (one.SequenceName ?? one.GeneratedAs) is not null))
        || (step.Request is SetSqlType set && TypeRecords.Parse(set.SqlType) is not null);

    private bool CancelsBuild(DefinitionStep step) => step.Request is WorkOnIndex { Work: IndexWork.Drop } drop
        && origin.FindTable(drop.Table.Table)?.IndexStates.Any(index => index.Id == step.DroppedId && index.Phase != IndexPhase.Ready)
            is true;

    private DefinitionStep[] DraftedOf(DefinitionStep[] rest)
    {
        DefinitionStep[] steps = [.. rest.TakeWhile(step => step.FitsDraft && !CancelsBuild(step))];
        return steps is [var single] && !NeedsDraft(single) && !SparesTransactions(single) ? [] : steps;
    }

    // A draft waits for the open transactions that the call would abort. But it must not wait for a job, which may take hours.
    private bool SparesTransactions(DefinitionStep step) => step.Request switch
    {
        ChangeTable add => IsSettled(add.Table.Table),
        CreateTable { Spec.ForeignKeys: { IsEmpty: false } keys } => keys.All(key => IsSettled(key.ReferencedTable)),
        _ => false,
    };

    private bool IsSettled(string name) => origin.FindTable(name) is not { } table || DraftHolds.IsSettled(table, origin.Database!.Spec);

    private async Task DraftAsync(DefinitionStep[] steps, string name)
    {
        plan.Notices.AddRange(await new StatementDraft(sql, request, steps, _calls.KeyOf(name)).RunAsync());
        _hasChanged = true;
    }

    private async Task RunAsync(DefinitionStep step, string name)
    {
        if (step is not DefinitionStep.Operation operation)
        {
            _hasChanged |= step is DefinitionStep.OnTable table
                ? await CallAsync(table.Call, step, name) is not null
                : await CallAsync(((DefinitionStep.OnDatabase)step).Call, step, name) is not null;
        }
        else if (await CallAsync(operation.Call, step, name) is { } begun)
        {
            var failure = await AwaitEndAsync(operation, begun);
            await (failure is not null || _isInLastStep ? AnnounceAsync() : Task.CompletedTask);
            _hasChanged = failure is null ? true : throw failure;
        }
    }

    // Returns null if IF [NOT] EXISTS excuses the error.
    private async Task<T?> CallAsync<T>(StoreRequest<T> call, DefinitionStep step, string name)
        where T : class
    {
        var result = await _calls.AskAsync(call, name, step);
        if (result.IsOk)
        {
            return result.Value;
        }

        if (step.Excuse is { } excuse && excuse.Code == result.Error.Code)
        {
            plan.Notices.Add(excuse.Notice);
            return null;
        }

        throw StepErrors.IsRefusal(result.Error) ? StepErrors.Of(result.Error, step.Offset) : new StoreFailedException(result.Error);
    }

    // Reading an operation from the store needs a right for the whole cluster. The caller has begun this one, so it may see its end.
    private async Task<SqlException?> AwaitEndAsync(DefinitionStep.Operation step, OperationInfo begun)
    {
        // The operation may wait for a transaction that waits for a lock of this session. The loop below reports the end of the request.
        if (_scope.Options.Link is { HasAdvisoryLocks: true })
        {
            var jobs = new JobWaits(_core, waiter: null);
            await new TableWait(_core, holder: null).RunAsync(_scope, () => jobs.FindAsync(_scope, begun.Id));
        }

        while (_core.View.Operations.GetValueOrDefault(begun.Id) is { } operation)
        {
            if (operation.HasEnded)
            {
                return step.ErrorOf(operation);
            }

            if (await _core.AwaitViewAsync(_scope, _core.View.Applied.Next) is not null)
            {
                // To undo the drop of an index would be to build it again.
                return IsCancelled && step.Call is not WorkOnIndex { Work: IndexWork.Drop }
                    ? await CancelAsync(step, begun)
                    : throw Continues(begun);
            }
        }

        // The statement may have succeeded, and a later one may have removed its effect.
        return begun.State == OperationState.Done || step.IsInEffect(_core.View) ? null : throw new SqlException(
            SqlStates.WrongObjectState,
            $"the result of the operation {begun.Id} ({begun.What}) is not kept any more, and the table does not have its change: it has "
            + "failed, or the table was changed again; check the table, and send the missing statements with a new idempotency key",
            step.Offset);
    }

    // It waits for the end of the operation, so that the client can repeat its statement at once.
    private async Task<SqlException?> CancelAsync(DefinitionStep.Operation step, OperationInfo begun)
    {
        var cancelled = await sql.CancelOperationAsync(begun.Id, new(s_cancelTimeout) { Source = _scope.Options.Source });
        var isDecided = cancelled.IsOk || StepErrors.IsRefusal(cancelled.Error);
        var own = _core.Host.NewRequest(isDecided && _scope.Options.Link?.Ending is null ? s_undoTime : TimeSpan.Zero);
        do
        {
            if (_core.View.Operations.GetValueOrDefault(begun.Id) is { HasEnded: true } ended)
            {
                return step.ErrorOf(ended);
            }
        }
        while (await _core.AwaitViewAsync(own, _core.View.Applied.Next) is null);

        return cancelled.IsOk
            ? new(SqlStates.QueryCanceled, $"{SessionErrors.Cancelled}; the operation {begun.Id} is being undone", step.Offset)
            : throw Continues(begun);
    }

    private StoreFailedException Continues(OperationInfo begun) => StepErrors.Unknown(
        $"the request has ended, but the operation {begun.Id} continues ({begun.What}); "
        + (_isInLastStep ? "watch the operation" : $"{Partly}, and its later steps will not run; check the table")
        + (_scope.IdempotencyKey is null ? "" : ", or repeat the request with the same idempotency key"), begun.Id);

    // The next request may go to another node, which must know the end of the operation too. A node that is late finds it out itself.
    private async Task AnnounceAsync()
    {
        var part = _scope.Fork(s_announceTimeout);
        await CatalogAnnouncement.AwaitNodesAsync(_core, part, _core.View.Applied);
        _scope.AddHops(part.Path);
    }
}
