using System.Globalization;

namespace OrleansGeo.Descriptions;

/// <summary>
/// The data that a range holds. Nodes of all versions send it as text, in <see cref="RangeInfo.Table"/> and
/// <see cref="SurvivalShortfall.Table"/>, so the forms of that text never change. Pure.
/// </summary>
/// <param name="Kind">The kind of data.</param>
/// <param name="Database">The database; null for system data, and if it is not known.</param>
/// <param name="Table">The table; null for system data, and for a dropped table whose record is gone.</param>
internal sealed record RangeOwner(RangeOwnerKind Kind, string? Database, string? Table)
{
    /// <summary>The text for system data.</summary>
    public const string SystemText = "system";

    /// <summary>Returns the text for a table in use. No other text has a dot, which clients rely on.</summary>
    public static string FormatTable(string database, string table) => $"{database}.{table}";

    /// <summary>Returns the text for a dropped table.</summary>
    public static string FormatDropped(string database, string table) => $"dropped table {table} of {database}";

    /// <summary>Returns the text for a partition of a dropped table whose record is gone.</summary>
    public static string FormatDropped(long partition) => string.Create(CultureInfo.InvariantCulture, $"dropped table {partition}");

    /// <summary>Reads a text. One of an unknown form is taken as the name of a table.</summary>
    public static RangeOwner Parse(string text) => text.Split(' ') switch
    {
        [SystemText] => new(RangeOwnerKind.System, null, null),
        ["dropped", "table", _] => new(RangeOwnerKind.DroppedTable, null, null),
        ["dropped", "table", var table, "of", var database] => new(RangeOwnerKind.DroppedTable, database, table),
        _ => text.Split('.', 2) is [var database, var table]
            ? new(RangeOwnerKind.Table, database, table) : new(RangeOwnerKind.Table, null, text),
    };
}

/// <summary>The kind of data that a range holds.</summary>
internal enum RangeOwnerKind
{
    System,
    Table,
    DroppedTable,
}
