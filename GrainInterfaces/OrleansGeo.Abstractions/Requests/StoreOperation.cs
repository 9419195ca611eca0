using OrleansGeo.Rights;
using OrleansGeo.Wire;

namespace OrleansGeo.Requests;

/// <summary>
/// Declares a request as an operation of <see cref="IGeoStore"/>, whose method has the name and the parameters of the request. Generated
/// code encodes it and calls that method, and <see cref="RemoteGeoStore"/> gets that method too.
/// </summary>
/// <param name="number">Its number on the wire. A number is never given to another operation.</param>
/// <param name="area">The part of the store that it belongs to.</param>
/// <param name="level">The lowest right that a request of it needs, as does the REST endpoint with the same effect.</param>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class StoreOperationAttribute(byte number, StoreArea area, RightLevel level) : Attribute
{
    public byte Number => number;

    public StoreArea Area => area;

    public RightLevel Level => level;
}

/// <summary>An operation of a store as it is encoded. <see cref="StoreOperationAttribute"/> describes the parameters.</summary>
internal abstract class StoreOperation(byte number, StoreArea area, RightLevel level)
{
    public byte Number => number;

    public StoreArea Area => area;

    public RightLevel Level => level;

    /// <summary>True if the result has fields with <see cref="SinceAttribute"/>. A request then says which its caller reads.</summary>
    public bool HasVersionedResult { get; init; }

    /// <summary>Reads a request whole.</summary>
    public abstract ReceivedRequest Read(ref CodecReader reader, byte version, RequestOptions options, CancellationToken cancellation);
}

/// <inheritdoc />
internal sealed class StoreOperation<T>(
    byte number, StoreArea area, RightLevel level, ItemWriter<T> writeResult, ItemReader<T> readResult,
    ItemReader<StoreRequest<T>> read)
    : StoreOperation(number, area, level)
    where T : class
{
    /// <summary>Reads the result in an answer.</summary>
    public ItemReader<T> ReadResult => readResult;

    public override ReceivedRequest Read(ref CodecReader reader, byte version, RequestOptions options, CancellationToken cancellation) =>
        new Received(read(ref reader), this, version, options, cancellation);

    private byte[] Encode(GeoResult<T> result, byte version, RequestOptions options) =>
        StoreWire.EncodeAnswer(version, result, writeResult, HasVersionedResult ? options.FieldVersion : SinceAttribute.First);

    private sealed class Received(
        StoreRequest<T> request, StoreOperation<T> operation, byte version, RequestOptions options, CancellationToken cancellation)
        : ReceivedRequest
    {
        public override object Request => request;

        public override bool IsBulk => request.IsBulk;

        public override async Task<byte[]> AnswerAsync(IGeoStore store, Func<Func<byte[]>, Task<byte[]>>? runEncoding = null)
        {
            var result = await request.CallAsync(store, options, cancellation);
            if (runEncoding is null)
            {
                return operation.Encode(result, version, options);
            }

            return await runEncoding(EncodingOf(result));
        }

        private Func<byte[]> EncodingOf(GeoResult<T> result) => () => operation.Encode(result, version, options);
    }
}
