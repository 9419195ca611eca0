namespace OrleansGeo.Sql.Sessions;

/// <summary>Lets statements outlast the timeout of their batch, up to <c>statement_timeout</c>, until it is disposed.</summary>
internal readonly struct Prolonging : IDisposable
{
    private readonly RequestState _scope;
    private readonly TimeSpan _postponedBefore;

    /// <summary>Begins the time of the statements.</summary>
    /// <param name="scope">The batch.</param>
    /// <param name="isAllowed">True if its connection waits for that long.</param>
    /// <param name="timeout">The setting; null for no limit.</param>
    public Prolonging(RequestState scope, bool isAllowed, TimeSpan? timeout)
    {
        (_scope, _postponedBefore) = (scope, scope.Whole.Postponed);
        if (isAllowed && (timeout is null || timeout > scope.Remaining))
        {
            scope.Deadline.AllowProlonging(timeout);
        }
    }

    public void Dispose() => _scope.Deadline.EndProlonging(_postponedBefore);
}
