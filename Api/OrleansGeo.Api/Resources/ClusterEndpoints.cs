using OrleansGeo.Api.Access;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.Observability;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;

namespace OrleansGeo.Api.Resources;

/// <summary>Endpoints for the cluster, its nodes and their state.</summary>
internal static class ClusterEndpoints
{
    /// <summary>Maps the endpoints.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/v1").WithTags("Cluster");
        group.MapGet("/cluster", GetCluster).Describe("getCluster", "Returns the cluster as the called node sees it", RequestShape.Plain)
            .Needs(EndpointRight.Observe).Produces<ClusterView>();
        group.MapGet("/cluster/health", GetHealth)
            .Describe(
                "getClusterHealth",
                "Returns 200 if the called node reaches a leaseholder of every range and no replica is missing, so that one more node may "
                + "stop. Otherwise returns 503 with the affected ranges. During an upgrade, wait for 200 before each restart",
                RequestShape.Plain)
            .Needs(EndpointRight.Observe).Produces<ReadinessView>().Produces<ReadinessView>(StatusCodes.Status503ServiceUnavailable);
        group.MapGet("/nodes", ListNodes)
            .Describe("listNodes", "Lists all nodes, with their liveness and measured round-trip times", RequestShape.Plain)
            .Needs(EndpointRight.Observe).Produces<NodesView>();
        group.MapPost("/nodes/{node}/drain", Change(NodeLifecycleAction.Drain, isWanted: true))
            .Describe("drainNode", "Moves the leadership of all ranges away from a node, so that it can stop", RequestShape.Write)
            .Needs(EndpointRight.AdminAll).Produces<NodeInfo>();
        group.MapDelete("/nodes/{node}/drain", Change(NodeLifecycleAction.Drain, isWanted: false))
            .Describe("undrainNode", "Lets a node lead ranges again; a restart of the node does the same", RequestShape.Write)
            .Needs(EndpointRight.AdminAll).Produces<NodeInfo>();
        group.MapPost("/nodes/{node}/decommission", Change(NodeLifecycleAction.Leave, isWanted: true))
            .Describe(
                "decommissionNode", "Moves all replicas of a node to other nodes, so that it can be stopped permanently",
                RequestShape.Write)
            .Needs(EndpointRight.AdminAll).Produces<NodeInfo>();
        group.MapDelete("/nodes/{node}/decommission", Change(NodeLifecycleAction.Leave, isWanted: false))
            .Describe("recommissionNode", "Cancels the decommissioning of a node", RequestShape.Write)
            .Needs(EndpointRight.AdminAll).Produces<NodeInfo>();
        group.MapPost("/nodes/{node}/restart-permit", ChangeRestartPermit(isWanted: true))
            .Describe(
                "takeRestartPermit",
                "Lets one node stop. Returns 409 while another node has the permit, or another voter of its ranges is missing. The permit "
                + "ends when the node has restarted, or after ten minutes",
                RequestShape.Write)
            .Needs(EndpointRight.AdminAll).Produces<NodeInfo>();
        group.MapDelete("/nodes/{node}/restart-permit", ChangeRestartPermit(isWanted: false))
            .Describe("returnRestartPermit", "Ends the restart permit of a node, so that another node can get it", RequestShape.Write)
            .Needs(EndpointRight.AdminAll).Produces<NodeInfo>();
        group.MapGet("/latencies", ListLatencies)
            .Describe("listLatencies", "Lists the measured round-trip times from the called node", RequestShape.Plain)
            .Needs(EndpointRight.Observe).Produces<LatenciesView>();
    }

    private static async Task<IResult> GetCluster(HttpContext http, IGeoStore store) =>
        Answer.Of(await store.GetClusterAsync(http.Options(), http.RequestAborted), ClusterView.Of);

    private static async Task<IResult> GetHealth(HttpContext http, IGeoStore store) =>
        HealthEndpoints.Answer(http, await HealthChecks.CheckClusterAsync(store, http.Options(), http.RequestAborted));

    private static async Task<IResult> ListNodes(HttpContext http, IGeoStore store)
    {
        var cluster = await store.GetClusterAsync(http.Options(), http.RequestAborted);
        if (!cluster.IsOk)
        {
            return new GeoProblem(cluster.Error, cluster.Meta);
        }

        return Answer.Of(await store.ListNodesAsync(http.Options(), http.RequestAborted), nodes => NodesView.Of(nodes, cluster.Value));
    }

    private static Delegate Change(NodeLifecycleAction action, bool isWanted) => async (string node, HttpContext http, IGeoStore store) =>
        Answer.Of(await store.ChangeNodeAsync(node, action, isWanted, http.Options(), http.RequestAborted), static info => info);

    private static Delegate ChangeRestartPermit(bool isWanted) => async (string node, HttpContext http, IGeoStore store) =>
        Answer.Of(await store.ChangeRestartPermitAsync(node, isWanted, http.Options(), http.RequestAborted), static info => info);

    private static async Task<IResult> ListLatencies(HttpContext http, IGeoStore store) =>
        Answer.Of(await store.ListLatenciesAsync(http.Options(), http.RequestAborted), LatenciesView.Of);
}
