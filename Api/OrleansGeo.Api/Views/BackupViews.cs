namespace OrleansGeo.Api.Views;

/// <summary>
/// A backup to write. Without <c>tables</c>, it has all tables of the database. <c>at</c> is a version or an RFC 3339 time; by default the
/// backup has all acknowledged writes. With <c>base</c>, the name of an earlier backup in the location, only the changes since then are
/// written. <c>regionLocations</c> names, for a region, the location of the rows whose home it is.
/// </summary>
internal sealed record BackupBody(
    string Name, string Database, ImmutableArray<string>? Tables = null, string? At = null, string? Base = null,
    IReadOnlyDictionary<string, string>? RegionLocations = null);

/// <summary>
/// A restore. <c>database</c> is created if it does not exist. <c>tables</c> gives the new name of each table to restore; by default all
/// are restored under their names. <c>regions</c> names, for a region in the backup, the region that replaces it.
/// </summary>
internal sealed record RestoreBody(
    string Database, IReadOnlyDictionary<string, string>? Tables = null, IReadOnlyDictionary<string, string>? Regions = null);

/// <summary>The name of a new table, and the moment that it shows: a version or an RFC 3339 time, by default now.</summary>
internal sealed record TableCopyBody(string Name, string? At = null);

/// <summary>
/// A schedule. <c>cron</c> has five fields and is in UTC. The newest <c>keep</c> backups are kept, with those that they need. Of
/// <c>fullEvery</c> backups in a row, one is full and the others are incremental; by default all are full.
/// </summary>
internal sealed record BackupScheduleBody(
    string Cron, string Database, string Location, int Keep, int? FullEvery = null, ImmutableArray<string>? Tables = null,
    IReadOnlyDictionary<string, string>? RegionLocations = null);

/// <summary>
/// A backup. <c>at</c> is its moment as a version, and <c>time</c> the same as a time. Only a <c>complete</c> backup can be restored.
/// <c>needs</c> lists the backups on which it is based. <c>rows</c> and <c>bytes</c> count its own files.
/// </summary>
internal sealed record BackupView(
    string Name, string Database, string At, DateTime Time, bool Complete, ImmutableArray<string> Tables, ImmutableArray<string> Needs,
    long Rows, long Bytes, string? Schedule)
{
    /// <summary>Creates the view.</summary>
    public static BackupView Of(BackupInfo info) => new(
        info.Name, info.Database, info.At.ToString(), OperationView.TimeOf(info.At), info.IsComplete, info.Tables, info.Needs, info.Rows,
        info.Bytes, info.Schedule);
}

/// <summary>The backups in a location, newest first.</summary>
internal sealed record BackupsView(ImmutableArray<BackupView> Backups)
{
    /// <summary>Creates the view.</summary>
    public static BackupsView Of(Listing<BackupInfo> backups) => new([.. backups.Items.Select(BackupView.Of)]);
}

/// <summary>
/// A schedule. <c>next</c> is when its next backup is due, and <c>lastBackup</c> the last one that it completed. <c>failure</c> says why
/// its last attempt failed or is delayed.
/// </summary>
internal sealed record BackupScheduleView(
    string Name, string Cron, string Database, string Location, int Keep, int FullEvery, ImmutableArray<string> Tables,
    IReadOnlyDictionary<string, string> RegionLocations, DateTime Next, string? LastBackup, string? Failure)
{
    /// <summary>Creates the view.</summary>
    public static BackupScheduleView Of(BackupScheduleInfo info)
    {
        var (name, cron, location, source, keep, fullEvery) = info.Schedule;
        return new(
            name, cron, source.Database, location, keep, fullEvery, source.Tables, source.RegionLocations, OperationView.TimeOf(info.Next),
            info.LastBackup, info.Failure);
    }
}

/// <summary>The schedules of backups, by name.</summary>
internal sealed record BackupSchedulesView(ImmutableArray<BackupScheduleView> Schedules)
{
    /// <summary>Creates the view.</summary>
    public static BackupSchedulesView Of(Listing<BackupScheduleInfo> schedules) => new([.. schedules.Items.Select(BackupScheduleView.Of)]);
}
