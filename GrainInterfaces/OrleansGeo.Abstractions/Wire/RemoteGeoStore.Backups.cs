using OrleansGeo.Requests;

namespace OrleansGeo.Wire;

// Backups, restores, and copies of tables.
public abstract partial class RemoteGeoStore
{
    /// <inheritdoc />
    public Task<GeoResult<OperationInfo>> BackUpAsync(BackupSpec spec, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new BackUp(spec), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<Listing<BackupInfo>>> ListBackupsAsync(string location, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ListBackups(location), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<OperationInfo>> VerifyBackupAsync(BackupRef backup, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new VerifyBackup(backup), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<OperationInfo>> DeleteBackupAsync(BackupRef backup, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new DeleteBackup(backup), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<OperationInfo>> RestoreBackupAsync(RestoreSpec spec, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new RestoreBackup(spec), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<OperationInfo>> CopyTableAsync(
        TableRef table, string name, HlcTimestamp? at, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new CopyTable(table, name, at), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<BackupScheduleInfo>> SetBackupScheduleAsync(
        BackupSchedule schedule, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new SetBackupSchedule(schedule), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<Listing<BackupScheduleInfo>>> ListBackupSchedulesAsync(RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ListBackupSchedules(), options, cancellation);

    /// <inheritdoc />
    public Task<GeoResult<BackupScheduleInfo>> DropBackupScheduleAsync(
        string schedule, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new DropBackupSchedule(schedule), options, cancellation);
}
