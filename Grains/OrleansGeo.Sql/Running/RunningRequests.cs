using System.Runtime.CompilerServices;

namespace OrleansGeo.Sql;

/// <summary>Limits the running requests of SQL, by their number and by the size of their texts. Used on the gateway's thread.</summary>
internal sealed class RunningRequests(NodeMemory memory)
{
    private readonly SharedLimit _limit = SharedLimit.OfRequests();

    /// <summary>Returns a handler that executes a request, or refuses it.</summary>
    /// <param name="execute">Executes it.</param>
    /// <param name="isAdmitted">Tells if it continues an open transaction, for which the running requests may be waiting.</param>
    public Func<RequestState, TRequest, ValueTask<GeoResult<T>>> Limit<TRequest, T>(
        Func<RequestState, TRequest, Task<GeoResult<T>>> execute, Func<TRequest, bool>? isAdmitted = null)
        where TRequest : notnull
        where T : class => Limit<TRequest, T>((scope, request) => new ValueTask<GeoResult<T>>(execute(scope, request)), isAdmitted);

    /// <summary>Does the same for a handler that allocates no task.</summary>
    public Func<RequestState, TRequest, ValueTask<GeoResult<T>>> Limit<TRequest, T>(
        Func<RequestState, TRequest, ValueTask<GeoResult<T>>> execute, Func<TRequest, bool>? isAdmitted = null)
        where TRequest : notnull
        where T : class => (scope, request) => RunAsync(scope, request, execute, isAdmitted);

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<GeoResult<T>> RunAsync<TRequest, T>(
        RequestState scope, TRequest request, Func<RequestState, TRequest, ValueTask<GeoResult<T>>> execute,
        Func<TRequest, bool>? isAdmitted)
        where TRequest : notnull
        where T : class
    {
        using var share = _limit.Open(scope);
        if (share.Set(1) is { } refusal && isAdmitted?.Invoke(request) != true)
        {
            return scope.Fail<T>(SqlErrors.WithState(refusal));
        }

        var textBytes = TextMemory.Of(request, countsParameters: scope.Options.Source is null);
        using var texts = textBytes < MemoryShare.UnitBytes ? null : memory.Open(scope);
        if (texts?.Set(textBytes) is { } noMemory)
        {
            return scope.Fail<T>(noMemory);
        }

        try
        {
            return await execute(scope, request);
        }
        catch (OutOfMemoryException)
        {
            // A query reports this itself, as a failure. Here it may have interrupted a commit.
            return scope.Fail<T>(SqlErrors.WithState(NodeMemory.OutcomeUnknown));
        }
    }
}
