using OrleansGeo.Requests;
using OrleansGeo.Schema;

namespace OrleansGeo.Hosting;

// Changes of columns and names, and dropped tables.
public sealed partial class Gateway
{
    private readonly TableAlterations _alterations;
    private readonly DroppedTableRequests _droppedRequests;

    public Task<GeoResult<TableInfo>> AlterTableAsync(
        TableRef table, TableAlteration alteration, RequestOptions options, CancellationToken cancellation) =>
        Change(
            "alter-table", new AlterTable(table, alteration), (options, cancellation),
            scope => _alterations.AlterAsync(scope, table, alteration, options.IdempotencyKey));

    public Task<GeoResult<OperationInfo>> ForbidNullAsync(
        TableRef table, string column, RequestOptions options, CancellationToken cancellation) =>
        Change("forbid-null", new ForbidNull(table, column), (options, cancellation), scope =>
            _operations.AnswerAsync(scope, _alterations.ForbidNullAsync(scope, table, column, options.IdempotencyKey)));

    public Task<GeoResult<TableInfo>> GetTableHistoryAsync(
        TableRef table, ReadBound bound, RequestOptions options, CancellationToken cancellation) =>
        GetTableAsync(table, bound, options, cancellation);

    public Task<GeoResult<Listing<DroppedTable>>> ListDroppedTablesAsync(
        string database, RequestOptions options, CancellationToken cancellation) =>
        Run("list-dropped-tables", (options, cancellation), scope => _droppedRequests.ListAsync(scope, database));

    public Task<GeoResult<TableInfo>> UndropTableAsync(
        TableRef table, string? name, RequestOptions options, CancellationToken cancellation) =>
        Change(
            "undrop-table", new UndropTable(table, name), (options, cancellation),
            scope => _droppedRequests.UndropAsync(scope, table, name, options.IdempotencyKey));

    public Task<GeoResult<TableInfo>> PurgeTableAsync(TableRef table, RequestOptions options, CancellationToken cancellation) =>
        Change("purge-table", new PurgeTable(table), (options, cancellation), scope => DroppedTables.IdIn(table.Table) is { } id
            ? _droppedRequests.PurgeAsync(scope, table, id, options.IdempotencyKey)
            : _changes.DropTableAsync(scope, table, options.IdempotencyKey, purge: true));
}
