using System.Net;
using Microsoft.Net.Http.Headers;

namespace OrleansGeo.Demo;

/// <summary>
/// The body of a forwarded request. It is buffered if it is small and the request may be sent twice; otherwise it is streamed once.
/// </summary>
public sealed class ForwardedBody(HttpRequest request, byte[]? buffer, bool hasContent, bool mayRepeat)
{
    // Larger bodies are rare. They are streamed, and sent only once.
    private const int BufferedBytesMax = 1024 * 1024;

    /// <summary>True if the request can be sent again even though it may have been executed.</summary>
    public bool MayRepeat => mayRepeat;

    /// <summary>True once a part of the body was sent.</summary>
    public bool IsStarted { get; private set; }

    /// <summary>Reads the body if it must be buffered.</summary>
    public static async Task<ForwardedBody> ReadAsync(HttpRequest request)
    {
        var isIdempotent = IsIdempotent(request);
        var isEmpty = request.ContentLength == 0 || (request.ContentLength is null && request.Headers.TransferEncoding.Count == 0);
        if (isEmpty)
        {
            // HttpClient resends a request without content by itself after its connection broke. Empty content prevents that.
            return new(request, [], !HttpMethods.IsGet(request.Method) && !HttpMethods.IsHead(request.Method), isIdempotent);
        }

        if (!isIdempotent || request.ContentLength is not { } length || length > BufferedBytesMax)
        {
            return new(request, null, true, false);
        }

        var kept = new byte[length];
        await request.Body.ReadExactlyAsync(kept, request.HttpContext.RequestAborted);
        return new(request, kept, true, true);
    }

    /// <summary>Returns the content of one attempt.</summary>
    public HttpContent? ToContent() => hasContent ? new Content(this, request, buffer) : null;

    // A condition that was true before the first attempt may be false afterwards. So a conditional write is repeated only with an
    // idempotency key.
    private static bool IsIdempotent(HttpRequest request) =>
        HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method) || HttpMethods.IsOptions(request.Method)
        || request.Headers.ContainsKey("Idempotency-Key")
        || ((HttpMethods.IsPut(request.Method) || HttpMethods.IsDelete(request.Method))
            && !request.Headers.ContainsKey(HeaderNames.IfMatch) && !request.Headers.ContainsKey(HeaderNames.IfNoneMatch));

    private sealed class Content(ForwardedBody body, HttpRequest request, byte[]? buffer) : HttpContent
    {
        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            body.IsStarted = true;
            if (buffer is not null)
            {
                await stream.WriteAsync(buffer);
            }
            else
            {
                await request.Body.CopyToAsync(stream);
            }
        }

        protected override bool TryComputeLength(out long length)
        {
            length = buffer?.Length ?? request.ContentLength ?? -1;
            return length >= 0;
        }
    }
}
