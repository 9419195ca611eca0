using System.Text.Json.Serialization;

namespace OrleansGeo.Api.Views;

/// <summary>The name under which a dropped table or database comes back; by default the name that it had.</summary>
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

/// <summary>A foreign key of <c>Table</c>, after the undo of a drop.</summary>
internal sealed record UndroppedKeyView(string Table, ForeignKeyBody ForeignKey)
{
    /// <summary>Why the key is lost: table-dropped, name-taken, table-changed or other-name. Left out if it is restored.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Reason { get; init; }

    /// <summary>Creates the view of the table with these keys.</summary>
    public static TableView TableOf(UndroppedTable undropped) => TableView.Of(undropped.Table) with
    {
        RestoredForeignKeys = [.. undropped.ForeignKeys.Select(Of).Where(static key => key.Reason is null)],
        LostForeignKeys = [.. undropped.ForeignKeys.Select(Of).Where(static key => key.Reason is not null)],
        LeftOut = undropped.LeftOut,
    };

    private static UndroppedKeyView Of(UndroppedForeignKey key) => new(key.Table, ForeignKeyBody.Of(key.Key))
    {
        Reason = key.Outcome switch
        {
            ForeignKeyOutcome.Restored => null,
            ForeignKeyOutcome.TableDropped => "table-dropped",
            ForeignKeyOutcome.NameTaken => "name-taken",
            ForeignKeyOutcome.OtherName => "other-name",
            _ => "table-changed",
        },
    };
}

/// <summary>A dropped database that is kept. <c>Name</c> is the name that it had, and <c>KeptAs</c> names this one drop.</summary>
internal sealed record DroppedDatabaseView(
    string Name, string KeptAs, ImmutableArray<string> Regions, ImmutableArray<string> Tables, DateTime DroppedAt, DateTime KeptUntil)
{
    /// <summary>Creates the view.</summary>
    public static DroppedDatabaseView Of(DroppedDatabase dropped) => new(
        dropped.Name, dropped.Database.Spec.Name, dropped.Database.Spec.Regions, dropped.Database.Tables,
        OperationView.TimeOf(dropped.DroppedAt), OperationView.TimeOf(dropped.KeptUntil));
}

/// <summary>The dropped databases that are kept, the latest drop first.</summary>
internal sealed record DroppedDatabasesView(ImmutableArray<DroppedDatabaseView> Databases)
{
    /// <summary>Creates the view.</summary>
    public static DroppedDatabasesView Of(Listing<DroppedDatabase> listing) => new([.. listing.Items.Select(DroppedDatabaseView.Of)]);
}
