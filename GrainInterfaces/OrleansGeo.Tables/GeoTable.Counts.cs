namespace OrleansGeo.Tables;

public sealed partial class GeoTable<TRow>
{
    /// <summary>Counts the rows of a scan at one timestamp, with as many requests as that takes. The rows stay in the cluster.</summary>
    /// <param name="query">The rows to count; null for all. <see cref="ScanQuery{TRow}.Take"/> is ignored.</param>
    /// <param name="bound">The consistency; null for strong.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="GeoException">The rows could not be counted.</exception>
    public async Task<long> CountAsync(ScanQuery<TRow>? query = null, ReadBound? bound = null, CancellationToken cancellation = default)
    {
        var count = new RowCount(0, null);
        do
        {
            var scan = (query ?? new()).ToRequest(long.MaxValue, count.Next) with { Limit = GeoLimits.PageRowsMax };
            (count, _) = await ReadAsync(
                (store, options, token) => store.CountRowsAsync(Reference, scan, bound ?? ReadBound.Strong, options, token), cancellation);
        }
        while (count.Next is not null);
        return count.Rows;
    }

    /// <summary>Estimates the number of rows from the size of the stored data. The cost does not grow with the table.</summary>
    /// <param name="query">The rows to estimate, without conditions; null for all.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="GeoException">The query has conditions, or a range did not answer.</exception>
    public async Task<long> EstimateCountAsync(ScanQuery<TRow>? query = null, CancellationToken cancellation = default)
    {
        var scan = (query ?? new()).ToRequest(long.MaxValue, null);
        var (estimate, _) = await ReadAsync(
            (store, options, token) => store.EstimateRowsAsync(Reference, scan, options, token), cancellation);
        return estimate.Rows;
    }
}
