namespace OrleansGeo.Sql;

/// <summary>Limits the number of requests of SQL that a node executes at once. Used on the node's thread.</summary>
internal sealed class RunningRequests
{
    private readonly SharedLimit _limit = SharedLimit.OfRequests();

    /// <summary>Executes a request, or refuses it.</summary>
    /// <param name="scope">Its state.</param>
    /// <param name="execute">Executes it.</param>
    /// <param name="isAdmitted">It continues an open transaction, for which the running requests may be waiting.</param>
    public async Task<GeoResult<T>> RunAsync<T>(RequestState scope, Func<Task<GeoResult<T>>> execute, bool isAdmitted = false)
        where T : class
    {
        using var share = _limit.Open(scope);
        return share.Set(1) is { } refusal && !isAdmitted ? scope.Fail<T>(SqlErrors.WithState(refusal)) : await execute();
    }
}
