using OrleansGeo.Requests;

namespace OrleansGeo.Wire;

/// <summary>Which part of a store an operation belongs to.</summary>
public enum StoreArea
{
    /// <summary>Nodes, ranges, readiness, operations.</summary>
    Cluster = 1,

    /// <summary>Databases and tables.</summary>
    Catalog = 2,

    /// <summary>Reads and scans of rows, and what requests would cost.</summary>
    Read = 3,

    /// <summary>Writes of rows, and transactions.</summary>
    Write = 4,
}

/// <summary>
/// The requests and results of <see cref="IGeoStore"/> as bytes, for callers in another process. A request is a version byte, the number of
/// the operation, the request's options and its own content. An answer is a version byte and the result.
/// <para>
/// Format 2 has further options: a list of tags and bytes before the content of a request and at the end of its answer
/// (<see cref="WireTags"/>). A request without tags has format 1, which every version reads. An answer has format 3, with the version
/// of its fields before the result, if the request says that its caller reads fields with <see cref="SinceAttribute"/>.
/// </para>
/// </summary>
public static partial class StoreWire
{
    /// <summary>The format version of requests without tags.</summary>
    public const byte FormatVersion = 1;

    /// <summary>The media type of requests and answers over HTTP.</summary>
    internal const string MediaType = "application/vnd.orleansgeo.store";

    /// <summary>The path of the HTTP endpoint, relative to the address of a node. The name of the area follows.</summary>
    internal const string HttpPath = "v1/store/";

    /// <summary>The maximum length of a request and of an answer. Orleans ends connections with messages of more than 100 MiB.</summary>
    internal const int BytesMax = 96 << 20;

    private const byte WithTags = 2;
    private const byte WithFieldVersion = 3;

    private static readonly ImmutableSortedDictionary<byte, StoreOperation> s_operations =
        DeclaredOperations().Concat([CreateTable.WithExpiry, CreateTable.WithKeepVersions, CreateTable.WithNewerFields])
            .ToImmutableSortedDictionary(static one => one.Number, static one => one);

    private static readonly ImmutableSortedDictionary<string, StoreArea> s_areas =
        Enum.GetValues<StoreArea>().ToImmutableSortedDictionary(NameOf, static area => area, StringComparer.Ordinal);

    /// <summary>Returns the name of an area in the path of the HTTP endpoint.</summary>
    internal static string NameOf(StoreArea area) => area switch
    {
        StoreArea.Cluster => "cluster",
        StoreArea.Catalog => "catalog",
        StoreArea.Read => "read",
        _ => "write",
    };

    /// <summary>Returns the area with this name; null if there is none.</summary>
    internal static StoreArea? AreaOf(string name) => s_areas.TryGetValue(name, out var area) ? area : null;

    /// <summary>Executes a request on a store.</summary>
    /// <exception cref="CodecException">The bytes are no request of this area, or one of a newer build. Nothing was executed.</exception>
    public static Task<byte[]> AnswerAsync(IGeoStore store, StoreArea area, byte[] request, CancellationToken cancellation) =>
        ReadRequest(area, request, cancellation).AnswerAsync(store);

    /// <summary>Reads a request. Null allows all areas.</summary>
    /// <exception cref="CodecException">The bytes are no request of this area, or one of a newer build.</exception>
    internal static ReceivedRequest ReadRequest(
        StoreArea? area, ReadOnlySpan<byte> request, CancellationToken cancellation, bool isFromNode = false)
    {
        var reader = new CodecReader(request);
        var version = reader.ReadVersion("a request", WithTags);
        var number = reader.ReadByte();
        if (!s_operations.TryGetValue(number, out var operation) || (area is not null && operation.Area != area))
        {
            throw new CodecException($"this build knows no request of number {number} here");
        }

        var options = new RequestOptions(
            TimeSpan.FromTicks(reader.ReadInt64()), reader.ReadOptionalString(), reader.ReadOptionalString())
        {
            Region = reader.ReadOptionalString(),
            FieldVersion = operation.HasVersionedResult ? SinceAttribute.First : SinceAttribute.Newest,
        };
        options = version >= WithTags ? WireTags.ReadRequest(ref reader, options, isFromNode) : options;
        var call = operation.Read(ref reader, version, options, cancellation);
        reader.ExpectEnd("a request");
        if (!isFromNode && call.Request is IRequestOfNodes)
        {
            throw new CodecException($"only nodes send requests of number {number}");
        }

        return call;
    }

    internal static byte[] EncodeRequest<T>(StoreRequest<T> request, RequestOptions options)
        where T : class
    {
        var writer = new CodecWriter();
        var hasTags = WireTags.Count(request.Operation, options) > 0;
        writer.WriteByte(hasTags ? WithTags : FormatVersion);
        writer.WriteByte(request.Operation.Number);
        writer.WriteInt64(options.Timeout.Ticks);
        writer.WriteOptional(options.IdempotencyKey);
        writer.WriteOptional(options.Session);
        writer.WriteOptional(options.Region);
        if (hasTags)
        {
            WireTags.WriteRequest(writer, request.Operation, options);
        }

        request.WriteContent(writer);
        return writer.ToArray();
    }

    internal static byte[] EncodeAnswer<T>(byte version, GeoResult<T> result, ItemWriter<T> write, byte fields = SinceAttribute.First)
        where T : class
    {
        var writer = new CodecWriter();
        writer.WriteByte(fields > SinceAttribute.First ? WithFieldVersion : version);
        if (fields > SinceAttribute.First)
        {
            writer.WriteFieldVersion(fields);
        }

        StoreCodec.WriteResult(writer, result, write);
        if (version >= WithTags)
        {
            WireTags.WriteAnswer(writer, result.Meta);
        }

        return writer.Length <= BytesMax
            ? writer.ToArray()
            : EncodeAnswer(version, new GeoResult<T>(null, TooLarge("answer", writer.Length), result.Meta), write);
    }

    internal static GeoError TooLarge(string what, int bytes) => new(
        GeoErrorKind.TooLarge,
        "message-too-large",
        $"the {what} has {bytes} bytes, and the limit is {BytesMax}; use fewer rows at a time");

    internal static GeoResult<T> ReadAnswer<T>(byte[] answer, ItemReader<T> read)
        where T : class
    {
        var reader = new CodecReader(answer);
        var version = reader.ReadVersion("an answer", WithFieldVersion);
        if (version == WithFieldVersion)
        {
            reader.ReadFieldVersion("an answer");
        }

        var result = StoreCodec.ReadResult(ref reader, read);
        var meta = version >= WithTags ? WireTags.ReadAnswer(ref reader, result.Meta) : result.Meta;
        reader.ExpectEnd("an answer");
        return ReferenceEquals(meta, result.Meta) ? result : result with { Meta = meta };
    }
}
