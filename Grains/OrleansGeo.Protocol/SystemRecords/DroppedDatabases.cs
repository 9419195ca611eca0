namespace OrleansGeo.Protocol;

/// <summary>
/// The rules for the records of dropped databases. Such a database has its name, '@' and its
/// id as its name, and the version of its record is the time of the drop. Its tables are dropped tables with that name as their database,
/// so no database in use can take them for its own. They are removed when the record of the database is gone. Pure.
/// </summary>
internal static class DroppedDatabases
{
    /// <summary>The number of drops of one name that are kept: the oldest and the latest ones.</summary>
    public const int KeptOfOneNameMax = 8;

    /// <summary>Returns a dropped database by its name with the id; null if there is none.</summary>
    public static DatabaseRecord? Find(SystemView view, string name) =>
        DroppedTables.IdIn(name) is { } id && view.DroppedDatabases.TryGetValue(id, out var database) && database.Spec.Name == name
            ? database : null;

    /// <summary>Returns the dropped databases that had a name, the last dropped first.</summary>
    public static IEnumerable<DatabaseRecord> Named(SystemView view, string name) => view.DroppedDatabases.Values
        .Where(database => DroppedTables.PlainName(database.Spec.Name) == name)
        .OrderByDescending(static database => database.Version);

    /// <summary>True for a dropped table that was in use until its database was dropped. It is kept as long as the database.</summary>
    public static bool WasInUse(TableDescriptor table) =>
        DroppedTables.IsKeptName(table.Database) && DroppedTables.IsKeptName(table.Spec.Name) && table.DroppedAt is null;

    /// <summary>Returns the tables that come back with a dropped database.</summary>
    public static IEnumerable<TableRecord> TablesOf(SystemView view, DatabaseRecord database) =>
        view.Dropped.Values.Where(table => table.Info.Database == database.Spec.Name && WasInUse(table.Info));

    /// <summary>Returns the end of the time of a dropped database: the latest at which one of its tables would be removed.</summary>
    public static HlcTimestamp KeptUntil(SystemView view, DatabaseRecord database, long defaultMs) => database.Version.AddMillis(
        TablesOf(view, database).Select(table => VersionRetention.OfTable(table.Info, defaultMs)).Append(defaultMs).Max());
}
