using OrleansGeo.Wire;

namespace OrleansGeo.Requests;

internal sealed record AlterTable(TableRef Table, TableAlteration Alteration) : StoreRequest<TableInfo>(Definition)
{
    public static readonly StoreOperation<TableInfo> Definition = new(
        55, StoreArea.Catalog, AlterationCodec.WriteTable, AlterationCodec.ReadTable,
        static (ref reader) => new AlterTable(WireFields.ReadTable(ref reader), AlterationCodec.Read(ref reader)),
        changes: true);

    public override string Subject => TableSubject(Table);

    public override void WriteContent(CodecWriter writer)
    {
        WireFields.WriteTable(writer, Table);
        AlterationCodec.Write(writer, Alteration);
    }

    public override Task<GeoResult<TableInfo>> CallAsync(IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.AlterTableAsync(Table, Alteration, options, cancellation);
}

internal sealed record ForbidNull(TableRef Table, string Column) : StoreRequest<OperationInfo>(Definition)
{
    public static readonly StoreOperation<OperationInfo> Definition = new(
        56, StoreArea.Catalog, WireOperations.WriteOperation, WireOperations.ReadOperation,
        static (ref reader) => new ForbidNull(WireFields.ReadTable(ref reader), reader.ReadString()),
        changes: true);

    public override string Subject => TableSubject(Table);

    public override void WriteContent(CodecWriter writer)
    {
        WireFields.WriteTable(writer, Table);
        writer.WriteString(Column);
    }

    public override Task<GeoResult<OperationInfo>> CallAsync(IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.ForbidNullAsync(Table, Column, options, cancellation);
}

internal sealed record GetTableHistory(TableRef Table, ReadBound Bound) : StoreRequest<TableInfo>(Definition)
{
    public static readonly StoreOperation<TableInfo> Definition = new(
        57, StoreArea.Catalog, AlterationCodec.WriteTable, AlterationCodec.ReadTable,
        static (ref reader) => new GetTableHistory(WireFields.ReadTable(ref reader), WireRows.ReadReadBound(ref reader)));

    public override string Subject => TableSubject(Table);

    public override void WriteContent(CodecWriter writer)
    {
        WireFields.WriteTable(writer, Table);
        WireRows.WriteBound(writer, Bound);
    }

    public override Task<GeoResult<TableInfo>> CallAsync(IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.GetTableHistoryAsync(Table, Bound, options, cancellation);
}

internal sealed record ListDroppedTables(string Database) : StoreRequest<Listing<DroppedTable>>(Definition)
{
    public static readonly StoreOperation<Listing<DroppedTable>> Definition = new(
        58, StoreArea.Catalog, AlterationCodec.WriteDropped, AlterationCodec.ReadDropped,
        static (ref reader) => new ListDroppedTables(reader.ReadString()));

    public override string Subject => Database;

    public override void WriteContent(CodecWriter writer) => writer.WriteString(Database);

    public override Task<GeoResult<Listing<DroppedTable>>> CallAsync(
        IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.ListDroppedTablesAsync(Database, options, cancellation);
}

internal sealed record UndropTable(TableRef Table, string? Name) : StoreRequest<TableInfo>(Definition)
{
    public static readonly StoreOperation<TableInfo> Definition = new(
        59, StoreArea.Catalog, AlterationCodec.WriteTable, AlterationCodec.ReadTable,
        static (ref reader) => new UndropTable(WireFields.ReadTable(ref reader), reader.ReadOptionalString()),
        changes: true);

    public override string Subject => TableSubject(Table);

    public override void WriteContent(CodecWriter writer)
    {
        WireFields.WriteTable(writer, Table);
        writer.WriteOptional(Name);
    }

    public override Task<GeoResult<TableInfo>> CallAsync(IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.UndropTableAsync(Table, Name, options, cancellation);
}

internal sealed record PurgeTable(TableRef Table) : StoreRequest<TableInfo>(Definition)
{
    public static readonly StoreOperation<TableInfo> Definition = new(
        61, StoreArea.Catalog, AlterationCodec.WriteTable, AlterationCodec.ReadTable,
        static (ref reader) => new PurgeTable(WireFields.ReadTable(ref reader)),
        changes: true);

    public override string Subject => TableSubject(Table);

    public override void WriteContent(CodecWriter writer) => WireFields.WriteTable(writer, Table);

    public override Task<GeoResult<TableInfo>> CallAsync(IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.PurgeTableAsync(Table, options, cancellation);
}
