using OrleansGeo.Rights;
using OrleansGeo.Wire;

namespace OrleansGeo.Requests;

[StoreOperation(8, StoreArea.Catalog, RightLevel.Admin)]
internal sealed partial record CreateDatabase(DatabaseSpec Spec) : StoreRequest<DatabaseInfo>
{
    public override string Subject => Spec.Name;
}

[StoreOperation(9, StoreArea.Catalog, RightLevel.Read)]
internal sealed partial record GetDatabase(string Database) : DatabaseRequest<DatabaseInfo>(Database);

[StoreOperation(10, StoreArea.Catalog, RightLevel.Read)]
internal sealed partial record ListDatabases : StoreRequest<Listing<DatabaseInfo>>;

[StoreOperation(11, StoreArea.Catalog, RightLevel.Admin)]
internal sealed partial record DropDatabase(string Database) : DatabaseRequest<DatabaseInfo>(Database)
{
    public override StoreRight Right => new(Operation.Level, null);
}

[StoreOperation(12, StoreArea.Catalog, RightLevel.Admin)]
internal sealed partial record CreateTable(string Database, TableSpec Spec) : DatabaseRequest<TableInfo>(Database)
{
    // It has its own number, so that an older node refuses it and does not create a table whose rows never expire.
    public static readonly StoreOperation<TableInfo> WithExpiry = new(
        63, StoreArea.Catalog, RightLevel.Admin, StoreCodec.WriteTableWithExpiry, StoreCodec.ReadTableWithExpiry,
        static (ref reader) => new CreateTable(reader.ReadString(), StoreCodec.ReadTableSpec(ref reader) with
        {
            Expiry = reader.ReadOptional(StoreCodec.ReadTableExpiry) ?? throw new CodecException("the request has no expiry"),
        }));

    // The same for a table that sets how long its versions are kept.
    public static readonly StoreOperation<TableInfo> WithKeepVersions = new(
        81, StoreArea.Catalog, RightLevel.Admin, StoreCodec.WriteTableWithExpiry, StoreCodec.ReadTableWithExpiry,
        static (ref reader) => new CreateTable(reader.ReadString(), StoreCodec.ReadTableSpec(ref reader) with
        {
            Expiry = reader.ReadOptional(StoreCodec.ReadTableExpiry),
            KeepVersions = new(reader.ReadInt64()),
        }))
    {
        HasVersionedResult = true,
    };

    // The same for a table with other fields that the first format cannot hold.
    public static readonly StoreOperation<TableInfo> WithNewerFields = new(
        120, StoreArea.Catalog, RightLevel.Admin, StoreCodec.WriteTableWithExpiry, StoreCodec.ReadTableWithExpiry,
        static (ref reader) =>
        {
            reader.ReadFieldVersion("a table");
            var (database, spec) = (reader.ReadString(), StoreCodec.ReadTableSpec(ref reader));
            return new CreateTable(database, spec with { Expiry = reader.ReadOptional(StoreCodec.ReadTableExpiry) });
        })
    {
        HasVersionedResult = true,
    };

    public override StoreOperation<TableInfo> Operation => Spec.HasSqlFields() ? WithNewerFields
        : Spec.KeepVersions is not null ? WithKeepVersions : Spec.Expiry is null ? Definition : WithExpiry;

    protected override AuditName Audit => AuditOf($"{Database}/{Spec.Name}");

    public override void WriteContent(CodecWriter writer)
    {
        var operation = Operation;
        if (operation == WithNewerFields)
        {
            writer.WriteFieldVersion(StoreCodec.NewerFields);
        }

        writer.WriteString(Database);
        StoreCodec.Write(writer, Spec);
        if (operation != Definition)
        {
            writer.WriteOptional(Spec.Expiry, StoreCodec.Write);
        }

        if (operation == WithKeepVersions && Spec.KeepVersions is { } kept)
        {
            writer.WriteInt64(kept.Ticks);
        }
    }
}

[StoreOperation(13, StoreArea.Catalog, RightLevel.Read)]
internal sealed partial record GetTable(TableRef Table, ReadBound Bound) : TableRequest<TableInfo>(Table);

[StoreOperation(57, StoreArea.Catalog, RightLevel.Read)]
[EncodedAs("TableWithHistory")]
internal sealed partial record GetTableHistory(TableRef Table, ReadBound Bound) : TableRequest<TableInfo>(Table);

[StoreOperation(14, StoreArea.Catalog, RightLevel.Read)]
internal sealed partial record ListTables(string Database) : DatabaseRequest<Listing<TableInfo>>(Database);

