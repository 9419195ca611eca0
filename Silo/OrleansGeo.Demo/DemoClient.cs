using System.Globalization;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;

namespace OrleansGeo.Demo;

/// <summary>The outcome of a request, as far as its client knows it.</summary>
public enum ReplyKind
{
    /// <summary>The request was executed.</summary>
    Acknowledged,

    /// <summary>The request was certainly not executed.</summary>
    Failed,

    /// <summary>The request may have been executed.</summary>
    Unknown,
}

/// <summary>The reply to a request. The status is 0 if none came.</summary>
public sealed record DemoReply(ReplyKind Kind, int Status, string Body, string? ServedBy)
{
    /// <summary>The session token after the request; null if the reply has none.</summary>
    public string? Session { get; init; }

    /// <summary>The body, parsed.</summary>
    public JsonElement Json => JsonElement.Parse(Body);

    /// <summary>The number of round trips between regions, as reported by the reply; null if it reports none.</summary>
    public int? RoundTrips { get; init; }

    /// <summary>The maximum age of the data that was read, as reported by the reply, in milliseconds; null if it reports none.</summary>
    public double? StalenessMs { get; init; }
}

/// <summary>A REST client that distinguishes failed requests from requests with an unknown outcome.</summary>
public sealed class DemoClient : IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler
    {
        UseProxy = false,
        AllowAutoRedirect = false,
        ActivityHeadersPropagator = null,
        ConnectTimeout = TimeSpan.FromSeconds(1),
    })
    {
        Timeout = Timeout.InfiniteTimeSpan,
    };

    private const int CreateAttempts = 10;
    private static readonly TimeSpan s_createRetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Sends a request. Waits a little longer than the timeout given to the node, so that the node's own reply comes first.
    /// </summary>
    public async Task<DemoReply> SendAsync(
        HttpMethod method, Uri node, string path, string? json, TimeSpan timeout, CancellationToken stop,
        params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(method, new Uri(node, path));
        request.Headers.Add("Geo-Timeout-Ms", ((long)timeout.TotalMilliseconds).ToString());
        foreach (var (name, value) in headers)
        {
            request.Headers.Add(name, value);
        }

        if (json is not null)
        {
            request.Content = new ByteArrayContent(Encoding.UTF8.GetBytes(json));
            request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        }

        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop);
        deadline.CancelAfter(timeout + TimeSpan.FromMilliseconds(500));
        try
        {
            using var response = await _http.SendAsync(request, deadline.Token);
            var body = await response.Content.ReadAsStringAsync(deadline.Token);
            return new(KindOf((int)response.StatusCode), (int)response.StatusCode, body, HeaderOf(response, "Geo-Served-By"))
            {
                Session = HeaderOf(response, "Geo-Session"),
                RoundTrips = int.TryParse(HeaderOf(response, "Geo-Rtt")?.Split(';')[0], out var trips) ? trips : null,
                StalenessMs = double.TryParse(HeaderOf(response, "Geo-Staleness-Ms"), CultureInfo.InvariantCulture, out var ms) ? ms : null,
            };
        }
        catch (HttpRequestException refused) when (refused.HttpRequestError == HttpRequestError.ConnectionError)
        {
            return new(ReplyKind.Failed, 0, refused.Message, null);
        }
        catch (Exception lost) when (lost is HttpRequestException or IOException
            || (lost is OperationCanceledException && !stop.IsCancellationRequested))
        {
            return new(ReplyKind.Unknown, 0, lost.Message, null);
        }
    }

    /// <summary>Sends the same request every 20 ms until it is executed.</summary>
    /// <exception cref="DemoFailedException">The request was not executed within a minute, or was rejected permanently.</exception>
    public Task<DemoReply> InsistAsync(
        HttpMethod method, Uri node, string path, string? json, CancellationToken stop, params (string Name, string Value)[] headers) =>
        InsistAsync(method, node, path, json, acceptsNotFound: false, headers, stop);

    /// <summary>Reads a row every 20 ms until the node answers; null if the row does not exist.</summary>
    /// <exception cref="DemoFailedException">The request is invalid, or no attempt succeeded.</exception>
    public async Task<DemoReply?> FindAsync(Uri node, string row, CancellationToken stop) =>
        await InsistAsync(HttpMethod.Get, node, row, null, acceptsNotFound: true, [], stop) is { Status: not 404 } found ? found : null;

    private async Task<DemoReply> InsistAsync(
        HttpMethod method, Uri node, string path, string? json, bool acceptsNotFound, (string Name, string Value)[] headers,
        CancellationToken stop)
    {
        for (var attempt = 0; ; attempt++)
        {
            var reply = await SendAsync(method, node, path, json, TimeSpan.FromSeconds(10), stop, headers);
            if (reply.Kind == ReplyKind.Acknowledged || (acceptsNotFound && reply.Status == 404))
            {
                return reply;
            }

            if (attempt == 3_000 || reply.Status is >= 400 and < 500 and not 404 and not 409 and not 429)
            {
                throw new DemoFailedException($"{method} {new Uri(node, path)} answered {reply.Status}: {reply.Body}");
            }

            await Task.Delay(LoadLoop.RetryAfter, stop);
        }
    }

    /// <summary>Creates an object unless it exists. It does not matter whether a failed attempt created it.</summary>
    /// <exception cref="DemoFailedException">The object cannot be created, or no attempt succeeded.</exception>
    public async Task CreateAsync(Uri node, string path, string json, CancellationToken stop)
    {
        for (var attempt = 1; ; attempt++)
        {
            var reply = await SendAsync(HttpMethod.Post, node, path, json, TimeSpan.FromSeconds(30), stop);
            if (reply.Kind == ReplyKind.Acknowledged || reply.Status == 409)
            {
                return;
            }

            if (attempt == CreateAttempts || reply.Status is >= 400 and < 500)
            {
                throw new DemoFailedException($"POST {new Uri(node, path)} answered {reply.Status}: {reply.Body}");
            }

            await Task.Delay(s_createRetryDelay, stop);
        }
    }

    public void Dispose() => _http.Dispose();

    private static string? HeaderOf(HttpResponseMessage response, string name) =>
        response.Headers.TryGetValues(name, out var values) ? string.Join(',', values) : null;

    // A 500 is a bug. It does not say whether the request was executed.
    private static ReplyKind KindOf(int status) => status switch
    {
        < 400 => ReplyKind.Acknowledged,
        < 500 or 503 => ReplyKind.Failed,
        _ => ReplyKind.Unknown,
    };
}

/// <summary>A load or script cannot continue. The message is for the user.</summary>
public sealed class DemoFailedException(string message) : Exception(message);
