using OrleansGeo.Requests;

namespace OrleansGeo;

/// <summary>A number of rows.</summary>
/// <param name="Rows">The number. If <paramref name="Next"/> is not null, only the rows that were counted so far.</param>
/// <param name="Next">The token with which the count continues; null if it is complete.</param>
[Encoded]
public sealed record RowCount(long Rows, string? Next);

/// <summary>An estimated number of rows.</summary>
[Encoded]
public sealed record RowEstimate(long Rows);

public partial interface IGeoStore
{
    /// <summary>
    /// Counts the rows that a scan would return, at one timestamp. A count that needs more than half of the timeout returns a token. Repeat
    /// the request with it as <see cref="ScanRequest.PageToken"/>, through any node; the last answer has the total. The limit of the scan
    /// is the number of rows that are counted in one step. Its columns are ignored.
    /// </summary>
    Task<GeoResult<RowCount>> CountRowsAsync(
        TableRef table, ScanRequest scan, ReadBound bound, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new CountRows(table, scan, bound), options, cancellation);

    /// <summary>
    /// Estimates the number of rows of a scan from the size of the stored data. The cost does not grow with the table. The scan must have
    /// no conditions and no page token.
    /// </summary>
    Task<GeoResult<RowEstimate>> EstimateRowsAsync(
        TableRef table, ScanRequest scan, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new EstimateRows(table, scan), options, cancellation);
}
