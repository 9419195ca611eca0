namespace OrleansGeo.Schema;

/// <summary>The parts of a gateway for backups and restores. ADR 0021 explains how they work together.</summary>
internal sealed class BackupServices
{
    private readonly GatewayServices _core;

    public BackupServices(
        GatewayServices core, CatalogReader reader, CatalogCommit commit, SchemaFences fences, FixedTimestampReads fixedReads,
            JobRunner jobs)
    {
        _core = core;
        var tasks = new TaskSender(core);
        var (catalog, deletion) = (new BackupCatalog(core, tasks), new BackupDeletion(tasks));
        Worker = new(core, new(core, fixedReads));
        var begins = new OperationBegins(core, reader, commit);
        Requests = new(core, begins, commit, catalog);
        Schedules = new(core, reader, commit, Requests);
        Scheduler = new(core, commit, begins, Requests, catalog);
        jobs.Add(new BackupJob(core, tasks, catalog, deletion));
        jobs.Add(new BackupVerification(tasks));
        jobs.Add(deletion);
        jobs.Add(new RestoreJob(RestoreJob.Restore, core, tasks, fences));
        jobs.Add(new RestoreJob(RestoreJob.Copy, core, tasks, fences));
    }

    public BackupWorker Worker { get; }

    public BackupRequests Requests { get; }

    public ScheduleRequests Schedules { get; }

    public BackupScheduler Scheduler { get; }

    public BackupStatistics Measure() => BackupHealth.Of(_core.View, _core.Host.WallTime);
}
