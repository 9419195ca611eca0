using OrleansGeo.Api.Access;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;
using OrleansGeo.Rights;

namespace OrleansGeo.Api.Resources;

/// <summary>Endpoints for long-running operations, and for the failures that the cluster can survive now.</summary>
internal static class OperationEndpoints
{
    /// <summary>Maps the endpoints.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/v1/operations").WithTags("Operations");
        group.MapGet("", List)
            .Describe("listOperations", "Lists operations that are running or ended within a day, newest first", RequestShape.Plain)
            .Needs(EndpointRight.Observe).Produces<OperationsView>();
        group.MapGet("/{operation}", Get).Describe("getOperation", "Returns an operation and its progress", RequestShape.Plain)
            .Needs(EndpointRight.Observe).Produces<OperationView>();
        group.MapPost("/{operation}/pause", Steer(OperationCommand.Pause))
            .Describe(
                "pauseOperation", "Pauses an operation. Data is then moved only where its survival goal requires it",
                RequestShape.Write)
            .Needs(EndpointRight.AdminAll).Produces<OperationView>();
        group.MapPost("/{operation}/resume", Steer(OperationCommand.Resume))
            .Describe("resumeOperation", "Resumes a paused operation", RequestShape.Write)
            .Needs(EndpointRight.AdminAll).Produces<OperationView>();
        group.MapPost("/{operation}/cancel", Steer(OperationCommand.Cancel))
            .Describe("cancelOperation", "Reverts the change of an operation. The data is moved back in the background", RequestShape.Write)
            .Needs(EndpointRight.AdminAll).Produces<OperationView>(StatusCodes.Status202Accepted);
        group.MapGet("/{operation}/left-behind", ListLeftBehind)
            .Describe(
                "listLeftBehind",
                "Lists writes that only a returned node has, because its ranges were replaced after they had lost their quorum",
                RequestShape.Plain.With("limit", "page"))
            .Needs(EndpointRight.ReadAll).Produces<LeftBehindPageView>();
        routes.MapGet("/v1/survival", GetSurvival).WithTags("Cluster")
            .Describe(
                "getSurvival", "Returns which failures the cluster can survive now without an outage or data loss, and why not more",
                RequestShape.Plain)
            .Needs(EndpointRight.Observe).Produces<SurvivalInfo>();
    }

    private static async Task<IResult> List(HttpContext http, IGeoStore store) => Answer.Of(
        await store.ListOperationsAsync(http.Options(), http.RequestAborted),
        listing => new OperationsView([.. listing.Items.Select(info => Show(http, info))]));

    private static async Task<IResult> Get(string operation, HttpContext http, IGeoStore store) =>
        Answer.Of(await store.GetOperationAsync(operation, http.Options(), http.RequestAborted), info => Show(http, info));

    /// <summary>
    /// Returns an operation as the caller may see it. Findings and failures contain keys of rows, so only callers that may read all rows
    /// get them.
    /// </summary>
    internal static OperationInfo Visible(HttpContext http, OperationInfo info) =>
        ApiKeyAuthentication.Refusal(http, EndpointRight.ReadAll, null) is null ? info : GuardedStore.WithoutRows(info);

    private static OperationView Show(HttpContext http, OperationInfo info) => OperationView.Of(Visible(http, info));

    private static async Task<IResult> ListLeftBehind(string operation, HttpContext http, IGeoStore store)
    {
        var request = GeoRequest.Of(http);
        if (ScanEndpoints.LimitOf(request.Query, out var error) is not { } limit)
        {
            return new GeoProblem(error!);
        }

        var page = await store.ListLeftBehindAsync(operation, request.Query["page"], limit, request.Options, http.RequestAborted);
        return page.IsOk ? ValuesAnswers.LeftBehind(page.Value, page.Meta) : new GeoProblem(page.Error, page.Meta);
    }

    private static Delegate Steer(OperationCommand command) => async (string operation, HttpContext http, IGeoStore store) =>
    {
        var steered = await store.SteerOperationAsync(operation, command, http.Options(), http.RequestAborted);
        return command == OperationCommand.Cancel ? Answer.Accepted(http, steered) : Answer.Of(steered, OperationView.Of);
    };

    private static async Task<IResult> GetSurvival(HttpContext http, IGeoStore store) =>
        Answer.Of(await store.GetSurvivalAsync(http.Options(), http.RequestAborted), static info => info);
}
