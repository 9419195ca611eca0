using System.Globalization;

namespace OrleansGeo.Schema;

/// <summary>The names of backups, of their folders, and of tables that are being restored. Pure.</summary>
internal static class BackupNames
{
    /// <summary>The longest name of a schedule, to which the time of a backup is appended.</summary>
    public const int ScheduleCharsMax = GeoLimits.NameCharsMax - 16;

    // Names that users give begin with a letter.
    private const string UnfinishedPrefix = "_restoring-";
    private const string TimeFormat = "yyyyMMdd-HHmmss";

    /// <summary>Returns null when a backup may have a name. No such name leaves its location.</summary>
    public static GeoError? Check(string name, string field) => CatalogRules.CheckName(name, field, upperCase: false);

    public static bool IsValid(string name) => Check(name, "name") is null;

    /// <summary>Returns the id of the backup that an operation writes.</summary>
    public static string IdOf(HlcTimestamp at, string operation) => $"{Format(at)}-{operation}";

    public static bool IsId(string text) =>
        text.Length > TimeFormat.Length && text.All(static c => char.IsAsciiHexDigitLower(c) || c == '-');

    public static string OfSchedule(string schedule, HlcTimestamp due) => $"{schedule}-{Format(due)}";

    /// <summary>Returns the name that a table has until its restore is complete.</summary>
    public static string Unfinished(string operation, int position) => $"{UnfinishedPrefix}{operation}-{position + 1}";

    public static bool IsUnfinished(string table) => table.StartsWith(UnfinishedPrefix, StringComparison.Ordinal);

    private static string Format(HlcTimestamp at) =>
        DateTimeOffset.FromUnixTimeMilliseconds(at.WallMillis).ToString(TimeFormat, CultureInfo.InvariantCulture);
}
