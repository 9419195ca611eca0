using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Http.Features;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Resources;
using Yarp.ReverseProxy.Forwarder;

namespace OrleansGeo.Demo;

/// <summary>
/// One address for all nodes. Forwards each request to the nearest ready node and streams both ways. Tries another node only if the request
/// was certainly not sent, or is idempotent.
/// </summary>
internal sealed class DemoLoadBalancer(BackendHealth health) : IAsyncDisposable
{
    /// <summary>The response header that names the node that handled the request.</summary>
    public const string ForwardedHeader = "Geo-Forwarded-To";

    // An import, an export or a feed may be silent for any time.
    private static readonly ForwarderRequestConfig s_forwarding = new()
    {
        ActivityTimeout = Timeout.InfiniteTimeSpan,
        Version = HttpVersion.Version11,
    };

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
            listener, static services => services.AddRouting().AddHttpForwarder(), app => loadBalancer.Map(app, cluster));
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

        var mayRepeat = await RepeatableRequests.PrepareAsync(http.Request);

        // The nodes share one process, so a busy machine makes all of them miss a health check.
        while (!await TryAllAsync(http, mayRepeat))
        {
            await Task.Delay(BackendHealth.Interval, http.RequestAborted);
        }
    }

    // Returns false, without a response, if the only nodes that are left are silent.
    private async Task<bool> TryAllAsync(HttpContext http, bool mayRepeat)
    {
        var isAnySilent = false;
        foreach (var backend in health.Ranked().ToArray())
        {
            switch (await TryAsync(http, backend, mayRepeat))
            {
                case Attempt.Answered:
                    return true;
                case Attempt.Sent or Attempt.Silent when !mayRepeat:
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

    private async Task<Attempt> TryAsync(HttpContext http, Backend backend, bool mayRepeat)
    {
        if (mayRepeat)
        {
            http.Request.Body.Position = 0;
        }

        using var silence = new CancellationTokenSource();
        await using var watching = (mayRepeat ? backend.Lost : CancellationToken.None).Register(silence.Cancel);
        var error = await http.RequestServices.GetRequiredService<IHttpForwarder>().SendAsync(
            http, backend.Node.Address.GetLeftPart(UriPartial.Authority), _client, s_forwarding,
            new NodeTransformer(backend.Node.Record.Name, watching), silence.Token);
        if (error is ForwarderError.None or ForwarderError.RequestBodyClient
            || http.Response.HasStarted || http.RequestAborted.IsCancellationRequested)
        {
            return Attempt.Answered;
        }

        http.Response.Clear();
        return http.GetForwarderErrorFeature()!.Exception switch
        {
            HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError } => Attempt.NotSent,
            var failure when failure is OperationCanceledException || silence.IsCancellationRequested => Attempt.Silent,
            _ => Attempt.Sent,
        };
    }

    private static GeoProblem Problem(GeoErrorKind kind, string code, string detail) => new(new GeoError(kind, code, detail));

    private enum Attempt
    {
        Answered,
        NotSent,
        Sent,
        Silent,
    }

    // Once a node has begun its answer, no other can replace it. So its health is no longer watched.
    private sealed class NodeTransformer(string node, CancellationTokenRegistration watching) : HttpTransformer
    {
        public override async ValueTask TransformRequestAsync(
            HttpContext httpContext, HttpRequestMessage proxyRequest, string destinationPrefix, CancellationToken cancellationToken)
        {
            await base.TransformRequestAsync(httpContext, proxyRequest, destinationPrefix, cancellationToken);

            // The check of browser origins was done here: browsers know the address of the load balancer, not that of the node.
            proxyRequest.Headers.Host = null;
            foreach (var name in httpContext.Request.Headers.Keys.Where(ForeignPages.IsOfPage))
            {
                proxyRequest.Headers.Remove(name);
            }

            // A row key may contain %2F and dots, so forward the target unchanged.
            if (httpContext.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget is ['/', ..] target)
            {
                proxyRequest.RequestUri =
                    new(destinationPrefix + target, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
            }
        }

        public override ValueTask<bool> TransformResponseAsync(
            HttpContext httpContext, HttpResponseMessage? proxyResponse, CancellationToken cancellationToken)
        {
            watching.Unregister();
            httpContext.Response.Headers[ForwardedHeader] = node;
            return base.TransformResponseAsync(httpContext, proxyResponse, cancellationToken);
        }
    }
}
