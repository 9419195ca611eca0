using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Unicode;
using Microsoft.AspNetCore.RequestDecompression;
using Microsoft.Net.Http.Headers;
using OrleansGeo.Api.Problems;
using OrleansGeo.Primitives;
using ZstdSharp;

namespace OrleansGeo.Api.Requests;

/// <summary>The JSON body of a request, decompressed if necessary. Dispose it after its values have been read.</summary>
internal sealed class JsonBody(JsonDocument? document, GeoProblem? problem = null) : IDisposable
{
    /// <summary>The highest limit: for a row, in which each byte may be an escape of six bytes, and so for a batch of writes.</summary>
    public const long RowBytesMax = (6 * GeoLimits.LargeRowBytesMax) + 65_536;

    /// <summary>The limit for other requests with many rows.</summary>
    public const long BatchBytesMax = 16 * 1024 * 1024;

    /// <summary>The limit for all other bodies.</summary>
    public const long SpecBytesMax = 1024 * 1024;

    private const long NoContentBytesMax = 1024;

    // A JSON column may have 64 levels. In a batch, further levels enclose it: writes, write, row.
    private static readonly JsonDocumentOptions s_options = new() { MaxDepth = 72 };
    private static readonly JsonElement s_noMembers = JsonElement.Parse("{}");

    // The encodings that AddGeoApi registers.
    private const string Encodings = "gzip, br, zstd, deflate";

    /// <summary>The response if the body cannot be read.</summary>
    public GeoProblem? Problem => problem;

    /// <summary>True if the body was read, or was empty and may be.</summary>
    [MemberNotNullWhen(false, nameof(Problem))]
    public bool IsOk => Problem is null;

    /// <summary>The root of the document. A body that was empty and may be is an object without members.</summary>
    public JsonElement Root => document?.RootElement ?? s_noMembers;

    /// <summary>Reads the members of a body without rows, and executes the request if they are valid.</summary>
    public static async Task<IResult> ExecuteAsync<T>(
        HttpContext http, Func<JsonMembers, T> read, Func<T, Task<IResult>> execute, bool allowEmpty = false, bool allowPatch = false,
        long bytesMax = SpecBytesMax)
    {
        using var body = await ReadAsync(http, bytesMax, allowEmpty, allowPatch);
        if (!body.IsOk)
        {
            return body.Problem;
        }

        var members = new JsonMembers(body.Root);
        var request = read(members);
        if (members.Finish() is { } error)
        {
            return new GeoProblem(error);
        }

        return await execute(request);
    }

    /// <summary>Reads the body. The size limit applies to the bytes as sent and to the decompressed bytes.</summary>
    public static async ValueTask<JsonBody> ReadAsync(HttpContext http, long bytesMax, bool allowEmpty = false, bool allowPatch = false)
    {
        if (http.Request.ContentType is { } type && !IsJson(type, allowPatch))
        {
            var allowed = allowPatch ? "application/merge-patch+json or application/json" : "application/json";
            return new(null, GeoProblem.OfStatus(415, $"The body must be {allowed} in UTF-8, not {type}.", "Content-Type"));
        }

        return await DecodeAsync(http, bytesMax, allowEmpty);
    }

    /// <summary>
    /// Reads the body of a request that takes none, and returns whether it has content. Many clients send <c>{}</c> or <c>null</c> in place
    /// of no body, with any media type.
    /// </summary>
    internal static async ValueTask<bool> HasContentAsync(HttpContext http)
    {
        using var body = await DecodeAsync(http, NoContentBytesMax, allowEmpty: true);
        return !body.IsOk || body.Root.ValueKind switch
        {
            JsonValueKind.Null => false,
            JsonValueKind.Object => body.Root.GetPropertyCount() > 0,
            JsonValueKind.Array => body.Root.GetArrayLength() > 0,
            _ => body.Root.GetRawText() != "\"\"",
        };
    }

    /// <summary>Returns the response to a body with an encoding that cannot be decompressed.</summary>
    internal static GeoProblem UnsupportedEncoding(string encoding) => new(ProblemKinds.OfStatus(415), Refusal.Malformed(
        "Content-Encoding", "unsupported-encoding",
        $"The body has the unsupported encoding {DatumText.Quote(encoding)}; send it without an encoding, or use {Encodings}."));

