namespace OrleansGeo.Tables;

/// <summary>Methods that change columns and names of tables, which stay in use, and that drop tables and bring them back.</summary>
public static class GeoAlterations
{
    /// <summary>Changes a column, or the name or a setting of a table, and returns the table.</summary>
    /// <exception cref="GeoException">The change was rejected, and the message says why; or its outcome is unknown.</exception>
    public static Task<TableInfo> AlterTableAsync(
        this GeoDatabase database, string table, TableAlteration alteration, CancellationToken cancellation = default) =>
        database.Client.Requests.ChangeAsync(
            (store, options, token) => store.AlterTableAsync(new(database.Name, table), alteration, options, token), cancellation);

    /// <summary>Sets how long a table keeps old versions of its rows, and returns the table.</summary>
    /// <param name="database">The database.</param>
    /// <param name="table">The name of the table.</param>
    /// <param name="time">From 10 minutes to 365 days; null for the setting of the nodes. Older versions are removed permanently.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="GeoException">The time is invalid, or the outcome is unknown.</exception>
    public static Task<TableInfo> SetKeepVersionsAsync(
        this GeoDatabase database, string table, TimeSpan? time, CancellationToken cancellation = default) =>
        database.AlterTableAsync(table, new TableAlteration.KeepVersions(time), cancellation);

    /// <summary>Makes a column not nullable, and waits until all rows are checked.</summary>
    /// <exception cref="GeoException">A row has no value in the column, which then stays nullable; or the outcome is unknown.</exception>
    public static async Task ForbidNullAsync(
        this GeoDatabase database, string table, string column, CancellationToken cancellation = default)
    {
        var begun = await database.Client.Requests.ChangeAsync(
            (store, options, token) => store.ForbidNullAsync(new(database.Name, table), column, options, token), cancellation);
        if (await database.Client.AwaitAsync(begun, cancellation) is { State: not OperationState.Done } ended)
        {
            var why = ended.Failure ?? "the check of the rows was cancelled";
            throw GeoException.Of(new(GeoErrorKind.Unprocessable, "column-stays-nullable", why, column), ResponseMeta.Local(), null);
        }
    }

    /// <summary>Drops a table. It can be read and brought back for as long as old versions of rows are kept.</summary>
    /// <exception cref="GeoException">The table does not exist, or the outcome is unknown.</exception>
    public static Task DropTableAsync(this GeoDatabase database, string table, CancellationToken cancellation = default) =>
        database.Client.Requests.ChangeAsync(
            (store, options, token) => store.DropTableAsync(new(database.Name, table), options, token), cancellation);

    /// <summary>Returns the dropped tables that can still be read and brought back, the latest drop first.</summary>
    /// <exception cref="GeoException">The database does not exist, or could not be read.</exception>
    public static async Task<ImmutableArray<DroppedTable>> ListDroppedTablesAsync(
        this GeoDatabase database, CancellationToken cancellation = default)
    {
        var dropped = await database.Client.Requests.ReadAsync(
            (store, options, token) => store.ListDroppedTablesAsync(database.Name, options, token), cancellation);
        return dropped.Items;
    }

    /// <summary>Brings a dropped table back, and returns it.</summary>
    /// <param name="database">The database.</param>
    /// <param name="table">The name of a dropped table with '@' and its id; or a plain name, for the latest drop under it.</param>
    /// <param name="name">The name under which the table comes back; null for the name that it had.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="GeoException">The table is not kept, its name is taken, or the outcome is unknown.</exception>
    public static Task<TableInfo> UndropTableAsync(
        this GeoDatabase database, string table, string? name = null, CancellationToken cancellation = default) =>
        database.Client.Requests.ChangeAsync(
            (store, options, token) => store.UndropTableAsync(new(database.Name, table), name, options, token), cancellation);

    /// <summary>Does what <see cref="UndropTableAsync"/> does, and also tells which foreign keys are restored and which are lost.</summary>
    /// <exception cref="GeoException">The table is not kept, its name is taken, or the outcome is unknown.</exception>
    public static Task<UndroppedTable> UndropTableWithReportAsync(
        this GeoDatabase database, string table, string? name = null, CancellationToken cancellation = default) =>
        database.Client.Requests.ChangeAsync(
            (store, options, token) => store.UndropTableWithReportAsync(new(database.Name, table), name, options, token), cancellation);

    /// <summary>Removes a table, or a dropped table, with its rows permanently.</summary>
    /// <exception cref="GeoException">The table does not exist, or the outcome is unknown.</exception>
    public static Task PurgeTableAsync(this GeoDatabase database, string table, CancellationToken cancellation = default) =>
        database.Client.Requests.ChangeAsync(
            (store, options, token) => store.PurgeTableAsync(new(database.Name, table), options, token), cancellation);
}
