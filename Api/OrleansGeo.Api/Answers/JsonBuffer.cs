using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using OrleansGeo.Api.Access.Callers;
using OrleansGeo.Api.Requests;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Answers;

/// <summary>
/// Writes JSON responses without reflection. A response is rendered into a buffer of the thread, so that its length is known and one write
/// sends it.
/// </summary>
internal static class JsonBuffer
{
    // A page may have 4 MiB. Larger buffers than this are not kept for the lifetime of the thread.
    private const int KeptBytesMax = 64 * 1024;
    private const string AnyType = "*/*";

    /// <summary>
    /// The options for writing. Characters are not escaped for HTML: the media type is JSON, and the nosniff header is sent.
    /// </summary>
    public static JsonWriterOptions WriterOptions { get; } = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        SkipValidation = true,
    };

    [ThreadStatic]
    private static (ArrayBufferWriter<byte> Buffer, Utf8JsonWriter Writer)? s_kept;

    /// <summary>
    /// Sends the JSON that <paramref name="write"/> writes. It must run synchronously. The response ends with a line break if the request
    /// accepts <c>*/*</c>, as curl does, so that the prompt of a terminal is on a line of its own. With the query parameter
    /// <see cref="QueryParameters.Pretty"/> it is indented.
    /// </summary>
    public static Task SendAsync<TState>(HttpResponse response, string contentType, TState state, Action<Utf8JsonWriter, TState> write)
    {
        var request = response.HttpContext.Request;
        var isPretty = request.QueryString.HasValue && QueryParameters.IsPretty(request.QueryString.Value);
        var (buffer, writer) = isPretty ? Create(WriterOptions with { Indented = true, NewLine = "\n" }) : s_kept ?? Create(WriterOptions);
        s_kept = null;
        write(writer, state);
        writer.Flush();
        if (isPretty || request.Headers.Accept is [AnyType])
        {
            buffer.Write("\n"u8);
        }

        CountedRequest.CheckResponse(response.HttpContext, buffer.WrittenCount);
        response.ContentType = contentType;
        response.ContentLength = buffer.WrittenCount;
        response.Headers.XContentTypeOptions = "nosniff";
        response.BodyWriter.Write(buffer.WrittenSpan);
        if (!isPretty && buffer.Capacity <= KeptBytesMax)
        {
            buffer.ResetWrittenCount();
            writer.Reset();
            s_kept = (buffer, writer);
        }

        var flushed = response.BodyWriter.FlushAsync(response.HttpContext.RequestAborted);
        return flushed.IsCompletedSuccessfully ? Task.CompletedTask : flushed.AsTask();
    }

    /// <summary>Returns the JSON that <paramref name="write"/> writes as an element, which can be a member of a view.</summary>
    public static JsonElement ToElement(Action<Utf8JsonWriter> write)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer, WriterOptions))
        {
            write(writer);
        }

        return JsonElement.Parse(buffer.WrittenSpan, new() { MaxDepth = DatumJson.DepthMax + 1 });
    }

    private static (ArrayBufferWriter<byte> Buffer, Utf8JsonWriter Writer) Create(JsonWriterOptions options)
    {
        var buffer = new ArrayBufferWriter<byte>(4096);
        return (buffer, new Utf8JsonWriter(buffer, options));
    }
}
