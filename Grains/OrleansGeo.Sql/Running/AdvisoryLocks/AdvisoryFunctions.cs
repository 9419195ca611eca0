using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Running;

/// <summary>Computes the functions of advisory locks for one execution of statements.</summary>
internal sealed class AdvisoryFunctions(PartRun run, GatewayCalls calls)
{
    /// <inheritdoc cref="GatewayCalls.CallAsync"/>
    public async Task<SqlValue> CallAsync(AdvisoryFunction function, SqlValue[] arguments)
    {
        if (arguments is [])
        {
            await UnlockAsync(new(AdvisoryAction.UnlockAll));
            return GatewayFunction.Void;
        }

        var id = arguments is [var high, var low]
            ? AdvisoryId.OfPair((int)high.AsInt64, (int)low.AsInt64)
            : new(arguments[0].AsInt64, IsPair: false);
        if (!function.Unlocks)
        {
            var isTaken = await LockAsync(function, id);
            return function.Waits ? GatewayFunction.Void : SqlValue.Boolean(isTaken);
        }

        var wasHeld = await UnlockAsync(new(AdvisoryAction.Unlock, id, function.IsShared));
        if (!wasHeld)
        {
            calls.Warn($"you don't own a lock of type {(function.IsShared ? "ShareLock" : "ExclusiveLock")}");
        }

        return SqlValue.Boolean(wasHeld);
    }

    private async Task<bool> UnlockAsync(AdvisoryCall call) =>
        run.Request.Advisory is { } client && await client.CallAsync(run.Scope, call);

    private async Task<bool> LockAsync(AdvisoryFunction function, AdvisoryId id)
    {
        var request = run.Request;
        SqlErrors.ThrowIf(CallerStore.RefusalOfWrites(request.Whole));
        if (request.Advisory is not { } client)
        {
            throw StatementRestart.For(StatementNeeds.TakesLocks, AdvisoryErrors.Unannounced);
        }

        if (request.Block == BlockKind.Optimistic)
        {
            throw SessionSettings.NotOptimistic("an advisory lock after a query");
        }

        var call = new AdvisoryCall(AdvisoryAction.Lock, id, function.IsShared)
        {
            IsOfTransaction = function.IsOfTransaction,
            Wait = function.Waits ? AdvisoryWait.Queue : AdvisoryWait.None,
        };
        return await client.CallAsync(run.Scope, call, SessionSettings.DurationOf(request.Settings, SessionSettings.LockTimeout));
    }
}
