using OrleansGeo.Requests;

namespace OrleansGeo.Tests.Engine;

/// <summary>A store that sends each request through <see cref="Retry"/>.</summary>
internal sealed class RetryingStore(IGeoStore store) : IForwardingStore
{
    public Task<GeoResult<T>> AskAsync<T>(StoreRequest<T> request, RequestOptions options, CancellationToken cancellation)
        where T : class => Retry.WhileUnavailableAsync(() => request.CallAsync(store, options, cancellation));
}
