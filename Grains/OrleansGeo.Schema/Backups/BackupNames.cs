using System.Globalization;

namespace OrleansGeo.Schema.Backups;

/// <summary>The names of backups and of their folders. Pure.</summary>
internal static class BackupNames
{
    /// <summary>The longest name of a schedule, to which the time of a backup is appended.</summary>
    public const int ScheduleCharsMax = GeoLimits.NameCharsMax - 16;

    private const string TimeFormat = "yyyyMMdd-HHmmss";
    private const string UnlistedId = "00000000-000000-000000000000";

    /// <summary>Returns null when a backup may have a name. No such name leaves its location.</summary>
    public static GeoError? Check(string name, string field) => CatalogRules.CheckName(name, field, NameKind.Label);

    public static bool IsValid(string name) => Check(name, "name") is null;

    /// <summary>Returns the id of the backup that an operation writes.</summary>
    public static string IdOf(HlcTimestamp at, string operation) => $"{Format(at)}-{operation}";

    public static bool IsId(string text) =>
        text.Split('-') is [{ Length: 8 } day, { Length: 6 } time, { Length: 12 } operation]
        && (day + time).All(char.IsAsciiDigit) && operation.All(char.IsAsciiHexDigitLower);

    /// <summary>Returns the folder that stands for the backups with a name if they cannot be listed. Its moment is zero.</summary>
    public static string UnlistedOf(string name) => $"{name}/{UnlistedId}";

    public static bool IsUnlisted(string folder) => folder == UnlistedOf(NameIn(folder));

    /// <summary>Returns the name of the backup in a folder.</summary>
    public static string NameIn(string folder) => folder.Split('/')[0];

    /// <summary>Returns the id of the operation that has written a folder.</summary>
    public static string OperationOf(string folder) => folder.Split('-')[^1];

    /// <summary>Returns the moment of the backup in a folder, in whole seconds.</summary>
    public static HlcTimestamp MomentOf(string folder) =>
        DateTimeOffset.TryParseExact(
            folder.Split('/')[1].AsSpan(0, TimeFormat.Length), TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal,
            out var time) && time > DateTimeOffset.UnixEpoch
            ? HlcTimestamp.FromMillis(time.ToUnixTimeMilliseconds()) : HlcTimestamp.Zero;

    public static string OfSchedule(string schedule, HlcTimestamp due) => $"{schedule}-{Format(due)}";

    public static bool IsOfSchedule(string name, string schedule) =>
        name.Length == schedule.Length + 1 + TimeFormat.Length && name.StartsWith($"{schedule}-", StringComparison.Ordinal);

    private static string Format(HlcTimestamp at) =>
        DateTimeOffset.FromUnixTimeMilliseconds(at.WallMillis).ToString(TimeFormat, CultureInfo.InvariantCulture);
}
