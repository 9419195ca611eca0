namespace OrleansGeo.Sql;

/// <summary>Limits the number of requests of SQL that a node executes at once. Used on the node's thread.</summary>
internal sealed class RunningRequests
{
    public const int CountMax = 256;

    private int _count;

    /// <summary>Executes a request, or refuses it.</summary>
    /// <param name="scope">Its state.</param>
    /// <param name="execute">Executes it.</param>
    /// <param name="isAdmitted">It continues an open transaction, for which the running requests may be waiting.</param>
    public async Task<GeoResult<T>> RunAsync<T>(RequestState scope, Func<Task<GeoResult<T>>> execute, bool isAdmitted = false)
        where T : class
    {
        if (_count >= CountMax && !isAdmitted)
        {
            return scope.Fail<T>(SqlErrors.WithState(new(
                GeoErrorKind.Overloaded, "overloaded", $"this node is executing {CountMax} requests of SQL, which is the limit",
                RetryAfterMs: 100)));
        }

        _count++;
        try
        {
            return await execute();
        }
        finally
        {
            _count--;
        }
    }
}
