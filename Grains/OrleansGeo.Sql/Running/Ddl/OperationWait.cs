using OrleansGeo.Requests;
using OrleansGeo.Schema.Operations;
using OrleansGeo.Sql.Definitions;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Waits for the operation that a statement has begun, such as an index build. A cancel request, <c>statement_timeout</c> and
/// <c>lock_timeout</c> cancel the operation. The timeout of REST, a closed connection and a stopping node leave it running.
/// </summary>
/// <param name="sql">The parts of SQL.</param>
/// <param name="request">The circumstances of the statement.</param>
/// <param name="subcommand">The subcommand of its plan.</param>
/// <param name="begun">The operation. Reading it from the store needs a right for the whole cluster, so the node's view is read.</param>
internal sealed class OperationWait(SqlServices sql, DefinitionRequest request, Subcommand.Operation subcommand, OperationInfo begun)
{
    private static readonly TimeSpan s_cancelTimeout = TimeSpan.FromSeconds(2);

    // A timer may end a wait this long before its deadline.
    private static readonly TimeSpan s_timerError = TimeSpan.FromMilliseconds(50);

    // An undoing that takes longer continues in the background.
    private static readonly TimeSpan s_undoTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_heldUpUndoTime = TimeSpan.FromMilliseconds(500);

    private readonly GatewayServices _core = sql.Core;
    private readonly RequestState _scope = request.Scope;
    private readonly JobWaits _jobs = new(sql.Core, waiter: null);

    /// <summary>False if the statement has further subcommands.</summary>
    public bool IsLast { get; init; }

    // To undo the drop of an index would be to build it again.
    private bool CanBeUndone => subcommand.Call is not WorkOnIndex { Work: IndexWork.Drop };

    private bool HasTimedOut => _scope.Remaining < s_timerError
        && _scope.Options.Link?.Ending is null && !_scope.Cancellation.IsCancellationRequested
        && request.Connection is { } connection && SessionSettings.StatementTimeoutOf(connection.Settings) is not null;

    /// <summary>True if the client has cancelled a request.</summary>
    public static bool IsCancelled(RequestState scope) =>
        scope.Whole.IsCancelled || (scope.Options.Link is { IsCancelled: true } && scope.IsOver);

    /// <summary>Returns null if the operation has succeeded, or else the error of the statement.</summary>
    /// <exception cref="StoreFailedException">The request has ended, and the operation continues.</exception>
    public async Task<SqlException?> RunAsync()
    {
        // The operation may wait for a transaction that waits for a lock of this session. The search for deadlocks must see that.
        var lockTimeout = CanBeUndone ? request.LockTimeout : null;
        if ((_scope.Options.Link is { HasAdvisoryLocks: true } || lockTimeout is not null)
            && await _jobs.AwaitEndAsync(_scope, begun.Id, lockTimeout) is { } overdue)
        {
            return await CancelAsync(SqlStates.LockNotAvailable, overdue.Detail);
        }

        while (_core.View.Operations.GetValueOrDefault(begun.Id) is { } operation)
        {
            if (operation.HasEnded)
            {
                return subcommand.ErrorOf(operation);
            }

            if (await _core.AwaitViewAsync(_scope, _core.View.Applied.Next) is not null)
            {
                if (!IsCancelled(_scope) && !HasTimedOut)
                {
                    throw Continues();
                }

                var reason = IsCancelled(_scope) ? SessionErrors.Cancelled : "canceling statement due to statement timeout";
                return await CancelAsync(SqlStates.QueryCanceled, reason);
            }
        }

        // The statement may have succeeded, and a later one may have removed its effect.
        if (begun.State == OperationState.Done || subcommand.IsInEffect(_core.View))
        {
            return null;
        }

        throw new SqlException(
            SqlStates.WrongObjectState,
            $"the result of the operation {begun.Id} ({begun.What}) is not kept any more, and the table does not have its change: it has "
            + "failed, or the table was changed again; check the table, and send the missing statements with a new idempotency key",
            subcommand.Offset);
    }

    private async Task<SqlException?> CancelAsync(string state, string reason)
    {
        if (!CanBeUndone)
        {
            throw Continues();
        }

        var cancelled = await sql.CancelOperationAsync(begun.Id, new(s_cancelTimeout) { Source = _scope.Options.Source });
        if ((cancelled.IsOk || DdlErrors.IsRefusal(cancelled.Error)) && _scope.Options.Link?.Ending is null)
        {
            await AwaitUndoingAsync();
        }

        var operation = _core.View.Operations.GetValueOrDefault(begun.Id);
        if (operation is { HasEnded: true, State: not OperationState.Cancelled })
        {
            return subcommand.ErrorOf(operation);
        }

        if (operation is not { HasEnded: true } && !cancelled.IsOk)
        {
            throw Continues();
        }

        var undoing = operation is { HasEnded: true } ? "was undone" : "is being undone";
        return new(state, $"{reason}; the operation {begun.Id} {undoing}", subcommand.Offset);
    }

    // After the end of the operation, the client can retry at once. But a transaction may hold up the undoing too.
    private async Task AwaitUndoingAsync()
    {
        var own = _core.Host.NewRequest(s_undoTime);
        var error = await _jobs.AwaitEndAsync(own, begun.Id, s_heldUpUndoTime);
        while (error is null && _core.View.Operations.GetValueOrDefault(begun.Id) is { HasEnded: false })
        {
            error = await _core.AwaitViewAsync(own, _core.View.Applied.Next);
        }
    }

    private StoreFailedException Continues() => DdlErrors.Unknown(
        $"the request has ended, but the operation {begun.Id} continues ({begun.What}); "
        + (IsLast ? "watch the operation" : $"{PlanRun.Partly}, and its later subcommands will not run; check the table")
        + (_scope.Options.IdempotencyKey is null ? "" : ", or retry the request with the same idempotency key"), begun.Id);
}
