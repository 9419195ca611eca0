using Cronos;

namespace OrleansGeo.Schema.Backups;

/// <summary>A schedule in the system range.</summary>
/// <param name="Info">The schedule and the state that users see.</param>
/// <param name="Operation">The operation that writes its current backup; null if there is none.</param>
/// <param name="MustPrune">True if a backup was completed, and the old ones were not deleted yet.</param>
internal sealed record ScheduleRecord(BackupScheduleInfo Info, string? Operation = null, bool MustPrune = false)
{
    /// <summary>When the schedule was first set; null if the first release has written the record.</summary>
    public HlcTimestamp? Created { get; init; }

    /// <summary>The moment of its last complete backup; null if that is not known.</summary>
    public HlcTimestamp? LastAt { get; init; }

    /// <summary>The first time that was due since its last complete backup; null if none has passed.</summary>
    public HlcTimestamp? Due { get; init; }

    /// <summary>The operation that deletes its old backups; null if there is none.</summary>
    public string? Deletion { get; init; }

    /// <summary>Why old backups were not deleted the last time; null if they were.</summary>
    public string? DeletionFailure { get; init; }

    public static ScheduleRecord Decode(byte[] bytes) => BackupJson.Decode<ScheduleRecord>(bytes);

    /// <summary>Returns the schedule for users, with the failure or delay of its backup, or else of its deletion.</summary>
    public BackupScheduleInfo Describe(SystemView view)
    {
        var undeleted = DeletionFailure ?? WaitsOf(Deletion);
        return Info with
        {
            Failure = Info.Failure ?? WaitsOf(Operation) ?? (undeleted is null ? null : $"old backups were not deleted: {undeleted}"),
        };

        string? WaitsOf(string? operation) => operation is null ? null : view.Operations.GetValueOrDefault(operation)?.Job?.Waits;
    }

    /// <summary>Returns the first time after another one that matches a cron expression; null if it is invalid or never matches.</summary>
    public static HlcTimestamp? NextAfter(string cron, HlcTimestamp time) =>
        !string.IsNullOrWhiteSpace(cron) && CronExpression.TryParse(cron, out var expression)
        && expression.GetNextOccurrence(DateTimeOffset.FromUnixTimeMilliseconds(time.WallMillis), TimeZoneInfo.Utc) is { } next
            ? HlcTimestamp.FromMillis(next.ToUnixTimeMilliseconds())
            : null;

    /// <summary>Returns the write that replaces a record that was read, or creates it.</summary>
    public KeyWrite Replace(FoundValue read) => new(
        WriteKind.Put, read.Key, BackupJson.Encode(this).AsMemory(),
        read.Value is null ? Precondition.Absent : Precondition.VersionIs(read.Version));
}
