using System.Net;

namespace OrleansGeo.Rest;

/// <summary>
/// Sends HTTP requests to nodes for the SDK, <c>geo</c> and the demo. It knows whether a request without a response may have been executed.
/// The caller chooses the node.
/// </summary>
/// <param name="http">Returns the HTTP client, which must have no timeout of its own.</param>
/// <param name="connectTimeout">The time that its handler has for a connection.</param>
/// <param name="apiKey">The API key to send, or null.</param>
internal sealed class RestClient(Func<HttpClient> http, TimeSpan connectTimeout, string? apiKey)
{
    private const int LongBodyBytes = 1024 * 1024;

    /// <summary>Creates the connections to nodes.</summary>
    public static SocketsHttpHandler CreateHandler(TimeSpan connectTimeout, bool usesProxy = true) => new()
    {
        // An address that redirects is a wrong one, and the API key must not follow it.
        AllowAutoRedirect = false,
        UseCookies = false,
        UseProxy = usesProxy,
        ConnectTimeout = connectTimeout,

        // A name can later stand for other machines.
        PooledConnectionLifetime = TimeSpan.FromMinutes(5),
    };

    /// <summary>Sends a request once. Throws only if the caller cancels it.</summary>
    public async Task<RestReply> SendAsync(Uri node, RestRequest request, CancellationToken cancellation)
    {
        // HttpClient resends a request without content by itself after its connection broke. So every write has content, if only empty.
        using var content = request.Method == HttpMethod.Get ? null : new RequestContent(request);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(request.Timeout);
        try
        {
            using var message = ToMessage(node, request, content);
            var response = await http().SendAsync(message, HttpCompletionOption.ResponseHeadersRead, timeout.Token);
            if (request.IsForStream && response.IsSuccessStatusCode)
            {
                return new(node, request, response, []) { Stream = await response.Content.ReadAsStreamAsync(cancellation) };
            }

            using (response)
            {
                timeout.CancelAfter(request.Timeout);
                return new(node, request, response, await response.Content.ReadAsByteArrayAsync(timeout.Token));
            }
        }
        catch (Exception failure)
        {
            // A program can add handlers to the HTTP client, and these can throw any exception.
            cancellation.ThrowIfCancellationRequested();
            return timeout.IsCancellationRequested
                ? new(node, request, $"no answer within {request.Timeout.TotalSeconds:F0} s", isSent: true)
                : new(node, request, ReasonOf(failure), content?.IsSent ?? !IsNotConnected(failure));
        }
    }

    private HttpRequestMessage ToMessage(Uri node, RestRequest request, RequestContent? content)
    {
        var message = new HttpRequestMessage(request.Method, request.UriAt(node)) { Content = content };
        message.Headers.Authorization = apiKey is null ? null : new("Bearer", apiKey);

        // A node that refuses a request closes the connection while a long body is still being sent, and its answer could be lost.
        message.Headers.ExpectContinue = content?.Headers.ContentLength > LongBodyBytes;
        foreach (var (name, value) in request.Headers)
        {
            message.Headers.TryAddWithoutValidation(name, value);
        }

        return message;
    }

    private static bool IsConnectTimeout(Exception failure) => failure is OperationCanceledException { InnerException: TimeoutException };

    private static bool IsNotConnected(Exception failure) =>
        IsConnectTimeout(failure) || failure is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError };

    private string ReasonOf(Exception failure) => IsConnectTimeout(failure)
        ? $"no connection within {connectTimeout.TotalSeconds:0.#} s"
        : (failure.InnerException ?? failure).Message;

    /// <summary>The body of a request. It records whether any of it may have been sent.</summary>
    private sealed class RequestContent : HttpContent
    {
        private readonly byte[] _bytes;
        private volatile bool _isSent;

        public RequestContent(RestRequest request)
        {
            (var type, _bytes) = request.Content;
            Headers.ContentType = type is null ? null : new(type);
        }

        public bool IsSent => _isSent;

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            _isSent = true;
            return stream.WriteAsync(_bytes, cancellationToken).AsTask();
        }

        protected override bool TryComputeLength(out long length)
        {
            length = _bytes.Length;
            return true;
        }
    }
}
