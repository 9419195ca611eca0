using System.Net.Sockets;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Net.Http.Headers;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Resources;

namespace OrleansGeo.Demo;

/// <summary>
/// One address for all nodes. Forwards each request to the nearest ready node and streams both ways. Tries another node only if the request
/// was certainly not sent, or is idempotent.
/// </summary>
internal sealed class DemoLoadBalancer(BackendHealth health) : IAsyncDisposable
{
    /// <summary>The response header that names the node that handled the request.</summary>
    public const string ForwardedHeader = "Geo-Forwarded-To";

    private readonly HttpMessageInvoker _client = new(new SocketsHttpHandler
    {
        UseProxy = false,
        UseCookies = false,
        AllowAutoRedirect = false,
        ActivityHeadersPropagator = null,
        ConnectTimeout = TimeSpan.FromSeconds(1),
        PooledConnectionIdleTimeout = TimeSpan.FromSeconds(30),
    });

    private HttpPort? _port;
    private SqlLoadBalancer? _sql;

    /// <summary>The nodes, nearest first.</summary>
    public ImmutableArray<Backend> Backends => health.Backends;

    /// <summary>Starts the load balancer on ports that are already bound.</summary>
    public static async Task<DemoLoadBalancer> StartAsync(DemoCluster cluster, DemoOptions options, Socket listener, Socket sqlListener)
    {
        var health = new BackendHealth(cluster, options.FrontRegion);
        var loadBalancer = new DemoLoadBalancer(health);
        loadBalancer._port = await HttpPort.StartAsync(
            listener, static services => services.AddRouting(), app => loadBalancer.Map(app, cluster));
        loadBalancer._sql = new(sqlListener, health);
        return loadBalancer;
    }

    public async ValueTask DisposeAsync()
    {
        if (_port is not null)
        {
            _port.Die();
            await _port.DisposeAsync();
        }

        await (_sql?.DisposeAsync() ?? default);
        await health.DisposeAsync();
        _client.Dispose();
    }

    private void Map(WebApplication app, DemoCluster cluster)
    {
        var names = new HostNames();
        app.Use((http, next) => ForeignPages.Refusal(http, names) is { } refusal ? refusal.ExecuteAsync(http) : next(http));
        app.MapGet("/livez", static () => Results.Text("ok"));
        app.MapGet("/readyz", async http => await HealthEndpoints.Answer(http, await health.CheckAnyNodeAsync()).ExecuteAsync(http));
        app.MapGet("/v1/cluster/health", async http =>
            await HealthEndpoints.Answer(http, await health.CheckClusterAsync()).ExecuteAsync(http));
        cluster.Faults.Map(app);
        app.MapFallback("{**path}", ForwardAsync);
    }

    private async Task ForwardAsync(HttpContext http)
    {
        if (http.Request.Path.Value?.EndsWith("/rows:import", StringComparison.Ordinal) == true)
        {
            // A file can have any length.
            http.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = null;
        }
        else if (http.Request.ContentLength > JsonBody.RowBytesMax)
        {
            await new GeoProblem(Refusal.BodyTooLarge(JsonBody.RowBytesMax)).ExecuteAsync(http);
            return;
        }

        var body = await ForwardedBody.ReadAsync(http.Request);

        // The nodes share one process, so a busy machine makes all of them miss a health check.
        while (!await TryAllAsync(http, body))
        {
            await Task.Delay(BackendHealth.Interval, http.RequestAborted);
        }
    }

    // Returns false, without a response, if the only nodes that are left are silent.
    private async Task<bool> TryAllAsync(HttpContext http, ForwardedBody body)
    {
        var isAnySilent = false;
        foreach (var backend in health.Ranked().ToArray())
        {
            switch (await TryAsync(http, backend, body))
            {
                case Attempt.Answered:
                    return true;
                case Attempt.Sent or Attempt.Silent when !body.MayRepeat:
                    await Problem(GeoErrorKind.OutcomeUnknown, "node-lost", $"{backend.Node.Record.Name} failed before it answered.")
                        .ExecuteAsync(http);
                    return true;
                case Attempt.Silent:
                    isAnySilent = true;
                    break;
            }
        }

        if (!isAnySilent)
        {
            await Problem(GeoErrorKind.RegionUnavailable, "no-node", "No node accepts requests now.").ExecuteAsync(http);
        }

        return !isAnySilent;
    }

    private async Task<Attempt> TryAsync(HttpContext http, Backend backend, ForwardedBody body)
    {
        using var cancel = CancellationTokenSource.CreateLinkedTokenSource(
            http.RequestAborted, body.MayRepeat ? backend.Lost : CancellationToken.None);
        using var request = Copy(http, backend, body);
        HttpResponseMessage response;
        try
        {
            response = await _client.SendAsync(request, cancel.Token);
        }
        catch (HttpRequestException failed) when (failed.HttpRequestError == HttpRequestError.ConnectionError && !body.IsStarted)
        {
            return Attempt.NotSent;
        }
        catch (Exception failed) when (failed is HttpRequestException or OperationCanceledException
            && !http.RequestAborted.IsCancellationRequested)
        {
            return failed is OperationCanceledException ? Attempt.Silent : Attempt.Sent;
        }

        using (response)
        {
            http.Response.StatusCode = (int)response.StatusCode;
            Copy(response.Headers, http.Response.Headers);
            Copy(response.Content.Headers, http.Response.Headers);
            http.Response.Headers[ForwardedHeader] = backend.Node.Record.Name;
            await response.Content.CopyToAsync(http.Response.Body, http.RequestAborted);
        }

        return Attempt.Answered;
    }

    private static HttpRequestMessage Copy(HttpContext http, Backend backend, ForwardedBody body)
    {
        // A row key may contain %2F and dots, so forward the target unchanged.
        var raw = http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        var target = raw.StartsWith('/') ? raw : http.Request.Path + http.Request.QueryString.ToString();
        var options = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        var address = new Uri(backend.Node.Address.GetLeftPart(UriPartial.Authority) + target, options);
        var request = new HttpRequestMessage(new(http.Request.Method), address)
        {
            Content = body.ToContent(),
        };
        foreach (var (name, values) in http.Request.Headers)
        {
            // The check of browser origins was done here: browsers know the address of the load balancer, not that of the node.
            if (!IsHopByHop(name) && name != HeaderNames.Host && !ForeignPages.IsOfPage(name)
                && !request.Headers.TryAddWithoutValidation(name, (IEnumerable<string?>)values))
            {
                request.Content?.Headers.TryAddWithoutValidation(name, (IEnumerable<string?>)values);
            }
        }

        return request;
    }

    private static void Copy(System.Net.Http.Headers.HttpHeaders from, IHeaderDictionary to)
    {
        foreach (var (name, values) in from.NonValidated)
        {
            if (!IsHopByHop(name))
            {
                to[name] = values.ToArray();
            }
        }
    }

    // RFC 9110 §7.6.1.
    private static bool IsHopByHop(string name) => name.ToUpperInvariant() is
        "CONNECTION" or "KEEP-ALIVE" or "PROXY-CONNECTION" or "TE" or "TRAILER" or "TRANSFER-ENCODING" or "UPGRADE";

    private static GeoProblem Problem(GeoErrorKind kind, string code, string detail) => new(new GeoError(kind, code, detail));

    private enum Attempt
    {
        Answered,
        NotSent,
        Sent,
        Silent,
    }
}
