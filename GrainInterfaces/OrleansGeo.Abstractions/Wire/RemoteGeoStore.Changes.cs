using OrleansGeo.Requests;

namespace OrleansGeo.Wire;

public abstract partial class RemoteGeoStore
{
    /// <inheritdoc />
    public Task<GeoResult<ChangePage>> ReadChangesAsync(ChangeRequest request, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ReadChanges(request), options, cancellation);
}
