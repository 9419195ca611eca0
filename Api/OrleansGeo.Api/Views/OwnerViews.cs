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
    /// <summary>Left out unless a restore or copy has created the table and not completed it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UnfinishedTableView? Unfinished { get; init; }

    /// <summary>Creates the view.</summary>
    public static RangeOwnerView Of(RangeOwner owner)
    {
        var (kind, database, table) = owner;
        var word = kind switch { RangeOwnerKind.System => "system", RangeOwnerKind.DroppedTable => "dropped-table", _ => "table" };
        return new(word, database, table) { Unfinished = table is null ? null : UnfinishedTableView.Of(table) };
    }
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
