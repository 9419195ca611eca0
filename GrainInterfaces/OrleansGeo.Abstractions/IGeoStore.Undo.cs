using OrleansGeo.Requests;

namespace OrleansGeo;

// Dropped databases, and the foreign keys of dropped tables. Programs get these through REST and typed clients.
public partial interface IGeoStore
{
    /// <summary>Drops a database with its tables. Without force, it is refused while a transaction is open in the database.</summary>
    internal sealed Task<GeoResult<DatabaseInfo>> DropDatabaseWithTablesAsync(
        string database, bool force, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new DropDatabaseWithTables(database, force), options, cancellation);

    /// <summary>Returns the dropped databases that can still be brought back, the latest drop first.</summary>
    internal sealed Task<GeoResult<Listing<DroppedDatabase>>> ListDroppedDatabasesAsync(
        RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ListDroppedDatabases(), options, cancellation);

    /// <summary>Brings a dropped database back, under its former name or a given one. A plain name means its latest drop.</summary>
    internal sealed Task<GeoResult<DatabaseInfo>> UndropDatabaseAsync(
        string database, string? name, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new UndropDatabase(database, name), options, cancellation);

    /// <summary>Removes a dropped database, whose name has '@' and its id, permanently.</summary>
    internal sealed Task<GeoResult<DatabaseInfo>> PurgeDatabaseAsync(
        string database, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new PurgeDatabase(database), options, cancellation);

    /// <summary>Tells whether the called node has an open transaction in a database.</summary>
    internal sealed Task<GeoResult<DatabaseUsage>> GetDatabaseUsageAsync(
        long databaseId, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new GetDatabaseUsage(databaseId), options, cancellation);

    /// <summary>Does what <see cref="UndropTableAsync"/> does, and also tells which foreign keys are restored and which are lost.</summary>
    internal sealed async Task<GeoResult<UndroppedTable>> UndropTableWithReportAsync(
        TableRef table, string? name, RequestOptions options, CancellationToken cancellation)
    {
        if (this is IForwardingStore)
        {
            return await AskAsync(new UndropTableWithReport(table, name), options, cancellation);
        }

        // An application's own store has only the public method.
        var undropped = await UndropTableAsync(table, name, options, cancellation);
        return new(undropped.IsOk ? new(undropped.Value, []) : null, undropped.Error, undropped.Meta);
    }
}
