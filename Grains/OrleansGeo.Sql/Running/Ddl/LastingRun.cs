namespace OrleansGeo.Sql.Running;

/// <summary>Runs a draft for a request of REST. The work may take longer than any request, so it continues after that has ended.</summary>
internal sealed class LastingRun(GatewayServices core, RequestState scope)
{
    // The rest is for the answer that a table was not free in time.
    private const double WaitingShare = 0.8;

    /// <summary>How long the work may wait for one table.</summary>
    public TimeSpan WaitMax { get; } = scope.Remaining.Duration() * WaitingShare;

    /// <summary>Converts the error of a wait that has reached <see cref="WaitMax"/>. Other errors stay as they are.</summary>
    public static GeoError OfWait(GeoError error) => SqlErrors.State(error) == SqlStates.LockNotAvailable
        ? GatewayServices.Deadline("other transactions kept a table until the end; nothing was changed")
        : error;

    /// <summary>Returns the result of the work.</summary>
    /// <param name="work">The work, which gets a state of its own.</param>
    /// <param name="ofUnknown">Makes the result if the request ends first.</param>
    public async Task<T> RunAsync<T>(Func<RequestState, Task<T>> work, Func<GeoError, T> ofUnknown)
    {
        var own = DefinitionRunner.BeyondRequest(core, scope);
        try
        {
            var result = await RunListedAsync(own, work).WaitAsync(scope.Remaining.Duration(), core.Host.Time, scope.Cancellation);
            scope.Join([own]);
            return result;
        }
        catch (Exception late) when (late is TimeoutException or OperationCanceledException)
        {
            return ofUnknown(DdlErrors.Unknown(
                "the request has ended, but its transaction continues, and takes effect whole or not at all; check the table later"
                + (scope.Options.IdempotencyKey is null ? "" : ", or repeat the request with the same idempotency key")).Error);
        }
    }

    // It stays a session that can be seen and cancelled.
    private async Task<T> RunListedAsync<T>(RequestState own, Func<RequestState, Task<T>> work)
    {
        using var listed = core.Requests.Add(own, scope.Whole.Request);
        return await work(own);
    }
}
