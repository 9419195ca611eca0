using OrleansGeo.Wire;

namespace OrleansGeo.Requests;

internal sealed record GetExpiry(TableRef Table) : StoreRequest<ExpiryInfo>(Definition)
{
    public static readonly StoreOperation<ExpiryInfo> Definition = new(
        64, StoreArea.Catalog, WireExpiry.WriteInfo, WireExpiry.ReadInfo,
        static (ref reader) => new GetExpiry(WireFields.ReadTable(ref reader)));

    public override string Subject => TableSubject(Table);

    public override void WriteContent(CodecWriter writer) => WireFields.WriteTable(writer, Table);

    public override Task<GeoResult<ExpiryInfo>> CallAsync(IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.GetExpiryAsync(Table, options, cancellation);
}

internal sealed record SetExpiry(TableRef Table, TableExpiry? Expiry) : StoreRequest<ExpiryInfo>(Definition)
{
    public static readonly StoreOperation<ExpiryInfo> Definition = new(
        65, StoreArea.Catalog, WireExpiry.WriteInfo, WireExpiry.ReadInfo,
        static (ref reader) => new SetExpiry(WireFields.ReadTable(ref reader), WireExpiry.ReadRule(ref reader)),
        changes: true);

    public override string Subject => TableSubject(Table);

    public override void WriteContent(CodecWriter writer)
    {
        WireFields.WriteTable(writer, Table);
        WireExpiry.WriteRule(writer, Expiry);
    }

    public override Task<GeoResult<ExpiryInfo>> CallAsync(IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.SetExpiryAsync(Table, Expiry, options, cancellation);
}

internal sealed record DeleteRows(TableRef Table, RowSelection Rows) : StoreRequest<OperationInfo>(Definition)
{
    public static readonly StoreOperation<OperationInfo> Definition = new(
        66, StoreArea.Catalog, WireOperations.WriteOperation, WireOperations.ReadOperation,
        static (ref reader) => new DeleteRows(WireFields.ReadTable(ref reader), WireExpiry.ReadSelection(ref reader)),
        changes: true);

    public override string Subject => TableSubject(Table);

    public override void WriteContent(CodecWriter writer)
    {
        WireFields.WriteTable(writer, Table);
        WireExpiry.WriteSelection(writer, Rows);
    }

    public override Task<GeoResult<OperationInfo>> CallAsync(IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.DeleteRowsAsync(Table, Rows, options, cancellation);
}
