using OrleansGeo.Requests;

namespace OrleansGeo;

// Backups, restores, and copies of tables.
public partial interface IGeoStore
{
    /// <summary>Begins to write a backup of a database, or of some of its tables, as of one moment.</summary>
    Task<GeoResult<OperationInfo>> BackUpAsync(BackupSpec spec, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new BackUp(spec), options, cancellation);

    /// <summary>Lists the backups in a location, newest first.</summary>
    Task<GeoResult<Listing<BackupInfo>>> ListBackupsAsync(string location, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ListBackups(location), options, cancellation);

    /// <summary>Begins to read all files of a backup. The operation fails if one is missing or damaged.</summary>
    Task<GeoResult<OperationInfo>> VerifyBackupAsync(BackupRef backup, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new VerifyBackup(backup), options, cancellation);

    /// <summary>Begins to delete a backup that no other backup and no operation needs.</summary>
    Task<GeoResult<OperationInfo>> DeleteBackupAsync(BackupRef backup, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new DeleteBackup(backup), options, cancellation);

    /// <summary>Begins to restore a backup into new tables. They get their names together, when all are complete.</summary>
    Task<GeoResult<OperationInfo>> RestoreBackupAsync(RestoreSpec spec, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new RestoreBackup(spec), options, cancellation);

    /// <summary>Begins to copy a table, as it was at a moment or is now, into a new table of the same database.</summary>
    Task<GeoResult<OperationInfo>> CopyTableAsync(
        TableRef table, string name, HlcTimestamp? at, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new CopyTable(table, name, at), options, cancellation);

    /// <summary>Creates or replaces a schedule of backups.</summary>
    Task<GeoResult<BackupScheduleInfo>> SetBackupScheduleAsync(
        BackupSchedule schedule, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new SetBackupSchedule(schedule), options, cancellation);

    /// <summary>Lists the schedules of backups, by name.</summary>
    Task<GeoResult<Listing<BackupScheduleInfo>>> ListBackupSchedulesAsync(RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ListBackupSchedules(), options, cancellation);

    /// <summary>Removes a schedule. Its backups stay.</summary>
    Task<GeoResult<BackupScheduleInfo>> DropBackupScheduleAsync(string schedule, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new DropBackupSchedule(schedule), options, cancellation);
}
