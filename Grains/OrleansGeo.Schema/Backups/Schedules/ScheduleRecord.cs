using Cronos;

namespace OrleansGeo.Schema;

/// <summary>A schedule in the system range.</summary>
/// <param name="Info">The schedule and the state that users see.</param>
/// <param name="Operation">The operation that writes its current backup; null if there is none.</param>
/// <param name="MustPrune">True if a backup was completed, and the old ones were not deleted yet.</param>
internal sealed record ScheduleRecord(BackupScheduleInfo Info, string? Operation = null, bool MustPrune = false)
{
    public static ScheduleRecord Decode(byte[] bytes) => BackupJson.Decode<ScheduleRecord>(bytes);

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