[StoreOperation(15, StoreArea.Catalog, RightLevel.Admin)]
internal sealed partial record ChangeTable(TableRef Table, [EncodedAs("LastTableChange")] TableChange Change)
    : TableRequest<TableInfo>(Table);

[StoreOperation(55, StoreArea.Catalog, RightLevel.Admin)]
[EncodedAs("TableWithHistory")]
internal sealed partial record AlterTable(TableRef Table, TableAlteration Alteration) : TableRequest<TableInfo>(Table)
{
    protected override AuditName Audit => Alteration switch
    {
        TableAlteration.DropColumn drop => new("dropColumn", $"{Subject}/{drop.Column}"),
        TableAlteration.RenameColumn rename => new("changeColumn", $"{Subject}/{rename.Column}"),
        TableAlteration.SetDefault set => new("changeColumn", $"{Subject}/{set.Column}"),
        TableAlteration.AllowNull allow => new("changeColumn", $"{Subject}/{allow.Column}"),
        TableAlteration.WidenColumn widen => new("changeColumn", $"{Subject}/{widen.Column}"),
        TableAlteration.SetSequence set => new("changeColumn", $"{Subject}/{set.Column}"),
        TableAlteration.RestartSequence restart => new("changeColumn", $"{Subject}/{restart.Column}"),
        TableAlteration.SetHidden set => new("changeColumn", $"{Subject}/{set.Column}"),
        TableAlteration.RenameIndex rename => new("renameIndex", $"{Subject}/{rename.Index}"),
        TableAlteration.RenameCheck rename => new("renameCheck", $"{Subject}/{rename.Check}"),
        TableAlteration.NamePrimaryKey => new("namePrimaryKey", Subject),
        TableAlteration.DropCheck drop => new("dropCheck", $"{Subject}/{drop.Name}"),
        TableAlteration.DropForeignKey drop => new("dropForeignKey", $"{Subject}/{drop.Name}"),
        TableAlteration.RenameForeignKey rename => new("renameForeignKey", $"{Subject}/{rename.Key}"),
        TableAlteration.DropFormerColumnName drop => new("dropFormerColumnName", $"{Subject}/{drop.Name}"),
        TableAlteration.DropFormerType drop => new("dropFormerColumnType", $"{Subject}/{drop.Column}"),
        TableAlteration.DropFormerName drop => new("dropFormerTableName", $"{Subject}/{drop.Name}"),
        TableAlteration.KeepVersions keep => new(keep.Time is null ? "resetKeepVersions" : "setKeepVersions", Subject),
        _ => new("renameTable", Subject),
    };
}

[StoreOperation(16, StoreArea.Catalog, RightLevel.Admin)]
internal sealed partial record DropTable(TableRef Table) : TableRequest<TableInfo>(Table);

[StoreOperation(58, StoreArea.Catalog, RightLevel.Read)]
internal sealed partial record ListDroppedTables(string Database) : DatabaseRequest<Listing<DroppedTable>>(Database);

[StoreOperation(59, StoreArea.Catalog, RightLevel.Admin)]
[EncodedAs("TableWithHistory")]
internal sealed partial record UndropTable(TableRef Table, string? Name) : TableRequest<TableInfo>(Table);

[StoreOperation(61, StoreArea.Catalog, RightLevel.Admin)]
[EncodedAs("TableWithHistory")]
internal sealed partial record PurgeTable(TableRef Table) : TableRequest<TableInfo>(Table);

[StoreOperation(64, StoreArea.Catalog, RightLevel.Read)]
internal sealed partial record GetExpiry(TableRef Table) : TableRequest<ExpiryInfo>(Table);

[StoreOperation(65, StoreArea.Catalog, RightLevel.Admin)]
internal sealed partial record SetExpiry(TableRef Table, TableExpiry? Expiry) : TableRequest<ExpiryInfo>(Table)
{
    protected override AuditName Audit => new(Expiry is null ? "removeExpiry" : "setExpiry", Subject);
}

/// <summary>Sets or removes the value with which connections of SQL begin.</summary>
/// <param name="Database">The database.</param>
/// <param name="Name">The setting in lower case; null to remove all.</param>
/// <param name="Value">The value in its usual form; null to remove it.</param>
[StoreOperation(156, StoreArea.Catalog, RightLevel.Admin)]
internal sealed partial record SetSessionDefault(string Database, string? Name, string? Value) : DatabaseRequest<DatabaseInfo>(Database)
{
    /// <summary>Stands for the comment of the database, which is changed like a setting. No setting has this name.</summary>
    public const string Comment = "(comment)";

    protected override AuditName Audit => Name == Comment ? new("setComment", Subject) : base.Audit;
}
