using OrleansGeo.Rights;
using OrleansGeo.Wire;

namespace OrleansGeo.Requests;

[StoreOperation(150, StoreArea.Catalog, RightLevel.Admin)]
internal sealed partial record DropDatabaseWithTables(string Database, bool Force) : DatabaseRequest<DatabaseInfo>(Database)
{
    public override StoreRight Right => new(Operation.Level, null);

    protected override AuditName Audit => new("dropDatabase", Subject);
}

[StoreOperation(151, StoreArea.Catalog, RightLevel.Read)]
internal sealed partial record ListDroppedDatabases : StoreRequest<Listing<DroppedDatabase>>;

[StoreOperation(152, StoreArea.Catalog, RightLevel.Admin)]
internal sealed partial record UndropDatabase(string Database, string? Name) : DatabaseRequest<DatabaseInfo>(Database)
{
    public override StoreRight Right => new(Operation.Level, null);
}

[StoreOperation(153, StoreArea.Catalog, RightLevel.Admin)]
internal sealed partial record PurgeDatabase(string Database) : DatabaseRequest<DatabaseInfo>(Database)
{
    public override StoreRight Right => new(Operation.Level, null);
}

/// <summary>Nodes send it to each other.</summary>
[StoreOperation(154, StoreArea.Catalog, RightLevel.Read)]
internal sealed partial record GetDatabaseUsage(long DatabaseId) : StoreRequest<DatabaseUsage>;

[StoreOperation(155, StoreArea.Catalog, RightLevel.Admin)]
internal sealed partial record UndropTableWithReport(TableRef Table, string? Name) : TableRequest<UndroppedTable>(Table)
{
    protected override AuditName Audit => new("undropTable", Subject);
}
