using System.Globalization;

namespace OrleansGeo.Protocol;

/// <summary>
/// The rules for the records of dropped tables. A table that is kept for an undo is named <c>name@id</c>. The time of its drop is
/// <see cref="TableDescriptor.DroppedAt"/> if that is set, and otherwise the record's version. A record without this suffix is being
/// removed, and cannot be restored. The methods have no side effects.
/// </summary>
internal static class DroppedTables
{
    private const char Separator = '@';

    /// <summary>True for a name that only a kept table can have.</summary>
    public static bool IsKeptName(string name) => SeparatorIn(name) >= 0;

    /// <summary>Returns the name under which a dropped table or database is kept.</summary>
    public static string KeptName(string name, long id) => string.Create(CultureInfo.InvariantCulture, $"{name}{Separator}{id}");

    /// <summary>Returns the time at which a table was dropped.</summary>
    public static HlcTimestamp DroppedAt(TableRecord table) => table.Info.DroppedAt ?? table.Version;

    /// <summary>Returns the name that a table had before it was dropped.</summary>
    public static string PlainName(string name) => SeparatorIn(name) is >= 0 and var at ? name[..at] : name;

    /// <summary>
    /// Returns the record with which a dropped table is kept. Its ranges must reject older versions, so that its rows no longer change.
    /// </summary>
    public static TableDescriptor Kept(TableDescriptor table) => table with
    {
        Spec = table.Spec with { Name = KeptName(table.Spec.Name, table.Id) },
        SchemaVersion = table.SchemaVersion + 1,
        MinSchemaVersion = table.SchemaVersion + 1,
        FormerNames = [],
    };

    /// <summary>Does the same for a table whose ranges are not closed yet. Until then, nodes may use it by a former name too.</summary>
    public static TableDescriptor KeptWithFormerNames(TableDescriptor table) => Kept(table) with { FormerNames = table.FormerNames };

    /// <summary>Returns the writes that replace the record of a table, if it is unchanged, by that of a dropped one.</summary>
    public static KeyWrite[] Drop(TableRecord table, TableDescriptor dropped) =>
    [
        new(WriteKind.Delete, SystemKeys.Table(table.Info.Database, table.Info.Spec.Name), default, Precondition.VersionIs(table.Version)),
        new(WriteKind.Put, SystemKeys.Dropped(dropped.Id), SystemRecords.Encode(dropped), Precondition.Absent),
    ];

    /// <summary>Returns the writes that drop tables without keeping them for an undo.</summary>
    public static IEnumerable<KeyWrite> Discard(IEnumerable<TableRecord> tables) => tables.SelectMany(static one => Drop(one, one.Info));

    /// <summary>Returns a table without the properties that only a dropped one has.</summary>
    public static TableDescriptor WithoutDrop(TableDescriptor table) =>
        table with { DroppedAt = null, RemovedForeignKeys = [], FormerNames = [] };

    /// <summary>Returns the record of a dropped table whose ranges are to be removed.</summary>
    public static TableDescriptor Purged(TableDescriptor table) =>
        table with { Spec = table.Spec with { Name = PlainName(table.Spec.Name) } };

    /// <summary>Returns the id in the name of a kept table; null for other names.</summary>
    public static long? IdIn(string name) =>
        SeparatorIn(name) is >= 0 and var at
        && long.TryParse(name.AsSpan(at + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? id : null;

    /// <summary>Returns a kept table of a database in use by its name; null if there is none.</summary>
    public static TableRecord? Find(SystemView view, TableRef name) =>
        IdIn(name.Table) is { } id && view.Dropped.TryGetValue(id, out var table) && table.Info.Database == name.Database
            && table.Info.Spec.Name == name.Table && !IsKeptName(name.Database) && MayBeKept(view, table.Info) ? table : null;

    /// <summary>Returns the kept tables of a database, the last dropped first.</summary>
    public static IEnumerable<TableRecord> KeptIn(SystemView view, string database) => view.Dropped.Values
        .Where(table => table.Info.Database == database && MayBeKept(view, table.Info))
        .OrderByDescending(DroppedAt);

    /// <summary>Returns the end of the time of a kept table, given how long the nodes keep old versions.</summary>
    public static HlcTimestamp KeptUntil(TableRecord table, long defaultMs) =>
        DroppedAt(table).AddMillis(VersionRetention.AtLeastDefault(table.Info, defaultMs));

    /// <summary>True when a dropped table is kept until its time is over.</summary>
    public static bool MayBeKept(SystemView view, TableDescriptor table) =>
        IsKeptName(table.Spec.Name) && !TemporaryNames.IsTable(table.Spec.Name) && HasHome(view, table)
        && TableSuccession.HasLine(view, table);

    /// <summary>
    /// True when a dropped table still has a place for its rows. It has none if its database was removed, even if a newer one has the name.
    /// Neither has it if a region was dropped to which its rows are bound, because they would have to move to another region.
    /// </summary>
    public static bool HasHome(SystemView view, TableDescriptor table) =>
        view.DatabaseOrDropped(table.Database) is { } database && database.Id < table.Id
        && (table.Becomes ?? table.Spec.Locality) switch
        {
            TableLocality.Regional { Region: { } home } => database.Spec.Regions.Contains(home),
            TableLocality.RegionalByRow => table.Partitions.All(one => !one.TakesRows || database.Spec.Regions.Contains(one.Region)),
            _ => true,
        };

    /// <summary>
    /// Returns a dropped table without the settings that its database no longer allows. Dropped tables never prevent a change of their
    /// database, and no such change rewrites their records.
    /// </summary>
    public static TableDescriptor FitTo(DatabaseSpec database, TableDescriptor table) => table with
    {
        Spec = table.Spec with
        {
            Locality = table.Spec.Locality is TableLocality.Regional { Region: { } home } && !database.Regions.Contains(home)
                ? new TableLocality.Regional() : table.Spec.Locality,
            Failover = table.Spec.Failover.RemoveAll(region => !database.Regions.Contains(region)),
            Survive = table.Spec.Survive == SurvivalGoal.Region && !CanSurviveRegion(database, table) ? null : table.Spec.Survive,
        },
    };

    // A name of a user that has the separator is stored in quotes.
    private static int SeparatorIn(string name) => QuotedNames.IndexOf(name, Separator);

    private static bool CanSurviveRegion(DatabaseSpec database, TableDescriptor table) =>
        (database.Regions.Length >= TableGoals.RegionsForRegionGoal || database.WitnessRegion is not null)
        && (table.Spec.Locality is TableLocality.Global || (database.Placement == PlacementPolicy.Default && database.SuperRegions.All(
            group => group.Regions.Length >= Math.Min(TableGoals.RegionsForRegionGoal, database.Regions.Length)
                || !group.Regions.Any(region => IsHome(database, table, region)))));

    private static bool IsHome(DatabaseSpec database, TableDescriptor table, string region) =>
        table.Spec.Locality is TableLocality.RegionalByRow
        || region == ((table.Spec.Locality as TableLocality.Regional)?.Region ?? database.PrimaryRegion);
}
