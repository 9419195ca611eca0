using OrleansGeo.Client.Endpoints;
using OrleansGeo.Primitives;
using OrleansGeo.Requests;
using OrleansGeo.Rest;
using OrleansGeo.Tables;
using OrleansGeo.Wire;

namespace OrleansGeo.Client;

/// <summary>
/// The store of a cluster, called over HTTP.
/// <para>
/// <b>Failover.</b> If an endpoint does not answer, the request is sent to the next one, unless it may have been executed and would then
/// take effect twice. Such a request ends with an unknown outcome, and the next request uses another endpoint.
/// <see cref="GeoClient"/> repeats it with the same idempotency key.
/// </para>
/// <para><b>Time.</b> Every request ends at its timeout, or half a second later if no node answers.</para>
/// <para><b>Load.</b> Requests above <see cref="HttpGeoStoreOptions.RequestsMax"/> wait until others have ended.</para>
/// </summary>
public sealed class HttpGeoStore : IForwardingStore, IReservingStore, IDisposable
{
    private const string NotSent = "The request was cancelled before it was sent";

    private static readonly TimeSpan s_timeoutMax = TimeSpan.FromSeconds(60);

    // At the deadline, the node itself returns a response, which is more precise. This is the extra time to wait for it.
    private static readonly TimeSpan s_grace = TimeSpan.FromMilliseconds(500);

    // A write that starts just before its timeout would end with an unknown outcome. So it must have this time left, or half its timeout.
    private static readonly TimeSpan s_runningMin = TimeSpan.FromSeconds(1);

    private static readonly GeoError s_overloaded = new(
        GeoErrorKind.Overloaded, "client-overloaded",
        "the request was not sent in time, because earlier ones were still running; send fewer at once, or raise RequestsMax");

    private readonly HttpGeoStoreOptions _options;
    private readonly TimeProvider _time;
    private readonly HttpClient? _own;
    private readonly IReadOnlyList<HttpEndpoint> _endpoints;
    private readonly EndpointSelector _selector;
    private readonly RequestSlots _slots;
    private readonly Lock _lock = new();
    private Task<IReadOnlyList<Uri>>? _ready;

    /// <summary>Creates a store with connections of its own, which <see cref="Dispose"/> closes.</summary>
    /// <exception cref="ArgumentException">The options are invalid.</exception>
    public HttpGeoStore(HttpGeoStoreOptions options)
        : this(options, null, TimeProvider.System)
    {
    }

    internal HttpGeoStore(HttpGeoStoreOptions options, Func<HttpClient>? http, TimeProvider time)
    {
        if (options.Errors().ToList() is { Count: > 0 } errors)
        {
            throw new ArgumentException(string.Join(' ', errors), nameof(options));
        }

        _options = options;
        _time = time;
        _own = http is null ? new(CreateHandler(options)) { Timeout = Timeout.InfiniteTimeSpan } : null;
        _endpoints = [.. options.Endpoints.Select(one => new HttpEndpoint(new(one.Address), options, http ?? (() => _own!), time))];
        _selector = new(_endpoints, options, time);
        _slots = new(options.RequestsMax);
    }

    /// <summary>Closes the connections that the store has opened itself.</summary>
    public void Dispose() => _own?.Dispose();

