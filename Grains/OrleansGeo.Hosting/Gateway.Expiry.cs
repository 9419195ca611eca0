using OrleansGeo.Localities;
using OrleansGeo.Requests;
using OrleansGeo.Schema;

namespace OrleansGeo.Hosting;

// Rows that expire, and operations that delete rows.
public sealed partial class Gateway
{
    private readonly RowRemoval _removal;
    private readonly ExpiryChanges _expiryChanges;
    private readonly ExpiredRowCleanup _expiredRows;
    private readonly RowDeletionJob _rowDeletion;

    public Task<GeoResult<ExpiryInfo>> GetExpiryAsync(TableRef table, RequestOptions options, CancellationToken cancellation) =>
        Run("get-expiry", (options, cancellation), async scope =>
        {
            var (record, error) = await _catalog.TableAsync(scope, table);
            return record is null ? scope.Fail<ExpiryInfo>(error!) : scope.Ok(new ExpiryInfo(record.Info.Spec.Expiry));
        });

    public Task<GeoResult<ExpiryInfo>> SetExpiryAsync(
        TableRef table, TableExpiry? expiry, RequestOptions options, CancellationToken cancellation) =>
        Change("set-expiry", new SetExpiry(table, expiry), (options, cancellation), scope =>
            _expiryChanges.SetAsync(scope, table, expiry, options.IdempotencyKey));

    public Task<GeoResult<OperationInfo>> DeleteRowsAsync(
        TableRef table, RowSelection rows, RequestOptions options, CancellationToken cancellation) =>
        Change("delete-rows", new DeleteRows(table, rows), (options, cancellation), scope =>
            _operations.AnswerAsync(scope, _rowDeletion.BeginAsync(scope, table, rows, options.IdempotencyKey)));

    public void RemoveExpiredRows() => _expiredRows.Run();
}
