using OrleansGeo.Requests;

namespace OrleansGeo.Wire;

/// <summary>
/// The store of a node in another process, over any transport. Exceptions of the transport become errors. For a change, the error says that
/// the outcome is unknown: the change may have been made, and a retry with the same idempotency key returns the outcome. Other requests
/// changed nothing.
/// </summary>
public abstract partial class RemoteGeoStore : IForwardingStore
{
    /// <summary>Sends a request to <see cref="StoreWire.AnswerAsync"/> of a node and returns the response.</summary>
    /// <param name="area">The part of the store that handles the request.</param>
    /// <param name="subject">What the request is about: the table as <c>database/table</c>, the database, or an empty string.</param>
    /// <param name="request">The request.</param>
    /// <param name="cancellation">Ends the wait. The request may still be executed.</param>
    protected abstract Task<byte[]> SendAsync(StoreArea area, string subject, byte[] request, CancellationToken cancellation);

    Task<GeoResult<T>> IForwardingStore.AskAsync<T>(StoreRequest<T> request, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(request, options, cancellation);

    private async Task<GeoResult<T>> AskAsync<T>(StoreRequest<T> request, RequestOptions options, CancellationToken cancellation)
        where T : class
    {
        var bytes = StoreWire.EncodeRequest(request, options);
        try
        {
            var answer = await SendAsync(request.Operation.Area, request.Subject, bytes, cancellation);
            return StoreWire.ReadAnswer(answer, request.Operation.ReadResult);
        }
        catch (Exception failure)
        {
            return request.Unanswered(failure);
        }
    }
}
