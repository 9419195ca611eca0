using OrleansGeo.Requests;
using OrleansGeo.Schema.Jobs;
using OrleansGeo.Schema.Operations;

namespace OrleansGeo.Schema.Backups;

/// <summary>The parts of a gateway for backups and restores. ADR 0021 explains how they work together.</summary>
internal sealed class BackupServices
{
    private readonly GatewayServices _core;

    public BackupServices(
        GatewayServices core, CatalogServices schema, RowServices rows, OperationQueries operations, RequestHandlers handlers)
    {
        _core = core;
        var (reader, commit, fences) = (schema.Reader, schema.Commit, schema.Fences);
        var tasks = new TaskSender(core);
        var (catalog, deletion) = (new BackupCatalog(core, reader, tasks), new BackupDeletion(tasks));
        Worker = new(core, new(core, rows.FixedReads), schema.Changes);
        var begins = new OperationBegins(core, reader, commit);
        var requests = new BackupRequests(core, begins, commit, catalog);
        Scheduler = new(core, commit, begins, requests, catalog);
        Jobs =
        [
            new BackupJob(core, tasks, catalog, deletion), new BackupVerification(tasks), deletion,
            new RestoreJob(RestoreJob.Restore, core, rows, tasks, fences), new RestoreJob(RestoreJob.Copy, core, rows, tasks, fences),
        ];
        Erasures = new(core, tasks);
        Add(handlers, requests, new(core, commit, requests), operations);
        handlers.AddLocal("schedule-statistics", (ListScheduleStatistics _) => new Listing<ScheduleStatistics>(Measure().Schedules));
    }

    public BackupWorker Worker { get; }

    public ImmutableArray<IOperationJob> Jobs { get; }

    public BackupErasures Erasures { get; }

    public BackupScheduler Scheduler { get; }

    public BackupStatistics Measure() => BackupHealth.Of(_core.View, _core.Host.WallTime);

    private void Add(RequestHandlers handlers, BackupRequests requests, ScheduleRequests schedules, OperationQueries operations)
    {
        handlers.Add("back-up", (RequestState scope, BackUp request) =>
            operations.AnswerAsync(scope, requests.BackUpAsync(scope, request.Spec)));
        handlers.Add("list-backups", (RequestState scope, ListBackups request) => requests.ListAsync(scope, request.Location));
        handlers.Add("verify-backup", (RequestState scope, VerifyBackup request) =>
            operations.AnswerAsync(scope, requests.VerifyAsync(scope, request.Backup)));
        handlers.Add("delete-backup", (RequestState scope, DeleteBackup request) =>
            operations.AnswerAsync(scope, requests.DeleteAsync(scope, request.Backup)));
        handlers.Add("restore-backup", (RequestState scope, RestoreBackup request) =>
            operations.AnswerAsync(scope, requests.RestoreAsync(scope, request.Spec)));
        handlers.Add("copy-table", (RequestState scope, CopyTable request) =>
            operations.AnswerAsync(scope, requests.CopyAsync(scope, request.Table, request.Name, request.At)));
        handlers.Add("set-backup-schedule", (RequestState scope, SetBackupSchedule request) => schedules.SetAsync(scope, request.Schedule));
        handlers.AddListing("list-backup-schedules", _core, (ListBackupSchedules _) => schedules.List());
        handlers.Add("drop-backup-schedule", (RequestState scope, DropBackupSchedule request) =>
            schedules.DropAsync(scope, request.Schedule));
    }
}
