using OrleansGeo.Requests;

namespace OrleansGeo;

public partial interface IGeoStore
{
    /// <summary>Returns when the rows of a table expire.</summary>
    Task<GeoResult<ExpiryInfo>> GetExpiryAsync(TableRef table, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new GetExpiry(table), options, cancellation);

    /// <summary>
    /// Sets when the rows of a table expire; null for never. From the answer on, only this rule applies. So a row that had expired and is
    /// not removed yet is visible again, unless it has also expired by the new rule.
    /// </summary>
    Task<GeoResult<ExpiryInfo>> SetExpiryAsync(
        TableRef table, TableExpiry? expiry, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new SetExpiry(table, expiry), options, cancellation);

    /// <summary>
    /// Begins an operation that deletes rows, some at a time. <see cref="OperationInfo.Examined"/> counts the deleted rows. Cancelling the
    /// operation stops it, and brings no row back.
    /// </summary>
    Task<GeoResult<OperationInfo>> DeleteRowsAsync(
        TableRef table, RowSelection rows, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new DeleteRows(table, rows), options, cancellation);
}
