using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.Backups;

/// <summary>
/// Begins the backups of schedules, and deletes their old ones. The leader of the system range runs it. An operation is begun in the same
/// write that advances its schedule, so each due time gets at most one. Times that passed during an outage get one backup together.
/// </summary>
internal sealed class BackupScheduler(
    GatewayServices core, CatalogCommit commit, OperationBegins begins, BackupRequests requests, BackupCatalog catalog) : IPeriodicTask
{
    private static readonly TimeSpan s_stepTimeout = TimeSpan.FromSeconds(20);

    // A slow listing must leave time to begin a full backup.
    private static readonly TimeSpan s_baseTimeout = TimeSpan.FromSeconds(10);

    // A location can have many thousands of backups. Other schedules wait meanwhile.
    private static readonly TimeSpan s_listingTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    public Task StartStep() => core.View.BackupSchedules.IsEmpty ? Task.CompletedTask : RunAsync();

    private async Task RunAsync()
    {
        foreach (var found in core.View.BackupSchedules.Values)
        {
            var scope = NewScope();
            if (await NextAsync(scope, found) is { } writes
                && (await commit.WriteOnceAsync(scope = NewScope(), writes)).Outcome is RangeOutcome.Written written)
            {
                await core.AwaitViewAsync(scope, written.Index);
            }
        }

        await Task.Delay(s_pause, core.Host.Time);
    }

    private async Task<ImmutableArray<KeyWrite>?> NextAsync(RequestState scope, FoundValue found)
    {
        var record = ScheduleRecord.Decode(found.Value!);
        var (next, plan) = record switch
        {
            { Deletion: { } id } when core.View.Operations.GetValueOrDefault(id) is var deletion and not { HasEnded: false } =>
                (record with { Deletion = null, DeletionFailure = FailureOf(deletion, "the deletion") }, null),
            { Operation: { } id } => (Ended(record, core.View.Operations.GetValueOrDefault(id)), null),
            { MustPrune: true, Deletion: null } => await PruneAsync(core.Host.NewRequest(s_listingTimeout), record),
            _ when record.Info.Next <= core.Host.WallTime => await BeginAsync(scope, record),
            _ => (record, null),
        };
        return next == record ? null : [.. plan?.Writes ?? [], next.Replace(found)];
    }

    private static string? FailureOf(OperationRecord? operation, string what) =>
        operation?.State == OperationState.Done ? null : operation?.Job!.Failure ?? $"{what} was cancelled";

    private static ScheduleRecord Ended(ScheduleRecord record, OperationRecord? operation)
    {
        if (operation is { HasEnded: false })
        {
            return record;
        }

        record = record with { Info = record.Info with { Failure = FailureOf(operation, "the backup") }, Operation = null };
        return operation is { State: OperationState.Done } && BackupSteps.StateOf<BackupState>(operation).Header is var header
            ? record with { Info = record.Info with { LastBackup = header.Name }, MustPrune = true, LastAt = header.At, Due = null }
            : record;
    }

    private async Task<(ScheduleRecord Next, CatalogPlan? Plan)> BeginAsync(RequestState scope, ScheduleRecord record)
    {
        var (schedule, id) = (record.Info.Schedule, OperationRecords.NewId(core, string.Empty, null));
        var spec = new BackupSpec(new(schedule.Location, BackupNames.OfSchedule(schedule.Name, record.Info.Next)), schedule.Source);
        var (plan, error) = await begins.PlanAsync(scope, id, async (_, nextId) =>
        {
            // After an error the backup is full, and its own plan reports the error.
            ImmutableArray<StoredBackup> all = [];
            if (schedule.FullEvery > 1)
            {
                all = (await catalog.FindAsync(scope.Fork(s_baseTimeout), schedule.Location, null)).Backups;
            }

            var last = ScheduleRetention.OwnOf(core.View, record, all).FirstOrDefault(static stored => stored.Damage is null)?.Header;
            var based = last?.Needs.Length + 1 < schedule.FullEvery ? last!.Name : null;
            if (based is not null
                && await requests.PlannerOf(scope.Fork(scope.Remaining / 2), spec with { Base = based }, schedule.Name)(id, nextId)
                    is { Error: null } incremental)
            {
                return incremental;
            }

            return await requests.PlannerOf(scope, spec, schedule.Name)(id, nextId);
        });
        var following = ScheduleRecord.NextAfter(schedule.Cron, HlcTimestamp.Later(core.Host.WallTime, record.Info.Next))
            ?? HlcTimestamp.Max;
        var info = record.Info with
        {
            Next = error is not null && BackupSteps.IsTemporary(error) ? record.Info.Next : following,
            Failure = error?.Detail ?? record.Info.Failure,
        };
        return (record with { Info = info, Operation = error is null ? id : null, Due = record.Due ?? record.Info.Next }, plan);
    }

    // A failure is not retried: the next backup leads here again.
    private async Task<(ScheduleRecord Next, CatalogPlan? Plan)> PruneAsync(RequestState scope, ScheduleRecord record)
    {
        var (schedule, id, failure) = (record.Info.Schedule, OperationRecords.NewId(core, string.Empty, null), (string?)null);
        var (plan, error) = await begins.PlanAsync(scope, id, async (_, _) =>
        {
            var (all, unread) = await catalog.FindAsync(scope, schedule.Location, null);
            (var expired, failure) = ScheduleRetention.Expired(core.View, record, all);
            var job = BackupDeletion.Begin(schedule.Location, expired, $"delete the old backups of the schedule {schedule.Name}", failure);
            return (expired.Length == 0 ? null : new(schedule.Source.Database, job), unread);
        });
        record = record with { MustPrune = false };
        return (plan is null ? record with { DeletionFailure = error?.Detail ?? failure } : record with { Deletion = id }, plan);
    }

    private RequestState NewScope() => core.Host.NewRequest(s_stepTimeout);
}
