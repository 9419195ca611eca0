namespace OrleansGeo.Tables;

/// <summary>Methods that drop databases and bring them back.</summary>
public static class GeoDroppedDatabases
{
    /// <summary>Drops a database with its tables. It can be brought back for as long as old versions of rows are kept.</summary>
    /// <param name="client">The client.</param>
    /// <param name="database">The name of the database.</param>
    /// <param name="force">True to drop it although transactions are open in it. They fail.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="GeoException">The database does not exist or is in use, or the outcome is unknown.</exception>
    public static Task DropDatabaseAsync(
        this GeoClient client, string database, bool force = false, CancellationToken cancellation = default) =>
        client.Requests.ChangeAsync(
            (store, options, token) => store.DropDatabaseWithTablesAsync(database, force, options, token), cancellation);

    /// <summary>Returns the dropped databases that can still be brought back, the latest drop first.</summary>
    /// <exception cref="GeoException">The list could not be read.</exception>
    public static async Task<ImmutableArray<DroppedDatabase>> ListDroppedDatabasesAsync(
        this GeoClient client, CancellationToken cancellation = default)
    {
        var dropped = await client.Requests.ReadAsync(
            static (store, options, token) => store.ListDroppedDatabasesAsync(options, token), cancellation);
        return dropped.Items;
    }

    /// <summary>Brings a dropped database back with its tables, and returns it.</summary>
    /// <param name="client">The client.</param>
    /// <param name="database">The name of a dropped database with '@' and its id; or a plain name, for the latest drop under it.</param>
    /// <param name="name">The name under which the database comes back; null for the name that it had.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="GeoException">The database is not kept, its name is taken, or the outcome is unknown.</exception>
    public static Task<DatabaseInfo> UndropDatabaseAsync(
        this GeoClient client, string database, string? name = null, CancellationToken cancellation = default) =>
        client.Requests.ChangeAsync((store, options, token) => store.UndropDatabaseAsync(database, name, options, token), cancellation);

    /// <summary>Removes a dropped database, whose name has '@' and its id, permanently.</summary>
    /// <exception cref="GeoException">The database is not kept, or the outcome is unknown.</exception>
    public static Task PurgeDatabaseAsync(this GeoClient client, string database, CancellationToken cancellation = default) =>
        client.Requests.ChangeAsync((store, options, token) => store.PurgeDatabaseAsync(database, options, token), cancellation);
}
