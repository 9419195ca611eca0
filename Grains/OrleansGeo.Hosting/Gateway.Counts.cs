using OrleansGeo.Localities;

namespace OrleansGeo.Hosting;

// Exact and estimated numbers of rows.
public sealed partial class Gateway
{
    public Task<GeoResult<RowCount>> CountRowsAsync(
        TableRef table, ScanRequest scan, ReadBound bound, RequestOptions options, CancellationToken cancellation) =>
        Run("count", (options, cancellation), scope => new RowCounts(_core, _catalog, _scans).CountAsync(scope, table, scan, bound));

    public Task<GeoResult<RowEstimate>> EstimateRowsAsync(
        TableRef table, ScanRequest scan, RequestOptions options, CancellationToken cancellation) =>
        Run("estimate", (options, cancellation), scope => new RowEstimates(_core, _catalog).EstimateAsync(scope, table, scan));
}