    /// <inheritdoc />
    Task<GeoResult<T>> IForwardingStore.AskAsync<T>(StoreRequest<T> request, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(request, options, null, cancellation);

    /// <inheritdoc />
    IGeoStore IReservingStore.ReserveFor(UrgentWork work) => new Reserve(this, work);

    /// <summary>Creates the connections of a store.</summary>
    internal static SocketsHttpHandler CreateHandler(HttpGeoStoreOptions options)
    {
        var handler = RestClient.CreateHandler(options.AnswerTimeout);
        handler.MaxConnectionsPerServer = RequestSlots.CountConnections(options);
        return handler;
    }

    /// <summary>Returns the addresses at which a node is ready. Concurrent callers share one check, which takes no slot.</summary>
    internal Task<IReadOnlyList<Uri>> ListReadyAsync(CancellationToken cancellation)
    {
        lock (_lock)
        {
            _ready = _ready is { IsCompleted: false } ? _ready : ProbeAllAsync();
            return _ready.WaitAsync(cancellation);
        }
    }

    private static TimeSpan TimeoutOf(object request, RequestOptions options) => TimeSpan.FromTicks(Math.Clamp(
        options.Timeout.Ticks, 0, request is ExecuteSql ? ExecuteSql.TimeoutMsMax * TimeSpan.TicksPerMillisecond : s_timeoutMax.Ticks));

    private async Task<GeoResult<T>> AskAsync<T>(
        StoreRequest<T> request, RequestOptions options, UrgentWork? work, CancellationToken cancellation)
        where T : class
    {
        var slot = _slots.TryTake(request);
        var hasWaited = slot is null;
        if (hasWaited)
        {
            var (began, timeout) = (_time.GetTimestamp(), TimeoutOf(request, options));
            using var patience = new CancellationTokenSource(timeout - (timeout / 2 < s_runningMin ? timeout / 2 : s_runningMin), _time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, patience.Token);
            slot = await _slots.TakeAsync(request, work, either.Token);
            options = options with { Timeout = timeout - _time.GetElapsedTime(began) };
        }

        try
        {
            if (slot is null || (hasWaited && options.Timeout.TotalMilliseconds < 1))
            {
                return cancellation.IsCancellationRequested ? request.Unanswered(NotSent, isSent: false)
                    : new(null, s_overloaded, ResponseMeta.Local());
            }

            return await SendAsync(request, options, cancellation);
        }
        finally
        {
            slot?.Release();
        }
    }

    private async Task<GeoResult<T>> SendAsync<T>(StoreRequest<T> request, RequestOptions options, CancellationToken cancellation)
        where T : class
    {
        var began = _time.GetTimestamp();
        using var deadline = new CancellationTokenSource(TimeoutOf(request, options) + s_grace, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, deadline.Token);
        var (token, noToken) = await GetTokenAsync(either.Token);
        if (noToken is not null)
        {
            return new(null, noToken, ResponseMeta.Local());
        }

        var tried = new List<HttpEndpoint>();
        var failures = "";
        while (await _selector.NextAsync(tried, either.Token) is { } endpoint)
        {
            // The first node checks the timeout that the caller has given. Another one gets the rest of it.
            var left = tried.Count == 0 ? options.Timeout : options.Timeout - _time.GetElapsedTime(began);
            if (tried.Count > 0 && left <= TimeSpan.Zero)
            {
                break;
            }

            var bytes = StoreWire.EncodeRequest(request, options with { Timeout = left });
            var reply = await endpoint.SendAsync(request.Operation.Area, bytes, token, either.Token);
            if (reply is { Status: 200, MediaType: StoreWire.MediaType })
            {
                return Read(request, endpoint, reply.Content);
            }

            var error = reply.Error ?? RestProblem.ErrorOf(reply.Status, reply.Problem);
            if (reply.Status is > 0 and < 500)
            {
                // Another endpoint would refuse the request too.
                return new(null, error with { Detail = $"{endpoint.Address}: {error.Detail}" }, ResponseMeta.Local());
            }

            tried.Add(endpoint);
            failures += $"{(failures.Length == 0 ? "" : "; ")}{endpoint.Address} {error.Detail}";
            if (!cancellation.IsCancellationRequested || _time.GetElapsedTime(began) >= options.Timeout)
            {
                // If the caller cancels a request before its timeout, the endpoint may be healthy.
                _selector.Leave(endpoint);
            }

            // A node that is still starting, or could not verify the token, has not executed the request.
            if (reply.IsSent && !request.IsRepeatable && error.Code is not ("node-down" or "issuer-unavailable"))
            {
                return request.Unanswered($"No answer from {failures}");
            }
        }

        return request.Unanswered(failures.Length > 0 ? $"No endpoint answered: {failures}" : NotSent, isSent: false);
    }

    private async Task<IReadOnlyList<Uri>> ProbeAllAsync()
    {
        using var timeout = new CancellationTokenSource(_options.AnswerTimeout, _time);
        var answers = await Task.WhenAll(_endpoints.Select(endpoint => endpoint.ProbeAsync(timeout.Token)));
        return [.. _endpoints.Where((_, i) => answers[i] is not null).Select(static endpoint => endpoint.Address)];
    }

    // The identity provider may be down for a moment, so the error is of a kind that callers retry.
    private async ValueTask<(string? Token, GeoError? Error)> GetTokenAsync(CancellationToken cancellation)
    {
        if (_options.TokenProvider is not { } provider)
        {
            return default;
        }

        string reason;
        try
        {
            var token = await provider(cancellation).AsTask().WaitAsync(cancellation);
            if (HttpGeoStoreOptions.IsCredential(token))
            {
                return (token, null);
            }

            reason = "it must return only the token, without spaces";
        }
        catch (Exception failure)
        {
            reason = failure.Message;
        }

        var detail = $"{nameof(HttpGeoStoreOptions.TokenProvider)} gave no token, so the request was not sent: {reason}";
        return (null, new(GeoErrorKind.RegionUnavailable, "token-unavailable", detail));
    }

    private static GeoResult<T> Read<T>(StoreRequest<T> request, HttpEndpoint endpoint, byte[] answer)
        where T : class
    {
        try
        {
            return StoreWire.ReadAnswer(answer, request.Operation.ReadResult);
        }
        catch (CodecException why)
        {
            return request.Unanswered($"The answer from {endpoint.Address} cannot be read: {why.Message}");
        }
    }

    private sealed class Reserve(HttpGeoStore store, UrgentWork work) : IForwardingStore
    {
        public Task<GeoResult<T>> AskAsync<T>(StoreRequest<T> request, RequestOptions options, CancellationToken cancellation)
            where T : class => store.AskAsync(request, options, work, cancellation);
    }
}
