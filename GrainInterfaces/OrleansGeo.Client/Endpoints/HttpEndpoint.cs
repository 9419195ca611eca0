using OrleansGeo.Requests;
using OrleansGeo.Rest;
using OrleansGeo.Wire;

namespace OrleansGeo.Client.Endpoints;

/// <summary>Sends requests to one endpoint.</summary>
internal sealed class HttpEndpoint(Uri address, HttpGeoStoreOptions options, Func<HttpClient> http, TimeProvider time)
{
    private readonly RestClient _client = new(http, options.AnswerTimeout, options.ApiKey);

    // The checks of health need no key.
    private readonly RestClient _checks = new(http, options.AnswerTimeout, null);
    private readonly Lock _lock = new();
    private Task<bool> _alive = Task.FromResult(true);

    /// <summary>The address, as <see cref="AddressOf"/> returns it.</summary>
    public Uri Address { get; } = AddressOf(address);

    /// <summary>Returns the address with a slash at its end, so that paths can be appended.</summary>
    public static Uri AddressOf(Uri given) => given.AbsolutePath.EndsWith('/') ? given : new(given.AbsoluteUri + "/");

    /// <summary>Sends a request, with a token or else with the API key of the options. Never throws.</summary>
    public async Task<RestReply> SendAsync(StoreArea area, byte[] body, string? token, CancellationToken cancellation)
    {
        var request = RestRequest.Post($"/{StoreWire.HttpPath}{StoreWire.NameOf(area)}") with { Binary = (StoreWire.MediaType, body) };
        request = request.With("Authorization", token is null ? null : $"Bearer {token}");
        using var abandoned = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var sending = SendAsync(_client, request, abandoned.Token);
        while (true)
        {
            try
            {
                return await sending.WaitAsync(options.AnswerTimeout, time, CancellationToken.None);
            }
            catch (TimeoutException)
            {
                // A request can wait for a lock or for another region. Leave the node only if it answers nothing at all.
                var alive = IsAliveAsync();
                if (await Task.WhenAny(sending, alive) == alive && !await alive)
                {
                    // The answer, or the reason why there is none, may have arrived meanwhile.
                    await abandoned.CancelAsync();
                    var last = await sending;
                    return last is { Status: 0, IsSent: true }
                        ? new(Address, request, $"did not answer within {options.AnswerTimeout.TotalSeconds * 2} s", isSent: true)
                        : last;
                }
            }
        }
    }

    /// <summary>Returns how long a ready node took to answer; null if there is no answer or the node is not ready.</summary>
    public async Task<TimeSpan?> ProbeAsync(CancellationToken cancellation)
    {
        var began = time.GetTimestamp();
        var reply = await SendAsync(_checks, RestRequest.Get("/readyz"), cancellation);
        return reply is { Status: 200 } ? time.GetElapsedTime(began) : null;
    }

    // Many requests can wait at the same time. They share one check.
    private Task<bool> IsAliveAsync()
    {
        lock (_lock)
        {
            return _alive = _alive.IsCompleted ? AskWhetherAliveAsync() : _alive;
        }
    }

    private async Task<bool> AskWhetherAliveAsync()
    {
        using var timeout = new CancellationTokenSource(options.AnswerTimeout, time);
        return await SendAsync(_checks, RestRequest.Get("/livez"), timeout.Token) is { Status: not 0 };
    }

    // The callers measure their timeouts on the clock of the store.
    private async Task<RestReply> SendAsync(RestClient client, RestRequest request, CancellationToken cancellation)
    {
        try
        {
            return await client.SendAsync(Address, request with { Timeout = Timeout.InfiniteTimeSpan }, cancellation);
        }
        catch (OperationCanceledException)
        {
            return new(Address, request, "did not answer before the request was cancelled", isSent: true);
        }
    }
}
