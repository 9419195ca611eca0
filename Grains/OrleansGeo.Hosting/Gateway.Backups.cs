using OrleansGeo.Localities;
using OrleansGeo.Requests;
using OrleansGeo.Schema;

namespace OrleansGeo.Hosting;

// Backups, restores, and copies of tables.
public sealed partial class Gateway
{
    private readonly BackupServices _backups;

    public Task<GeoResult<OperationInfo>> BackUpAsync(BackupSpec spec, RequestOptions options, CancellationToken cancellation) =>
        BeginJob("back-up", new BackUp(spec), (options, cancellation), scope => _backups.Requests.BackUpAsync(scope, spec));

    public Task<GeoResult<Listing<BackupInfo>>> ListBackupsAsync(string location, RequestOptions options, CancellationToken cancellation) =>
        Run("list-backups", (options, cancellation), scope => _backups.Requests.ListAsync(scope, location));

    public Task<GeoResult<OperationInfo>> VerifyBackupAsync(BackupRef backup, RequestOptions options, CancellationToken cancellation) =>
        BeginJob("verify-backup", new VerifyBackup(backup), (options, cancellation), scope => _backups.Requests.VerifyAsync(scope, backup));

    public Task<GeoResult<OperationInfo>> DeleteBackupAsync(BackupRef backup, RequestOptions options, CancellationToken cancellation) =>
        BeginJob("delete-backup", new DeleteBackup(backup), (options, cancellation), scope => _backups.Requests.DeleteAsync(scope, backup));

    public Task<GeoResult<OperationInfo>> RestoreBackupAsync(RestoreSpec spec, RequestOptions options, CancellationToken cancellation) =>
        BeginJob("restore-backup", new RestoreBackup(spec), (options, cancellation), scope => _backups.Requests.RestoreAsync(scope, spec));

    public Task<GeoResult<OperationInfo>> CopyTableAsync(
        TableRef table, string name, HlcTimestamp? at, RequestOptions options, CancellationToken cancellation) =>
        BeginJob(
            "copy-table", new CopyTable(table, name, at), (options, cancellation),
            scope => _backups.Requests.CopyAsync(scope, table, name, at));

    public Task<GeoResult<BackupScheduleInfo>> SetBackupScheduleAsync(
        BackupSchedule schedule, RequestOptions options, CancellationToken cancellation) =>
        Change(
            "set-backup-schedule", new SetBackupSchedule(schedule), (options, cancellation),
            scope => _backups.Schedules.SetAsync(scope, schedule));

    public Task<GeoResult<Listing<BackupScheduleInfo>>> ListBackupSchedulesAsync(RequestOptions options, CancellationToken cancellation) =>
        Run("list-backup-schedules", (options, cancellation), scope => Task.FromResult(scope.Ok(_backups.Schedules.List())));

    public Task<GeoResult<BackupScheduleInfo>> DropBackupScheduleAsync(
        string schedule, RequestOptions options, CancellationToken cancellation) =>
        Change(
            "drop-backup-schedule", new DropBackupSchedule(schedule), (options, cancellation),
            scope => _backups.Schedules.DropAsync(scope, schedule));

    Task<byte[]> INodeGateway.WorkOnBackupAsync(ImmutableArray<byte> task) => _backups.Worker.AnswerAsync(task);

    BackupStatistics INodeGateway.MeasureBackups() => _backups.Measure();

    private Task<GeoResult<OperationInfo>> BeginJob(
        string operation, object change, (RequestOptions Options, CancellationToken Cancellation) request,
        Func<RequestState, Task<CatalogEnd>> begin) =>
        Change(operation, change, request, scope => _operations.AnswerAsync(scope, begin(scope)));
}
