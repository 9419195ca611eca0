using OrleansGeo.Requests;

namespace OrleansGeo.Wire;

public abstract partial class RemoteGeoStore
{
    /// <inheritdoc />
    public Task<GeoResult<ExpiryInfo>> GetExpiryAsync(TableRef table, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new GetExpiry(table), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<ExpiryInfo>> SetExpiryAsync(
        TableRef table, TableExpiry? expiry, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new SetExpiry(table, expiry), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<OperationInfo>> DeleteRowsAsync(
        TableRef table, RowSelection rows, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new DeleteRows(table, rows), options, cancellation);
}
