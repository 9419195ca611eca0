using OrleansGeo.Wire;

namespace OrleansGeo.Requests;

internal sealed record CreateDatabase(DatabaseSpec Spec) : StoreRequest<DatabaseInfo>(Definition)
{
    public static readonly StoreOperation<DatabaseInfo> Definition = new(
        8, StoreArea.Catalog, WireSchema.WriteDatabase, WireSchema.ReadDatabase,
        static (ref reader) => new CreateDatabase(WireSchema.ReadDatabaseSpec(ref reader)),
        changes: true);

    public override string Subject => Spec.Name;

    public override void WriteContent(CodecWriter writer) => WireSchema.WriteDatabaseSpec(writer, Spec);

    public override Task<GeoResult<DatabaseInfo>> CallAsync(IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.CreateDatabaseAsync(Spec, options, cancellation);
}

internal sealed record GetDatabase(string Database) : StoreRequest<DatabaseInfo>(Definition)
{
    public static readonly StoreOperation<DatabaseInfo> Definition = new(
        9, StoreArea.Catalog, WireSchema.WriteDatabase, WireSchema.ReadDatabase,
        static (ref reader) => new GetDatabase(reader.ReadString()));

    public override string Subject => Database;

    public override void WriteContent(CodecWriter writer) => writer.WriteString(Database);

    public override Task<GeoResult<DatabaseInfo>> CallAsync(IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.GetDatabaseAsync(Database, options, cancellation);
}

internal sealed record ListDatabases() : StoreRequest<Listing<DatabaseInfo>>(Definition)
{
    public static readonly StoreOperation<Listing<DatabaseInfo>> Definition = new(
        10, StoreArea.Catalog, WireSchema.WriteDatabases, WireSchema.ReadDatabases, static (ref _) => new ListDatabases());

    public override Task<GeoResult<Listing<DatabaseInfo>>> CallAsync(
        IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.ListDatabasesAsync(options, cancellation);
}

internal sealed record DropDatabase(string Database) : StoreRequest<DatabaseInfo>(Definition)
{
    public static readonly StoreOperation<DatabaseInfo> Definition = new(
        11, StoreArea.Catalog, WireSchema.WriteDatabase, WireSchema.ReadDatabase,
        static (ref reader) => new DropDatabase(reader.ReadString()),
        changes: true);

    public override string Subject => Database;

    public override void WriteContent(CodecWriter writer) => writer.WriteString(Database);

    public override Task<GeoResult<DatabaseInfo>> CallAsync(IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.DropDatabaseAsync(Database, options, cancellation);
}

internal sealed record CreateTable(string Database, TableSpec Spec) : StoreRequest<TableInfo>(Spec.Expiry is null ? Definition : WithExpiry)
{
    public static readonly StoreOperation<TableInfo> Definition = new(
        12, StoreArea.Catalog, WireSchema.WriteTable, WireSchema.ReadTable,
        static (ref reader) => new CreateTable(reader.ReadString(), WireSchema.ReadTableSpec(ref reader)),
        changes: true);

    // It has its own number, so that an older node refuses it and does not create a table whose rows never expire.
    public static readonly StoreOperation<TableInfo> WithExpiry = new(
        63, StoreArea.Catalog, WireExpiry.WriteTable, WireExpiry.ReadTable,
        static (ref reader) => new CreateTable(reader.ReadString(), WireSchema.ReadTableSpec(ref reader) with
        {
            Expiry = WireExpiry.ReadRule(ref reader) ?? throw new CodecException("the request has no expiry"),
        }),
        changes: true);

    public override string Subject => Database;

    public override void WriteContent(CodecWriter writer)
    {
        writer.WriteString(Database);
        WireSchema.WriteTableSpec(writer, Spec);
        if (Spec.Expiry is not null)
        {
            WireExpiry.WriteRule(writer, Spec.Expiry);
        }
    }

    public override Task<GeoResult<TableInfo>> CallAsync(IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.CreateTableAsync(Database, Spec, options, cancellation);
}

internal sealed record GetTable(TableRef Table, ReadBound Bound) : StoreRequest<TableInfo>(Definition)
{
    public static readonly StoreOperation<TableInfo> Definition = new(
        13, StoreArea.Catalog, WireSchema.WriteTable, WireSchema.ReadTable,
        static (ref reader) => new GetTable(WireFields.ReadTable(ref reader), WireRows.ReadReadBound(ref reader)));

    public override string Subject => TableSubject(Table);

    public override void WriteContent(CodecWriter writer)
    {
        WireFields.WriteTable(writer, Table);
        WireRows.WriteBound(writer, Bound);
    }

    public override Task<GeoResult<TableInfo>> CallAsync(IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.GetTableAsync(Table, Bound, options, cancellation);
}

internal sealed record ListTables(string Database) : StoreRequest<Listing<TableInfo>>(Definition)
{
    public static readonly StoreOperation<Listing<TableInfo>> Definition = new(
        14, StoreArea.Catalog, WireSchema.WriteTables, WireSchema.ReadTables, static (ref reader) => new ListTables(reader.ReadString()));

    public override string Subject => Database;

    public override void WriteContent(CodecWriter writer) => writer.WriteString(Database);

    public override Task<GeoResult<Listing<TableInfo>>> CallAsync(
        IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.ListTablesAsync(Database, options, cancellation);
}

internal sealed record ChangeTable(TableRef Table, TableChange Change) : StoreRequest<TableInfo>(Definition)
{
    public static readonly StoreOperation<TableInfo> Definition = new(
        15, StoreArea.Catalog, WireSchema.WriteTable, WireSchema.ReadTable,
        static (ref reader) => new ChangeTable(WireFields.ReadTable(ref reader), new(WireSchema.ReadColumns(ref reader))),
        changes: true);

    public override string Subject => TableSubject(Table);

    public override void WriteContent(CodecWriter writer)
    {
        WireFields.WriteTable(writer, Table);
        WireSchema.WriteColumns(writer, Change.AddColumns);
    }

    public override Task<GeoResult<TableInfo>> CallAsync(IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.ChangeTableAsync(Table, Change, options, cancellation);
}

internal sealed record DropTable(TableRef Table) : StoreRequest<TableInfo>(Definition)
{
    public static readonly StoreOperation<TableInfo> Definition = new(
        16, StoreArea.Catalog, WireSchema.WriteTable, WireSchema.ReadTable,
        static (ref reader) => new DropTable(WireFields.ReadTable(ref reader)),
        changes: true);

    public override string Subject => TableSubject(Table);

    public override void WriteContent(CodecWriter writer) => WireFields.WriteTable(writer, Table);

    public override Task<GeoResult<TableInfo>> CallAsync(IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.DropTableAsync(Table, options, cancellation);
}
