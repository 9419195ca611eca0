namespace OrleansGeo;

/// <summary>Names a backup.</summary>
/// <param name="Location">The name of a backup location in the settings of the nodes.</param>
/// <param name="Name">The name of the backup in that location, with the rules of database names.</param>
[Encoded]
public sealed record BackupRef(string Location, string Name)
{
    /// <summary>The backup as the audit log names it.</summary>
    internal string Path => $"{Location}/{Name}";
}

/// <summary>The data that a backup contains, and the locations for the rows of single regions.</summary>
/// <param name="Database">The database.</param>
[Encoded]
public sealed record BackupSource(string Database)
{
    /// <summary>The tables; empty for all tables of the database.</summary>
    public ImmutableArray<string> Tables { get; init; } = [];

    /// <summary>
    /// For a region, the location of the rows whose home it is. Other rows go to the location of the backup. A region whose rows must not
    /// leave it, or its super region, needs an entry.
    /// </summary>
    public ImmutableSortedDictionary<string, string> RegionLocations { get; init; } = ImmutableSortedDictionary<string, string>.Empty;
}

/// <summary>A backup to write.</summary>
/// <param name="Backup">Its location and name.</param>
/// <param name="Source">Its content.</param>
[Encoded]
public sealed record BackupSpec(BackupRef Backup, BackupSource Source)
{
    /// <summary>The moment of the backup; null for one that includes every write that was acknowledged before the request.</summary>
    public HlcTimestamp? At { get; init; }

    /// <summary>An earlier backup in the same location. Only the changes since then are written. Null for a full backup.</summary>
    public string? Base { get; init; }
}

/// <summary>A backup in a location.</summary>
/// <param name="Name">The name of the backup.</param>
/// <param name="Database">The database that it was made of.</param>
/// <param name="At">Its moment.</param>
/// <param name="IsComplete">False while it is being written, if that was never finished, and if its manifest is damaged.</param>
/// <param name="Tables">Its tables; empty unless it is complete.</param>
/// <param name="Needs">The earlier backups whose files a restore also reads; empty for a full backup.</param>
/// <param name="Rows">The number of rows and deletions in its own files.</param>
/// <param name="Bytes">The size of its own files.</param>
/// <param name="Schedule">The schedule that made it; null if a user did.</param>
[Encoded]
public sealed record BackupInfo(
    string Name, string Database, HlcTimestamp At, bool IsComplete, ImmutableArray<string> Tables, ImmutableArray<string> Needs, long Rows,
    long Bytes, string? Schedule);

/// <summary>A restore of a backup into new tables.</summary>
/// <param name="Backup">The backup.</param>
/// <param name="Database">The database of the new tables. If it does not exist, it is created like the one in the backup.</param>
[Encoded]
public sealed record RestoreSpec(BackupRef Backup, string Database)
{
    /// <summary>For each table to restore, its new name. Empty to restore all tables under their names.</summary>
    public ImmutableSortedDictionary<string, string> Tables { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>For a region in the backup, the region that replaces it. Other regions stay.</summary>
    public ImmutableSortedDictionary<string, string> Regions { get; init; } = ImmutableSortedDictionary<string, string>.Empty;
}

/// <summary>A schedule that writes backups and deletes its old ones.</summary>
/// <param name="Name">The name, with the rules of database names and at most 47 characters. Names of its backups begin with it.</param>
/// <param name="Cron">When it runs: a cron expression with five fields, in UTC.</param>
/// <param name="Location">The location of its backups.</param>
/// <param name="Source">The content of its backups.</param>
/// <param name="Keep">The number of its newest backups that are kept, together with those that they need.</param>
/// <param name="FullEvery">Of this many backups in a row, one is full and the others are incremental.</param>
[Encoded]
public sealed record BackupSchedule(string Name, string Cron, string Location, BackupSource Source, int Keep, int FullEvery = 1);

/// <summary>A schedule and its state.</summary>
/// <param name="Schedule">The schedule.</param>
/// <param name="Next">When its next backup is due.</param>
/// <param name="LastBackup">The name of the last backup that it completed; null if there is none.</param>
/// <param name="Failure">Why its last attempt failed or is delayed; null if it was not.</param>
[Encoded]
public sealed record BackupScheduleInfo(BackupSchedule Schedule, HlcTimestamp Next, string? LastBackup, string? Failure);

/// <summary>The state of a schedule of backups.</summary>
/// <param name="Name">Its name.</param>
/// <param name="HasBackupFailed">True if its last backup failed or could not begin.</param>
/// <param name="HasDeletionFailed">True if its old backups were not deleted the last time.</param>
/// <param name="Overdue">The time since a backup should have been complete; zero if none is overdue.</param>
/// <param name="Age">The time since the moment of its last complete backup; null if none is known.</param>
[Encoded]
internal sealed record ScheduleStatistics(string Name, bool HasBackupFailed, bool HasDeletionFailed, TimeSpan Overdue, TimeSpan? Age);
