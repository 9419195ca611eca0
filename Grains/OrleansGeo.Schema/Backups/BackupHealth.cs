namespace OrleansGeo.Schema.Backups;

/// <summary>Computes the metrics of backups from the records of schedules and operations. Pure.</summary>
internal static class BackupHealth
{
    // A backup is overdue after this time, or when the next one is due.
    private const long BackupMsMax = 6 * 3_600_000;
    private const long RecentMs = 3_600_000;
    private static readonly ImmutableArray<string> s_kinds =
        [BackupJob.Name, BackupDeletion.Name, RestoreJob.Restore, BackupVerification.Name];

    public static BackupStatistics Of(SystemView view, HlcTimestamp now)
    {
        var failed = view.Operations.Values.Where(one => one.State == OperationState.Failed && one.Ended?.AddMillis(RecentMs) > now);
        return new(
            [.. view.BackupSchedules.Values.Select(found => Of(ScheduleRecord.Decode(found.Value!), now))],
            [.. s_kinds.Select(kind => KeyValuePair.Create(kind, failed.Count(operation => operation.Job?.Kind == kind)))]);
    }

    public static ScheduleStatistics Of(ScheduleRecord record, HlcTimestamp now)
    {
        var (schedule, due) = (record.Info.Schedule, HlcTimestamp.Earlier(record.Due ?? record.Info.Next, now));
        var limit = HlcTimestamp.Earlier(due.AddMillis(BackupMsMax), ScheduleRecord.NextAfter(schedule.Cron, due) ?? HlcTimestamp.Max);
        return new(
            schedule.Name, record.Info.Failure is not null, record.DeletionFailure is not null, Since(limit),
            record.LastAt is { } last ? Since(last) : null);

        TimeSpan Since(HlcTimestamp time) => TimeSpan.FromMilliseconds(Math.Max(0, now.WallMillis - time.WallMillis));
    }
}
