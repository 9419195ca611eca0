using OrleansGeo.Rights;
using OrleansGeo.Wire;

namespace OrleansGeo.Requests;

[StoreOperation(25, StoreArea.Catalog, RightLevel.Admin)]
internal sealed partial record ChangeDatabase(string Database, DatabaseChange Change) : DatabaseRequest<OperationInfo>(Database)
{
    protected override AuditName Audit => Change switch
    {
        DatabaseChange.AddRegion add => new("addRegion", $"{Database}/{add.Region}"),
        DatabaseChange.DropRegion drop => new("dropRegion", $"{Database}/{drop.Region}"),
        DatabaseChange.SetSuperRegion set => new("setSuperRegion", $"{Database}/{set.Group.Name}"),
        DatabaseChange.DropSuperRegion drop => new("dropSuperRegion", $"{Database}/{drop.Name}"),
        DatabaseChange.StartAnew => new("startAnew", Database),
        _ => base.Audit,
    };
}

[StoreOperation(26, StoreArea.Catalog, RightLevel.Admin)]
internal sealed partial record MoveTable(TableRef Table, TableMove Move) : TableRequest<OperationInfo>(Table)
{
    protected override AuditName Audit => new("changeTable", Subject);
}

[StoreOperation(33, StoreArea.Catalog, RightLevel.Admin)]
internal sealed partial record WorkOnIndex(TableRef Table, [EncodedAs("LastIndexWork")] IndexWork Work) : TableRequest<OperationInfo>(Table)
{
    protected override AuditName Audit =>
        new(Work is IndexWork.Add ? "addIndex" : Work is IndexWork.Drop ? "dropIndex" : "verifyIndex", $"{Subject}/{Work.Name}");
}

[StoreOperation(56, StoreArea.Catalog, RightLevel.Admin)]
internal sealed partial record ForbidNull(TableRef Table, string Column) : TableRequest<OperationInfo>(Table)
{
    protected override AuditName Audit => new("changeColumn", $"{Subject}/{Column}");
}

[StoreOperation(121, StoreArea.Catalog, RightLevel.Admin)]
internal sealed partial record AddCheck(TableRef Table, CheckSpec Check) : TableRequest<OperationInfo>(Table)
{
    protected override AuditName Audit => AuditOf($"{Subject}/{Check.Name}");
}

[StoreOperation(140, StoreArea.Catalog, RightLevel.Admin)]
internal sealed partial record AddForeignKey(TableRef Table, ForeignKeySpec Key) : TableRequest<OperationInfo>(Table)
{
    protected override AuditName Audit => AuditOf($"{Subject}/{Key.Name}");
}

[StoreOperation(141, StoreArea.Catalog, RightLevel.Admin)]
internal sealed partial record ValidateForeignKey(TableRef Table, string Name) : TableRequest<OperationInfo>(Table)
{
    protected override AuditName Audit => AuditOf($"{Subject}/{Name}");
}

[StoreOperation(122, StoreArea.Catalog, RightLevel.Admin)]
internal sealed partial record SetSqlType(TableRef Table, string Column, string SqlType) : TableRequest<OperationInfo>(Table)
{
    /// <summary>The <see cref="ColumnSpec.DefinedType"/>. Only a draft uses it, so it is not sent to other processes.</summary>
    internal TypeCopy? DefinedType { get; init; }

    protected override AuditName Audit => new("changeColumn", $"{Subject}/{Column}");
}

[StoreOperation(66, StoreArea.Catalog, RightLevel.Admin)]
internal sealed partial record DeleteRows(TableRef Table, RowSelection Rows) : TableRequest<OperationInfo>(Table);

[StoreOperation(27, StoreArea.Cluster, RightLevel.Observe)]
internal sealed partial record ListOperations : StoreRequest<Listing<OperationInfo>>;

[StoreOperation(28, StoreArea.Cluster, RightLevel.Observe)]
internal sealed partial record GetOperation(string Id) : StoreRequest<OperationInfo>;

[StoreOperation(29, StoreArea.Cluster, RightLevel.Admin)]
internal sealed partial record SteerOperation(string Id, OperationCommand Command) : StoreRequest<OperationInfo>
{
    protected override AuditName Audit => Command switch
    {
        OperationCommand.Pause => new("pauseOperation", Id),
        OperationCommand.Resume => new("resumeOperation", Id),
        _ => new("cancelOperation", Id),
    };
}

[StoreOperation(60, StoreArea.Cluster, RightLevel.Read)]
internal sealed partial record ListLeftBehind(string Id, string? Page, int RowsMax) : StoreRequest<LeftBehindPage>;
