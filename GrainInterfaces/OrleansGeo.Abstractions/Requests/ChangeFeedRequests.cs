using OrleansGeo.Wire;

namespace OrleansGeo.Requests;

internal sealed record ReadChanges(ChangeRequest Request) : StoreRequest<ChangePage>(Definition)
{
    public static readonly StoreOperation<ChangePage> Definition = new(
        40, StoreArea.Read, WireChanges.WritePage, WireChanges.ReadPage,
        static (ref reader) => new ReadChanges(WireChanges.ReadRequest(ref reader)));

    public override string Subject => Request.Table is { } table ? TableSubject(new(Request.Database, table)) : Request.Database;

    public override void WriteContent(CodecWriter writer) => WireChanges.WriteRequest(writer, Request);

    public override Task<GeoResult<ChangePage>> CallAsync(IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.ReadChangesAsync(Request, options, cancellation);
}
