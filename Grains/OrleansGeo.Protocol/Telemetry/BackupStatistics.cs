namespace OrleansGeo.Protocol;

/// <summary>The state of the cluster's backups, as one node sees it.</summary>
/// <param name="Schedules">The schedules, by name.</param>
/// <param name="RecentFailures">For each kind of operation on backups, the number that failed in the last hour.</param>
internal sealed record BackupStatistics(
    ImmutableArray<ScheduleStatistics> Schedules, ImmutableArray<KeyValuePair<string, int>> RecentFailures);
