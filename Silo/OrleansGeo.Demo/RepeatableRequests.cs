using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Net.Http.Headers;

namespace OrleansGeo.Demo;

/// <summary>Decides which requests the load balancer may send to a second node although the first may have executed them.</summary>
internal static class RepeatableRequests
{
    // Larger bodies are rare. They are streamed, and sent only once.
    private const int BufferedBytesMax = 1024 * 1024;

    /// <summary>Returns true if the request may be repeated. Its body is then in memory, and can be read again.</summary>
    public static async Task<bool> PrepareAsync(HttpRequest request)
    {
        var length = request.Headers.TransferEncoding.Count == 0 ? request.ContentLength ?? 0 : long.MaxValue;
        if (!IsIdempotent(request) || length > BufferedBytesMax)
        {
            // HttpClient resends a request without content by itself after its connection broke. Empty content prevents that.
            request.ContentLength = length == 0 ? 0 : request.ContentLength;
            return false;
        }

        request.EnableBuffering(BufferedBytesMax);
        await request.Body.DrainAsync(request.HttpContext.RequestAborted);
        return true;
    }

    // A condition that was true before the first attempt may be false afterwards. So a conditional write is repeated only with an
    // idempotency key.
    private static bool IsIdempotent(HttpRequest request) =>
        HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method) || HttpMethods.IsOptions(request.Method)
        || request.Headers.ContainsKey("Idempotency-Key")
        || ((HttpMethods.IsPut(request.Method) || HttpMethods.IsDelete(request.Method))
            && !request.Headers.ContainsKey(HeaderNames.IfMatch) && !request.Headers.ContainsKey(HeaderNames.IfNoneMatch));
}
