using OrleansGeo.Requests;

namespace OrleansGeo.Wire;

public abstract partial class RemoteGeoStore
{
    /// <inheritdoc />
    public Task<GeoResult<RowCount>> CountRowsAsync(
        TableRef table, ScanRequest scan, ReadBound bound, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new CountRows(table, scan, bound), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<RowEstimate>> EstimateRowsAsync(
        TableRef table, ScanRequest scan, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new EstimateRows(table, scan), options, cancellation);
}
