namespace OrleansGeo.Schema;

/// <summary>
/// Begins the backups of schedules, and deletes their old ones. The leader of the system range runs it. An operation is begun in the same
/// write that advances its schedule, so each due time gets at most one. Times that passed during an outage get one backup together.
/// </summary>
internal sealed class BackupScheduler(
    GatewayServices core, CatalogCommit commit, OperationBegins begins, BackupRequests requests, BackupCatalog catalog)
{
    private static readonly TimeSpan s_stepTimeout = TimeSpan.FromSeconds(20);

    // A slow listing must leave time to begin a full backup.
    private static readonly TimeSpan s_baseTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);
    private bool _isBusy;

    /// <summary>Starts the next steps if there are schedules. Called regularly by the node.</summary>
    public void Run()
    {
        if (!_isBusy && !core.View.BackupSchedules.IsEmpty)
        {
            _isBusy = true;
            _ = RunAsync();
        }
    }

    /// <summary>Returns the backups of a schedule to delete: those beyond the newest complete ones that nothing needs.</summary>
    private static StoredBackup[] Expired(SystemView view, BackupSchedule schedule, ImmutableArray<StoredBackup> all)
    {
        StoredBackup[] own = [.. OwnOf(view, schedule, all)];
        StoredBackup[] old = [.. own.Except(own.Where(static stored => stored.Damage is null).Take(schedule.Keep))];
        var needed = BackupUses.Needed(view, schedule.Location, all, all.Except(old));
        return [.. old.Where(stored => !needed.Contains(stored.Folder))];
    }

    // Newest first. Another cluster may use the same location and the same name of a schedule.
    private static IEnumerable<StoredBackup> OwnOf(SystemView view, BackupSchedule schedule, ImmutableArray<StoredBackup> all) => all
        .Where(stored => stored.Header is { PartOf: null } header
            && (header.Schedule, header.Cluster, header.Database) == (schedule.Name, view.ClusterId, schedule.Source.Database))
        .OrderByDescending(static stored => stored.Header!.At);

    private async Task RunAsync()
    {
        try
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
        finally
        {
            _isBusy = false;
        }
    }

    private async Task<ImmutableArray<KeyWrite>?> NextAsync(RequestState scope, FoundValue found)
    {
        var record = ScheduleRecord.Decode(found.Value!);
        var (next, plan) = record switch
        {
            { Operation: { } id } => (Ended(record, core.View.Operations.GetValueOrDefault(id)), null),
            { MustPrune: true } => await PruneAsync(scope, record),
            _ when record.Info.Next <= core.Host.WallTime => await BeginAsync(scope, record),
            _ => (record, null),
        };
        return next == record ? null : [.. plan?.Writes ?? [], next.Replace(found)];
    }

    private static ScheduleRecord Ended(ScheduleRecord record, OperationRecord? operation) => operation switch
    {
        { HasEnded: false } => record,
        { State: OperationState.Done } =>
            new(record.Info with { LastBackup = BackupSteps.StateOf<BackupState>(operation).Header.Name, Failure = null }, MustPrune: true),
        _ => new(record.Info with { Failure = operation?.Job!.Failure ?? "the backup was cancelled" }),
    };

    private async Task<(ScheduleRecord Next, CatalogPlan? Plan)> BeginAsync(RequestState scope, ScheduleRecord record)
    {
        var (schedule, id) = (record.Info.Schedule, PlacementChanges.NewId(core, string.Empty, null));
        var spec = new BackupSpec(new(schedule.Location, BackupNames.OfSchedule(schedule.Name, record.Info.Next)), schedule.Source);
        var (plan, error) = await begins.PlanAsync(scope, id, async (_, nextId) =>
        {
            // After an error the backup is full, and its own plan reports the error.
            var all = schedule.FullEvery > 1 ? (await catalog.FindAsync(scope.Fork(s_baseTimeout), schedule.Location, null)).Backups : [];
            var last = OwnOf(core.View, schedule, all).FirstOrDefault(static stored => stored.Damage is null)?.Header;
            var based = last?.Needs.Length + 1 < schedule.FullEvery ? last!.Name : null;
            var planned = await requests.PlannerOf(scope, spec with { Base = based }, schedule.Name)(id, nextId);
            return planned.Error is { } refused && based is not null && !BackupSteps.IsTemporary(refused)
                ? await requests.PlannerOf(scope, spec, schedule.Name)(id, nextId)
                : planned;
        });
        var following = ScheduleRecord.NextAfter(schedule.Cron, HlcTimestamp.Later(core.Host.WallTime, record.Info.Next))
            ?? HlcTimestamp.Max;
        return error is null ? (new(record.Info with { Next = following }, id), plan)
            : (new(record.Info with { Next = BackupSteps.IsTemporary(error) ? record.Info.Next : following, Failure = error.Detail }),
                null);
    }

    // A failure is not retried: the next backup leads here again.
    private async Task<(ScheduleRecord Next, CatalogPlan? Plan)> PruneAsync(RequestState scope, ScheduleRecord record)
    {
        var schedule = record.Info.Schedule;
        var (plan, error) = await begins.PlanAsync(scope, PlacementChanges.NewId(core, string.Empty, null), async (_, _) =>
        {
            var (all, unread) = await catalog.FindAsync(scope, schedule.Location, null);
            var expired = Expired(core.View, schedule, all);
            var what = $"delete the old backups of the schedule {schedule.Name}";
            return (expired.Length == 0 ? null : new(schedule.Source.Database, BackupDeletion.Begin(schedule.Location, expired, what)),
                unread);
        });
        return (new(record.Info with { Failure = error is null ? null : $"old backups were not deleted: {error.Detail}" }), plan);
    }

    private RequestState NewScope() => new(core.Host, new(s_stepTimeout), HlcTimestamp.Zero, CancellationToken.None);
}
