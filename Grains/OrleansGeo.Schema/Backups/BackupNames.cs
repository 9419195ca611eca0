using System.Globalization;

namespace OrleansGeo.Schema;

/// <summary>The names of backups and of their folders. Pure.</summary>
internal static class BackupNames
{
    /// <summary>The longest name of a schedule, to which the time of a backup is appended.</summary>
    public const int ScheduleCharsMax = GeoLimits.NameCharsMax - 16;

    private const string TimeFormat = "yyyyMMdd-HHmmss";

    /// <summary>Returns null when a backup may have a name. No such name leaves its location.</summary>
    public static GeoError? Check(string name, string field) => CatalogRules.CheckName(name, field, upperCase: false);

    public static bool IsValid(string name) => Check(name, "name") is null;

    /// <summary>Returns the id of the backup that an operation writes.</summary>
    public static string IdOf(HlcTimestamp at, string operation) => $"{Format(at)}-{operation}";

    public static bool IsId(string text) =>
        text.Split('-') is [{ Length: 8 } day, { Length: 6 } time, { Length: 12 } operation]
        && (day + time).All(char.IsAsciiDigit) && operation.All(char.IsAsciiHexDigitLower);

    public static string OfSchedule(string schedule, HlcTimestamp due) => $"{schedule}-{Format(due)}";

    private static string Format(HlcTimestamp at) =>
        DateTimeOffset.FromUnixTimeMilliseconds(at.WallMillis).ToString(TimeFormat, CultureInfo.InvariantCulture);
}
