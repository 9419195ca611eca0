using OrleansGeo.Api.Access;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Status;
using OrleansGeo.Api.Views;

namespace OrleansGeo.Api.Resources;

/// <summary>Endpoints for finding out what is wrong. They ask other nodes, need no quorum, and name no rows.</summary>
internal static class StatusEndpoints
{
    /// <summary>Maps the endpoints.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/v1").WithTags("Cluster");
        group.MapGet("/status", GetStatus)
            .Describe(
                "getStatus", "Returns the problems of the cluster, worst first, with its nodes, survival, operations and backups",
                RequestShape.Plain)
            .Needs(EndpointRight.Observe).Produces<StatusView>();
        group.MapGet("/usage", GetUsage)
            .Describe("getUsage", "Returns the disk, memory and processor use of each node, and the busiest ranges", RequestShape.Plain)
            .Needs(EndpointRight.Observe).Produces<UsageView>();
        group.MapGet("/slow-requests", ListSlowRequests)
            .Describe("listSlowRequests", "Lists the latest slow requests of all nodes, newest first", RequestShape.Plain)
            .Needs(EndpointRight.Observe).Produces<SlowRequestsView>();
        group.MapGet("/nodes/{node}/diagnostics", GetDiagnostics)
            .Describe(
                "getNodeDiagnostics", "Returns the settings, latest warnings, replicas and metrics of a node, without secrets and rows",
                RequestShape.Plain)
            .Needs(EndpointRight.ReadAll).Produces<NodeDiagnosticsView>();
    }

    private static async Task<IResult> GetStatus(HttpContext http, IGeoStore store) =>
        Answer.Of(await StatusFacts.ReadAsync(store, http.Options(), http.RequestAborted), static facts => facts.ToView());

    private static async Task<IResult> GetUsage(HttpContext http, IGeoStore store) =>
        Answer.Of(await store.ListNodeReportsAsync(false, http.Options(), http.RequestAborted), UsageView.Of);

    private static async Task<IResult> ListSlowRequests(HttpContext http, IGeoStore store) =>
        Answer.Of(
            await store.ListNodeReportsAsync(true, http.Options(), http.RequestAborted),
            nodes => SlowRequestsView.Of(nodes, database => ApiKeyAuthentication.Refusal(http, EndpointRight.Read, database) is null));

    private static async Task<IResult> GetDiagnostics(string node, HttpContext http, IGeoStore store) =>
        Answer.Of(await store.GetNodeDiagnosticsAsync(node, http.Options(), http.RequestAborted), NodeDiagnosticsView.Of);
}
