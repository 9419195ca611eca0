using System.Buffers.Binary;
using System.Diagnostics;
using OrleansGeo.Requests;

namespace OrleansGeo.Wire;

/// <summary>
/// The further options of requests and answers: their number, then for each a tag and its bytes. A build skips an even tag that it does not
/// know, and refuses an odd one, which must not be ignored.
/// </summary>
internal static class WireTags
{
    // In a request, it asks for the route. In an answer, it has the route.
    private const byte Route = 2;

    // The trace span of the caller, as W3C's traceparent.
    private const byte Trace = 4;

    // The newest version of the fields that the caller reads.
    private const byte FieldVersion = 6;

    // The request of a client for which a node sends this one.
    private const byte Origin = 16;
    private const int OriginBytes = sizeof(int) + sizeof(ulong);

    // Only a client with all rights can choose it, because the source of any other caller takes precedence.
    private const byte SignedIn = 18;

    /// <summary>Returns the number of tags that a request needs.</summary>
    public static int Count(StoreOperation operation, RequestOptions options) =>
        (options.WantsRoute ? 1 : 0) + (options.Trace is null ? 0 : 1) + (WantsNewFields(operation, options) ? 1 : 0)
        + (options.Origin.IsSome ? 1 : 0) + (options.SignedIn is null ? 0 : 1);

    /// <summary>Writes the tags of a request.</summary>
    public static void WriteRequest(CodecWriter writer, StoreOperation operation, RequestOptions options)
    {
        writer.WriteUInt64((ulong)Count(operation, options));
        if (options.WantsRoute)
        {
            writer.WriteUInt64(Route);
            writer.WriteBytes([]);
        }

        if (options.Trace is { } trace)
        {
            writer.WriteUInt64(Trace);
            writer.WriteString($"00-{trace.TraceId}-{trace.SpanId}-{(byte)trace.TraceFlags:x2}");
        }

        if (WantsNewFields(operation, options))
        {
            writer.WriteUInt64(FieldVersion);
            writer.WriteBytes([options.FieldVersion]);
        }

        if (options.Origin.IsSome)
        {
            Span<byte> origin = stackalloc byte[OriginBytes];
            BinaryPrimitives.WriteInt32BigEndian(origin, options.Origin.Pid);
            BinaryPrimitives.WriteUInt64BigEndian(origin[sizeof(int)..], options.Origin.Request.Value);
            writer.WriteUInt64(Origin);
            writer.WriteBytes(origin);
        }

        if (options.SignedIn is { } name)
        {
            writer.WriteUInt64(SignedIn);
            writer.WriteString(name);
        }
    }

    /// <summary>Reads the tags of a request.</summary>
    public static RequestOptions ReadRequest(ref CodecReader reader, RequestOptions options, bool isFromNode)
    {
        for (var left = reader.ReadUInt64(); left > 0; left--)
        {
            switch (ReadTag(ref reader, out var value))
            {
                case Route:
                    options = options with { WantsRoute = true };
                    break;
                case Trace:
                    // An unreadable span is ignored, as W3C's Trace Context requires.
                    options = ActivityContext.TryParse(System.Text.Encoding.ASCII.GetString(value), null, isRemote: true, out var trace)
                        ? options with { Trace = trace }
                        : options;
                    break;
                case FieldVersion when value is [var newest]:
                    options = options with { FieldVersion = Math.Clamp(newest, SinceAttribute.First, SinceAttribute.Newest) };
                    break;
                case Origin when isFromNode && value.Length == OriginBytes:
                    var request = new HlcTimestamp(BinaryPrimitives.ReadUInt64BigEndian(value[sizeof(int)..]));
                    options = options with { Origin = new(BinaryPrimitives.ReadInt32BigEndian(value), request) };
                    break;
                case SignedIn:
                    options = options with { SignedIn = System.Text.Encoding.UTF8.GetString(value) };
                    break;
            }
        }

        return options;
    }

    /// <summary>Writes the tags of an answer.</summary>
    public static void WriteAnswer(CodecWriter writer, ResponseMeta meta)
    {
        if (meta.Route is not { } route)
        {
            writer.WriteUInt64(0);
            return;
        }

        var value = new CodecWriter();
        StoreCodec.Write(value, route);
        writer.WriteUInt64(1);
        writer.WriteUInt64(Route);
        writer.WriteBytes(value.Written);
    }

    /// <summary>Reads the tags of an answer.</summary>
    public static ResponseMeta ReadAnswer(ref CodecReader reader, ResponseMeta meta)
    {
        for (var left = reader.ReadUInt64(); left > 0; left--)
        {
            if (ReadTag(ref reader, out var value) == Route)
            {
                var route = new CodecReader(value);
                meta = meta with { Route = StoreCodec.ReadKeyRoute(ref route) };
            }
        }

        return meta;
    }

    private static bool WantsNewFields(StoreOperation operation, RequestOptions options) =>
        operation.HasVersionedResult && options.FieldVersion > SinceAttribute.First;

    private static ulong ReadTag(ref CodecReader reader, out ReadOnlySpan<byte> value)
    {
        var tag = reader.ReadUInt64();
        value = reader.ReadBytes();
        if (tag % 2 != 0)
        {
            throw new CodecException($"this build does not know option {tag}, which must not be ignored");
        }

        return tag;
    }
}