    private static async ValueTask<JsonBody> DecodeAsync(HttpContext http, long bytesMax, bool allowEmpty)
    {
        var encoding = http.Request.Headers.ContentEncoding.ToString();
        if (encoding.Length == 0 || encoding.Equals("identity", StringComparison.OrdinalIgnoreCase))
        {
            return await ReadAsync(http, bytesMax, allowEmpty);
        }

        if (http.RequestServices.GetRequiredService<IRequestDecompressionProvider>().GetDecompressionStream(http) is not { } plain)
        {
            http.Response.Headers.AcceptEncoding = Encodings;
            return new(null, UnsupportedEncoding(encoding));
        }

        // Replace the body, so that the caller's limits count the decompressed bytes.
        http.Response.RegisterForDispose(plain);
        http.Request.Body = plain;
        try
        {
            return await ReadAsync(http, bytesMax, allowEmpty);
        }
        catch (Exception why) when (why is InvalidDataException or InvalidOperationException or ZstdException)
        {
            return Refused(Refusal.BadEncoding(encoding));
        }
    }

    /// <summary>Reads the bytes of a body. Returns null if it is too large.</summary>
    public static async ValueTask<byte[]?> ReadBytesAsync(HttpContext http, long bytesMax)
    {
        if (http.Request.ContentLength > bytesMax)
        {
            return null;
        }

        var reader = http.Request.BodyReader;
        while (true)
        {
            var read = await reader.ReadAsync(http.RequestAborted);
            if (read.Buffer.Length > bytesMax)
            {
                reader.AdvanceTo(read.Buffer.End);
                return null;
            }

            if (read.IsCompleted)
            {
                // The server reuses its buffer. So the bytes are copied once, which most bodies need anyway.
                var bytes = read.Buffer.ToArray();
                reader.AdvanceTo(read.Buffer.End);
                return bytes;
            }

            reader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        }
    }

    private static async ValueTask<JsonBody> ReadAsync(HttpContext http, long bytesMax, bool allowEmpty)
    {
        var body = await ReadBytesAsync(http, bytesMax);
        return body is { } bytes ? Parse(bytes, allowEmpty) : Refused(Refusal.BodyTooLarge(bytesMax));
    }

    public void Dispose() => document?.Dispose();

    private static JsonBody Refused(GeoError error) => new(null, new(error));

    private static JsonBody Parse(ReadOnlyMemory<byte> bytes, bool allowEmpty)
    {
        try
        {
            if (bytes.IsEmpty || (allowEmpty && !bytes.Span.ContainsAnyExcept(" \t\r\n"u8)))
            {
                return allowEmpty ? new(null) : Refused(Refusal.Malformed("body", "body-expected", "The request needs a JSON body."));
            }

            if (!Utf8.IsValid(bytes.Span))
            {
                var isUtf16 = bytes.Span is [0xFF, 0xFE, ..] or [0xFE, 0xFF, ..];
                var detail = isUtf16 ? "The body is UTF-16, not UTF-8." : "The body is not UTF-8.";
                return Refused(Refusal.Malformed("body", "not-utf8", detail));
            }

            // Some Windows programs put a byte order mark before UTF-8 text. A parser may skip it (RFC 8259 §8.1).
            return new(JsonDocument.Parse(bytes[(bytes.Span.StartsWith("\uFEFF"u8) ? 3 : 0)..], s_options));
        }
        catch (JsonException why)
        {
            return Refused(Refusal.NotJson(why));
        }
    }

    private static bool IsJson(string contentType, bool allowPatch)
    {
        if (string.Equals(contentType, "application/json", StringComparison.Ordinal))
        {
            return true;
        }

        if (!MediaTypeHeaderValue.TryParse(contentType, out var type))
        {
            return false;
        }

        var isJson = type.MediaType.Equals("application/json", StringComparison.OrdinalIgnoreCase)
            || (allowPatch && type.MediaType.Equals("application/merge-patch+json", StringComparison.OrdinalIgnoreCase));
        return isJson && (!type.Charset.HasValue || type.Charset.Equals("utf-8", StringComparison.OrdinalIgnoreCase));
    }
}
