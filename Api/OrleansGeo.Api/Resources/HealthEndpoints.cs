using OrleansGeo.Api.Access;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.Observability;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;

namespace OrleansGeo.Api.Resources;

/// <summary>Endpoints for health probes and metrics.</summary>
internal static class HealthEndpoints
{
    // Probes need a fast response. A node that needs longer than this to respond from its own memory cannot serve.
    private static readonly RequestOptions s_probe = new(TimeSpan.FromSeconds(1));

    /// <summary>Maps the endpoints.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("").WithTags("Health");
        group.MapGet("/livez", static () => Results.Text("ok")).Describe("livez", "Returns 200 while the process runs", RequestShape.Plain)
            .Needs(EndpointRight.Open).Produces<string>(StatusCodes.Status200OK, "text/plain");
        group.MapGet("/readyz", Ready)
            .Describe(
                "readyz",
                "Returns 200 while this node can handle requests: it runs, is connected and is not draining. Ranges without a quorum and "
                + "other nodes do not affect this; see /v1/cluster/health for them",
                RequestShape.Plain)
            .Needs(EndpointRight.Open).Produces<ReadinessView>().Produces<ReadinessView>(StatusCodes.Status503ServiceUnavailable);
        group.MapGet("/metrics", Metrics).Describe("metrics", "Returns the metrics of the node as Prometheus text", RequestShape.Plain)
            .Needs(EndpointRight.Observe).Produces<string>(StatusCodes.Status200OK, "text/plain");
    }

    private static async Task<IResult> Ready(HttpContext http, IGeoStore store)
    {
        try
        {
            return Answer(http, await HealthChecks.CheckNodeAsync(store, s_probe, http.RequestAborted)
                .WaitAsync(s_probe.Timeout, http.RequestAborted));
        }
        catch (TimeoutException)
        {
            return Answer(http, new(false, [$"this node did not answer within {s_probe.Timeout.TotalSeconds} s"]));
        }
    }

    /// <summary>Returns 200, or 503 with the reasons.</summary>
    public static IResult Answer(HttpContext http, Readiness readiness)
    {
        http.Response.Headers.CacheControl = "no-store";
        return new JsonAnswer<ReadinessView>(
            readiness.Ready ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable, new(readiness.Ready, readiness.Reasons),
            ResponseMeta.Local());
    }

    private static Task Metrics(HttpContext http, PrometheusEndpoint endpoint) => endpoint.WriteAsync(http);
}
