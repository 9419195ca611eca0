using Microsoft.AspNetCore.Connections.Features;

namespace OrleansGeo.Api.Requests;

/// <summary>
/// Ends each connection after its next response once the host is stopping. A node answers for a while before it stops. If its callers kept
/// their connections until then, a request that is sent just when the server closes one would fail.
/// </summary>
internal sealed class ConnectionClosing(RequestDelegate next, IHostApplicationLifetime lifetime)
{
    private readonly CancellationToken _stopping = lifetime.ApplicationStopping;

    /// <summary>Runs the rest of the pipeline.</summary>
    public Task InvokeAsync(HttpContext http)
    {
        if (_stopping.IsCancellationRequested)
        {
            http.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
        }

        return next(http);
    }
}
