using OrleansGeo.Requests;
using OrleansGeo.Sql.Definitions;

namespace OrleansGeo.Sql.Running;

/// <summary>Calls the store for a statement, in the time that its request has left, and adds the cost to that request.</summary>
internal sealed class StoreCalls(GatewayServices core, DefinitionRequest request)
{
    private readonly RequestState _scope = request.Scope;

    /// <summary>Makes a call that changes nothing.</summary>
    /// <exception cref="StoreFailedException">The call has failed.</exception>
    public async Task<T> ReadAsync<T>(StoreRequest<T> call)
        where T : class
    {
        var result = await AskAsync(call, name: null);
        SqlErrors.ThrowIf(result.Error);
        return result.Value!;
    }

    /// <summary>Returns the idempotency key of the part of the statement with a name; null if the statement has no key.</summary>
    public string? KeyOf(string name) => request.IdempotencyKey is { } key
        ? Convert.ToHexStringLower(RequestIds.Hash($"{request.Database} {name} {key}").AsSpan())
        : null;

    /// <summary>Makes a call. Its idempotency key follows from its name, which no other call of the statement may have.</summary>
    public async Task<GeoResult<T>> AskAsync<T>(StoreRequest<T> call, string? name, Subcommand? subcommand = null)
        where T : class
    {
        var remaining = _scope.Remaining;
        if (remaining <= TimeSpan.Zero || _scope.IsOver)
        {
            return new(null, GatewayServices.Deadline("the time of the request was over"), ResponseMeta.Local());
        }

        var options = _scope.Options with
        {
            Timeout = remaining < _scope.Options.Timeout ? remaining : _scope.Options.Timeout,
            IdempotencyKey = name is null ? null : KeyOf(name),
            IsBoundBySql = true,
            DroppedId = subcommand?.DroppedId,
            RemovedForeignKeys = subcommand?.RemovedForeignKeys,
            LockTimeout = request.LockTimeout,
            WantsRoute = false,
            Origin = _scope.Whole.Origin,
            Trace = _scope.Span?.Context,
        };
        var result = await call.CallAsync(request.Store, options, _scope.Cancellation);
        AddCost(result.Meta);
        return result;
    }

    private void AddCost(ResponseMeta meta)
    {
        if (meta.Session is { } token && TokenKeys.TryOpenSession(core.Host, token, out var seen))
        {
            _scope.AddTimestamp(seen);
        }

        _scope.Cost.AddAnswer(meta, core.View);
    }
}
