using OrleansGeo.Wire;

namespace OrleansGeo.Requests;

internal sealed record CountRows(TableRef Table, ScanRequest Query, ReadBound Bound) : StoreRequest<RowCount>(Definition)
{
    public static readonly StoreOperation<RowCount> Definition = new(
        70, StoreArea.Read, WriteCount, static (ref reader) => new(reader.ReadInt64(), reader.ReadOptionalString()),
        static (ref reader) => new CountRows(
            WireFields.ReadTable(ref reader), WireRows.ReadScan(ref reader), WireRows.ReadReadBound(ref reader)));

    public override string Subject => TableSubject(Table);

    public override void WriteContent(CodecWriter writer)
    {
        WireFields.WriteTable(writer, Table);
        WireRows.WriteScan(writer, Query);
        WireRows.WriteBound(writer, Bound);
    }

    public override Task<GeoResult<RowCount>> CallAsync(IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.CountRowsAsync(Table, Query, Bound, options, cancellation);

    private static void WriteCount(CodecWriter writer, RowCount count)
    {
        writer.WriteInt64(count.Rows);
        writer.WriteOptional(count.Next);
    }
}

internal sealed record EstimateRows(TableRef Table, ScanRequest Query) : StoreRequest<RowEstimate>(Definition)
{
    public static readonly StoreOperation<RowEstimate> Definition = new(
        71, StoreArea.Read, static (writer, estimate) => writer.WriteInt64(estimate.Rows), static (ref reader) => new(reader.ReadInt64()),
        static (ref reader) => new EstimateRows(WireFields.ReadTable(ref reader), WireRows.ReadScan(ref reader)));

    public override string Subject => TableSubject(Table);

    public override void WriteContent(CodecWriter writer)
    {
        WireFields.WriteTable(writer, Table);
        WireRows.WriteScan(writer, Query);
    }

    public override Task<GeoResult<RowEstimate>> CallAsync(IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.EstimateRowsAsync(Table, Query, options, cancellation);
}
