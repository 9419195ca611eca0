using System.Text.Json.Serialization;
using OrleansGeo.Descriptions;

namespace OrleansGeo.Api.Views;

/// <summary>
/// The data that a range holds. <c>kind</c> is <c>system</c>, <c>table</c> or <c>dropped-table</c>. <c>database</c> and <c>table</c> are
/// null for system data, and for a dropped table whose name is no longer known. A dropped table that is kept has the name by which it is
/// read.
/// </summary>
internal sealed record RangeOwnerView(string Kind, string? Database, string? Table)
{
    internal const string SystemKind = "system";
    internal const string TableKind = "table";
    internal const string DroppedTableKind = "dropped-table";

    /// <summary>Left out unless a restore or copy has created the table and not completed it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UnfinishedTableView? Unfinished { get; init; }

    /// <summary>Creates the view from <see cref="RangeInfo.Table"/> or <see cref="SurvivalShortfall.Table"/>.</summary>
    public static RangeOwnerView Of(string text)
    {
        var (kind, database, table) = RangeOwner.Parse(text);
        var word = kind switch { RangeOwnerKind.System => SystemKind, RangeOwnerKind.DroppedTable => DroppedTableKind, _ => TableKind };
        return new(word, database, table) { Unfinished = table is null ? null : UnfinishedTableView.Of(table) };
    }

    /// <summary>Returns the table; null unless it is in use.</summary>
    internal TableRef? TableInUse() => this is { Kind: TableKind, Database: { } database, Table: { } table } ? new(database, table) : null;
}

/// <summary>
/// A table that a restore or copy is still filling. <c>operation</c> is the id of that operation, and <c>number</c> is the position among
/// its tables, from 1.
/// </summary>
internal sealed record UnfinishedTableView(string Operation, int Number)
{
    /// <summary>Creates the view from the name of a table; null if the table is not unfinished.</summary>
    public static UnfinishedTableView? Of(string table) =>
        UnfinishedTables.Parse(table) is var (operation, position) ? new(operation, position + 1) : null;
}
