using OrleansGeo.Requests;

namespace OrleansGeo.Cli.Requests;

/// <summary>Sends requests to the first node that answers.</summary>
internal sealed class NodeFailover : IDisposable
{
    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(3);

    private readonly ImmutableArray<Uri> _nodes;
    private readonly HttpClient _http;
    private readonly Lock _renewing = new();
    private volatile ApiKey? _key;
    private int _last; // The node that answered the last request.

    public NodeFailover(Target target)
    {
        _nodes = target.Nodes;
        _http = new(RestClient.CreateHandler(s_connectTimeout, usesProxy: _nodes.Any(static node => !node.IsLoopback)));
        _http.Timeout = Timeout.InfiniteTimeSpan;
        _key = target.Key;
    }

    public void Dispose() => _http.Dispose();

    /// <summary>Returns the first response. Without one, the body of the reply names the nodes and their reasons.</summary>
    public async Task<RestReply> SendAsync(RestRequest request, CancellationToken cancellation)
    {
        var (first, silent) = (_last, new List<string>());
        RestReply? unknown = null;
        for (var i = 0; i < _nodes.Length && (unknown is null || request.CanRepeat); i++)
        {
            var at = (first + i) % _nodes.Length;
            var reply = await SendAsync(_nodes[at], request, cancellation);
            if (reply.Status != 0)
            {
                // A refusal by this node does not tell whether an earlier node has executed the write.
                _last = at;
                return unknown is null || RetryPolicy.Settles(reply.Error) ? reply : unknown;
            }

            silent.Add($"{reply.Node.AbsoluteUri.TrimEnd('/')}: {reply.Body}");
            unknown = RetryPolicy.IsUnknown(reply.Error) ? new(reply.Node, request, silent[^1], isSent: true) : unknown;
        }

        return unknown ?? new(_nodes[first], request, string.Join("; ", silent), isSent: false);
    }

    // A command can last longer than a token. A node does not execute a request whose token has expired, so it can be sent again.
    private async Task<RestReply> SendAsync(Uri node, RestRequest request, CancellationToken cancellation)
    {
        var key = _key;
        var reply = await ClientOf(key).SendAsync(node, request, cancellation);
        if (reply.Problem?.Code is "token-expired" or "key-expired" && key?.Renew is not null)
        {
            return await ClientOf(Renew(key)).SendAsync(node, request, cancellation);
        }

        return reply;
    }

    private RestClient ClientOf(ApiKey? key) => new(() => _http, s_connectTimeout, key?.Text);

    // Concurrent requests share one renewal.
    private ApiKey? Renew(ApiKey expired)
    {
        lock (_renewing)
        {
            return _key = ReferenceEquals(_key, expired) ? expired.Renew!() : _key;
        }
    }
}
