using System.Text.Json.Serialization;

namespace OrleansGeo.Schema.Backups;

/// <summary>The first file of a backup, in each of its locations. It shows that nodes share the location.</summary>
/// <param name="Format">The version of the format.</param>
/// <param name="Name">The name that the user gave.</param>
/// <param name="Id">The name of its folder. No other attempt has the same, so a node that writes late cannot harm another backup.</param>
/// <param name="Cluster">The id of the cluster.</param>
/// <param name="Database">The name of the database.</param>
/// <param name="At">The moment.</param>
/// <param name="Locations">The other locations with files of this backup.</param>
/// <param name="Needs">The folders of the backups on which it is based, oldest first.</param>
/// <param name="Schedule">The schedule that made it, or null.</param>
/// <param name="PartOf">In a location that has only the rows of some regions, the location of the backup itself; otherwise null.</param>
/// <param name="Instance">
/// The installation of the cluster, which has its own ids of tables. Null in old backups.
/// </param>
internal sealed record BackupHeader(
    int Format, string Name, string Id, string Cluster, string Database, HlcTimestamp At, ImmutableArray<string> Locations,
    ImmutableArray<string> Needs, string? Schedule = null, string? PartOf = null, string? Instance = null)
{
    public const int FirstFormat = 1;

    /// <summary>The same files, whose definitions or rows may need <see cref="ClusterVersions.Minimum"/>.</summary>
    public const int DefaultFormat = 2;

    /// <summary>The same files, whose definitions need <see cref="ClusterVersion.Fourth"/>.</summary>
    public const int WithFourthVersion = 3;

    [JsonIgnore]
    public string Folder => $"{Name}/{Id}";

    /// <summary>Returns the format of a new backup of some tables of a database.</summary>
    public static int FormatOf(DatabaseSpec database, IEnumerable<TableDescriptor> tables) =>
        DescriptorCodec.VersionOf(database) >= (byte)ClusterVersion.Fourth
        || tables.Any(static table => !table.Origins.IsEmpty || DefinitionErrors.FindNeedOfFourth(table.Spec) is not null)
            ? WithFourthVersion : DefaultFormat;

    /// <summary>True if another cluster, or another installation of this one, has certainly written the backup.</summary>
    public bool IsForeign(SystemView view) => Cluster != view.ClusterId || (Instance is not null && Instance != view.InstanceId);
}

/// <summary>The last file of a backup. It lists all that a restore reads, including the files of earlier backups.</summary>
/// <param name="Backup">The header.</param>
/// <param name="Regions">The regions of the database, for readers.</param>
/// <param name="Record">The catalog's record of the database.</param>
/// <param name="Tables">The tables.</param>
internal sealed record BackupManifest(
    BackupHeader Backup, ImmutableArray<string> Regions, byte[] Record, ImmutableArray<ManifestTable> Tables)
{
    public DatabaseRecord DecodeDatabase() => SystemRecords.DecodeDatabase(Record, Backup.At);
}

/// <summary>A table in a manifest. Columns and key are for readers; a restore uses the catalog's record.</summary>
internal sealed record ManifestTable(
    string Name, ImmutableArray<ManifestColumn> Columns, ImmutableArray<string> PrimaryKey, byte[] Record, ImmutableArray<BackupPart> Parts)
{
    /// <summary>The counters of its sequences, in the order of their columns; null if it has none.</summary>
    public SavedSequence[]? Sequences { get; init; }

    public static ManifestTable Of(TableDescriptor table, IEnumerable<BackupPart> parts) => new(
        table.Spec.Name,
        [.. table.Spec.Columns.Zip(table.ColumnIds, ManifestColumn.Of)],
        table.Spec.PrimaryKey,
        SystemRecords.Encode(table with { Earlier = [] }),
        [.. parts]);

    public TableDescriptor DecodeTable() => SystemRecords.DecodeTable(Record, HlcTimestamp.Zero).Info;
}

/// <summary>A column, and the id under which rows store it.</summary>
internal sealed record ManifestColumn(int Id, string Name, string Type)
{
    public static ManifestColumn Of(ColumnSpec column, int id) => new(id, column.Name, ColumnType.NameOf(column.Type));
}

/// <summary>A span of the rows of one partition, as a chain of files. It names no key, so it may leave the region of the rows.</summary>
/// <param name="Partition">The id of the partition.</param>
/// <param name="Home">Where the rows were at home.</param>
/// <param name="Folder">The folder of its files.</param>
/// <param name="Layer">Zero if it has all rows. Otherwise it has changes, which apply after those of lower layers.</param>
/// <param name="Location">The location of its files; null for that of the manifest.</param>
/// <param name="LastFile">The checksum of its last file; null if it has none.</param>
/// <param name="Rows">The number of its rows and deletions.</param>
/// <param name="Bytes">The size of its files.</param>
internal sealed record BackupPart(
    long Partition, RowHome Home, string Folder, int Layer, string? Location = null, string? LastFile = null, long Rows = 0,
    long Bytes = 0);

/// <summary>The content of one folder in a location.</summary>
/// <param name="Folder">The folder.</param>
/// <param name="Header">Its header; null if it is missing or damaged.</param>
/// <param name="Info">Its description for users; null without a header, and for a part of a backup in another location.</param>
/// <param name="Manifest">Its manifest, if that is valid and was asked for.</param>
/// <param name="Damage">Why it is not complete; null if it is.</param>
/// <param name="IsUnavailable">True if it may be whole, but its files or those of a backup that it needs cannot be used now.</param>
internal sealed record StoredBackup(
    string Folder, BackupHeader? Header = null, BackupInfo? Info = null, BackupManifest? Manifest = null, string? Damage = null,
    bool IsUnavailable = false);
