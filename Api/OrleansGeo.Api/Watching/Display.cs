using System.Globalization;
using OrleansGeo.Api.Views;
using OrleansGeo.Descriptions;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Watching;

/// <summary>Formats numbers and names for people.</summary>
internal static class Display
{
    /// <summary>Formats milliseconds, from a second on as seconds.</summary>
    public static string Ms(double? ms) => ms switch
    {
        null => "not measured",
        >= 1000 => Seconds(ms.Value / 1000),
        0 or >= 10 => string.Create(CultureInfo.InvariantCulture, $"{ms:F0} ms"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{ms:F1} ms"),
    };

    /// <summary>Formats a duration of seconds.</summary>
    public static string Seconds(double seconds) =>
        seconds < 10 ? string.Create(CultureInfo.InvariantCulture, $"{seconds:F1} s")
        : seconds < 120 ? string.Create(CultureInfo.InvariantCulture, $"{seconds:F0} s")
        : string.Create(CultureInfo.InvariantCulture, $"{seconds / 60:F0} min");

    /// <summary>Formats a count with its noun.</summary>
    public static string Many(long count, string one, string? more = null) =>
        string.Create(CultureInfo.InvariantCulture, $"{count} {(count == 1 ? one : more ?? one + "s")}");

    /// <summary>Joins names: "a, b and c".</summary>
    public static string List(IEnumerable<string> names)
    {
        var all = names.ToArray();
        return all.Length < 2 ? string.Concat(all) : $"{string.Join(", ", all[..^1])} and {all[^1]}";
    }

    /// <summary>Returns a text with a capital first letter.</summary>
    public static string Sentence(string text) => text.Length == 0 ? text : char.ToUpperInvariant(text[0]) + text[1..];

    /// <summary>Returns the short name of the data of a range, of which the database is known.</summary>
    internal static string Table(RangeOwner owner) => owner switch
    {
        { Kind: RangeOwnerKind.System } => "system data",
        { Table: { } table } => (UnfinishedTableView.Of(table) is { } unfinished ? Table(unfinished)
            : owner.Database is null ? table : $"{owner.Database}.{table}")
            + (owner.Kind == RangeOwnerKind.DroppedTable ? " (dropped)" : ""),
        _ => "a dropped table",
    };

    /// <summary>Returns the name that is shown for a table while a restore or copy fills it.</summary>
    internal static string Table(UnfinishedTableView table) =>
        string.Create(CultureInfo.InvariantCulture, $"unfinished table {table.Number}");

    /// <summary>Formats a timestamp as a time in UTC, to the second.</summary>
    internal static string Time(HlcTimestamp at) =>
        OperationView.TimeOf(at).ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);

    /// <summary>Describes an operation. The moment of a backup or copy is shown as a time, not as a version.</summary>
    internal static string Operation(OperationInfo operation) => operation.AsOf is { } at
        ? operation.What.Replace(at.ToString(), Time(at), StringComparison.Ordinal) : operation.What;

    /// <summary>Formats a coordinate of a drawing.</summary>
    public static string At(double value) => value.ToString("0.#", CultureInfo.InvariantCulture);
}
