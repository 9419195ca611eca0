using OrleansGeo.Requests;

namespace OrleansGeo.Wire;

// Changes of columns and names, and dropped tables.
public abstract partial class RemoteGeoStore
{
    /// <inheritdoc />
    public Task<GeoResult<TableInfo>> AlterTableAsync(
        TableRef table, TableAlteration alteration, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new AlterTable(table, alteration), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<OperationInfo>> ForbidNullAsync(
        TableRef table, string column, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ForbidNull(table, column), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<TableInfo>> GetTableHistoryAsync(
        TableRef table, ReadBound bound, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new GetTableHistory(table, bound), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<Listing<DroppedTable>>> ListDroppedTablesAsync(
        string database, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ListDroppedTables(database), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<TableInfo>> UndropTableAsync(
        TableRef table, string? name, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new UndropTable(table, name), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<TableInfo>> PurgeTableAsync(TableRef table, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new PurgeTable(table), options, cancellation);
}
