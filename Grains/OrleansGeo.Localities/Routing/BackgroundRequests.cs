namespace OrleansGeo.Localities;

/// <summary>Requests that a node makes for its own background work.</summary>
internal static class BackgroundRequests
{
    /// <summary>Returns the state of a new request, which has no session and cannot be cancelled.</summary>
    public static RequestState NewRequest(this IGatewayHost host, TimeSpan timeout) =>
        new(host, new(timeout), HlcTimestamp.Zero, CancellationToken.None);
}
