using System.Text.Json;

namespace OrleansGeo.Api.Views;

/// <summary>
/// The change of a column: exactly one of a new name, a wider type, a declared type of SQL, whether it is nullable, its default as a value
/// or as an expression, and its sequence. A default or sequence of null removes it.
/// </summary>
internal sealed record ColumnChangeBody(
    string? Name = null, string? Type = null, string? SqlType = null, bool? Nullable = null, JsonElement? Default = null,
    string? DefaultExpression = null, SequenceBody? Sequence = null);

/// <summary>The new name of a table.</summary>
internal sealed record RenameBody(string Name);

/// <summary>The name under which a dropped table comes back; by default the name that it had.</summary>
internal sealed record UndropBody(string? Name = null);

/// <summary>A dropped table that is kept. <c>Name</c> is the name that it had, and <c>ReadAs</c> the name by which it is read.</summary>
internal sealed record DroppedTableView(string Name, string ReadAs, DateTime DroppedAt, DateTime KeptUntil)
{
    /// <summary>Creates the view.</summary>
    public static DroppedTableView Of(DroppedTable dropped) =>
        new(dropped.Name, dropped.Table.Spec.Name, OperationView.TimeOf(dropped.DroppedAt), OperationView.TimeOf(dropped.KeptUntil));
}

/// <summary>The dropped tables of a database that are kept, the latest drop first.</summary>
internal sealed record DroppedTablesView(ImmutableArray<DroppedTableView> Tables)
{
    /// <summary>Creates the view.</summary>
    public static DroppedTablesView Of(Listing<DroppedTable> listing) => new([.. listing.Items.Select(DroppedTableView.Of)]);
}
