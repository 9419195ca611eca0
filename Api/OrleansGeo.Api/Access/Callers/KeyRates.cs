namespace OrleansGeo.Api.Access.Callers;

/// <summary>Counts the requests and bytes of an API key on this node, and enforces its limits per second.</summary>
internal sealed class KeyRates(Credential key, TimeProvider time)
{
    private readonly RateLimit? _requests = key.Limits.RequestsPerSecond is { } perSecond ? new(perSecond, time) : null;
    private readonly RateLimit? _bytes = key.Limits.BytesPerSecond is { } perSecond ? new(perSecond, time) : null;

    /// <summary>Counts a request. Returns an error if the key must wait; then the request is not counted.</summary>
    public GeoError? Begin(long bodyBytes)
    {
        if (_bytes?.Use(bodyBytes) is { Ticks: > 0 } bytesWait)
        {
            return Refusal($"{KeyLimits.Size(key.Limits.BytesPerSecond!.Value)} of bodies and responses", bytesWait);
        }

        if (_requests?.Use(1) is { Ticks: > 0 } requestsWait)
        {
            _bytes?.Charge(-bodyBytes);
            return Refusal($"{key.Limits.RequestsPerSecond} requests", requestsWait);
        }

        return null;
    }

    /// <summary>Counts further bytes of a request.</summary>
    public void Grow(long bytes) => _bytes?.Charge(bytes);

    /// <summary>Counts further bytes of a file if the key may use any. Returns how long to wait otherwise.</summary>
    public TimeSpan TryGrow(long bytes) => _bytes?.Use(bytes) ?? TimeSpan.Zero;

    private GeoError Refusal(string limit, TimeSpan wait)
    {
        var waitMs = (int)Math.Ceiling(wait.TotalMilliseconds);
        return new(
            GeoErrorKind.Overloaded, "caller-limit",
            $"{key.Description} has used its limit of {limit} per second on this node; wait {waitMs} ms", RetryAfterMs: waitMs);
    }
}
