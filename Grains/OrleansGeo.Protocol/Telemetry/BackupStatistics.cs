namespace OrleansGeo.Protocol;

/// <summary>The state of the cluster's backups, as one node sees it.</summary>
/// <param name="Schedules">The schedules, by name.</param>
/// <param name="RecentFailures">For each kind of operation on backups, the number that failed in the last hour.</param>
internal sealed record BackupStatistics(
    ImmutableArray<ScheduleStatistics> Schedules, ImmutableArray<KeyValuePair<string, int>> RecentFailures);

/// <summary>The state of a schedule of backups.</summary>
/// <param name="Name">Its name.</param>
/// <param name="HasBackupFailed">True if its last backup failed or could not begin.</param>
/// <param name="HasDeletionFailed">True if its old backups were not deleted the last time.</param>
/// <param name="Overdue">The time since a backup should have been complete; zero if none is overdue.</param>
/// <param name="Age">The time since the moment of its last complete backup; null if none is known.</param>
internal sealed record ScheduleStatistics(string Name, bool HasBackupFailed, bool HasDeletionFailed, TimeSpan Overdue, TimeSpan? Age);
