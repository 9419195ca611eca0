namespace OrleansGeo.Schema.Backups;

/// <summary>Finds the backups of a schedule in its location, and those of them that it no longer keeps. Pure.</summary>
internal static class ScheduleRetention
{
    /// <summary>
    /// Returns the backups of a schedule, newest first. Another cluster may use the same location and names. So may an earlier installation
    /// of this one, whose backups may be the only copy of its data.
    /// </summary>
    public static IEnumerable<StoredBackup> OwnOf(SystemView view, ScheduleRecord record, ImmutableArray<StoredBackup> all) => all
        .Where(stored => stored.Header is { PartOf: null } header && !header.IsForeign(view)
            && (header.Schedule, header.Database) == (record.Info.Schedule.Name, record.Info.Schedule.Source.Database)
            && (header.Instance is not null || IsSinceCreation(record, header.At)))
        .OrderByDescending(static stored => stored.Header!.At);

    /// <summary>
    /// Returns the backups to delete: those beyond the newest complete ones that nothing needs. The failure says why others must stay too.
    /// </summary>
    public static (StoredBackup[] Backups, string? Failure) Expired(
        SystemView view, ScheduleRecord record, ImmutableArray<StoredBackup> all)
    {
        var schedule = record.Info.Schedule;
        var (old, complete) = (new List<StoredBackup>(), 0);
        foreach (var stored in OwnOf(view, record, all))
        {
            if (complete >= schedule.Keep || stored is { Damage: not null, IsUnavailable: false })
            {
                old.Add(stored);
            }

            complete += stored.Damage is null ? 1 : 0;
        }

        var needed = BackupUses.Needed(view, schedule.Location, all, all.Except(old));
        var doubts = old.Where(stored => !needed.Contains(stored.Folder))
            .Select(stored => (Backup: stored, Why: BackupUses.MayBeNeeded(stored, all))).ToArray();
        var unread = all.FirstOrDefault(stored => stored is { IsUnavailable: true, Header: null }
            && BackupNames.IsOfSchedule(BackupNames.NameIn(stored.Folder), schedule.Name)
            && IsSinceCreation(record, BackupNames.MomentOf(stored.Folder)));
        return (
            [.. doubts.Where(static one => one.Why is null).Select(static one => one.Backup)],
            doubts.Select(static one => one.Why).FirstOrDefault(static why => why is not null) ?? unread?.Damage);
    }

    private static bool IsSinceCreation(ScheduleRecord record, HlcTimestamp at) => record.Created is not { } created || at >= created;
}
