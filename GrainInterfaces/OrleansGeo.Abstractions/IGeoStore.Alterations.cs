using OrleansGeo.Requests;

namespace OrleansGeo;

// Changes of columns and names, and dropped tables.
public partial interface IGeoStore
{
    /// <summary>Changes a column, name or setting of a table. Returns when no node can write by the earlier definition any more.</summary>
    Task<GeoResult<TableInfo>> AlterTableAsync(
        TableRef table, TableAlteration alteration, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new AlterTable(table, alteration), options, cancellation);

    /// <summary>Begins to make a column not nullable. The operation fails, and changes nothing, if a row has no value in it.</summary>
    Task<GeoResult<OperationInfo>> ForbidNullAsync(TableRef table, string column, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ForbidNull(table, column), options, cancellation);

    /// <summary>
    /// Begins to add a check. New writes must meet it at once. The operation fails, and changes nothing, if an existing row does not.
    /// </summary>
    Task<GeoResult<OperationInfo>> AddCheckAsync(TableRef table, CheckSpec check, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new AddCheck(table, check), options, cancellation);

    /// <summary>
    /// Begins to add a foreign key. New writes must meet it at once. The operation fails, and removes the key, if a row has no parent.
    /// </summary>
    Task<GeoResult<OperationInfo>> AddForeignKeyAsync(
        TableRef table, ForeignKeySpec key, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new AddForeignKey(table, key), options, cancellation);

    /// <summary>Begins to test the rows for a foreign key that is not valid. If the operation fails, the key stays as it is.</summary>
    Task<GeoResult<OperationInfo>> ValidateForeignKeyAsync(
        TableRef table, string name, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ValidateForeignKey(table, name), options, cancellation);

    /// <summary>
    /// Begins to change <see cref="ColumnSpec.SqlType"/>. With a type that holds every value of the current one, the operation is done at
    /// once. Otherwise it fails, and changes nothing, if a stored value does not fit or would have to be rewritten.
    /// </summary>
    Task<GeoResult<OperationInfo>> SetSqlTypeAsync(
        TableRef table, string column, string sqlType, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new SetSqlType(table, column, sqlType), options, cancellation);

    /// <summary>Sets or removes the value of a setting with which connections of SQL begin. Only SQL calls this.</summary>
    internal sealed Task<GeoResult<DatabaseInfo>> SetSessionDefaultAsync(
        string database, string? name, string? value, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new SetSessionDefault(database, name, value), options, cancellation);

    /// <summary>
    /// Returns a table with its former names and the histories of its columns, which other answers of a remote store omit.
    /// </summary>
    Task<GeoResult<TableInfo>> GetTableHistoryAsync(
        TableRef table, ReadBound bound, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new GetTableHistory(table, bound), options, cancellation);

    /// <summary>Returns the dropped tables of a database that can still be read and brought back, the latest drop first.</summary>
    Task<GeoResult<Listing<DroppedTable>>> ListDroppedTablesAsync(
        string database, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ListDroppedTables(database), options, cancellation);

    /// <summary>
    /// Brings a dropped table back, under its former name or a given one. A table's name without '@' and id means its latest drop.
    /// </summary>
    Task<GeoResult<TableInfo>> UndropTableAsync(TableRef table, string? name, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new UndropTable(table, name), options, cancellation);

    /// <summary>Removes a table, or a dropped table, with its rows permanently.</summary>
    Task<GeoResult<TableInfo>> PurgeTableAsync(TableRef table, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new PurgeTable(table), options, cancellation);
}
