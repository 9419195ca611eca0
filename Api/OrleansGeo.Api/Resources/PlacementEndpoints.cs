using OrleansGeo.Api.Access;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;

namespace OrleansGeo.Api.Resources;

/// <summary>
/// Endpoints that change the placement and survival goals of a database. Each response contains an operation that reports how the data is
/// moved.
/// </summary>
internal static class PlacementEndpoints
{
    private const string Online = ". The database stays in use, and data is moved in the background";

    /// <summary>Maps the endpoints.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/v1/databases/{db}").WithTags("Databases");
        group.MapPatch("", Change)
            .Describe(
                "changeDatabase", "Changes the roles of regions, the survival goal or the placement policy" + Online,
                RequestShape.Write)
            .Needs(EndpointRight.Admin).Accepts<DatabaseChangeBody>("application/json")
            .Produces<OperationView>(StatusCodes.Status202Accepted);
        group.MapPut("/regions/{region}", AddRegion).Describe("addRegion", "Adds a region" + Online, RequestShape.Write)
            .Needs(EndpointRight.Admin).Produces<OperationView>(StatusCodes.Status202Accepted);
        group.MapDelete("/regions/{region}", DropRegion)
            .Describe(
                "dropRegion", "Drops a region that is not the home of any data, or by force one that failed permanently",
                RequestShape.Write.With("force"))
            .Needs(EndpointRight.Admin).Produces<OperationView>(StatusCodes.Status202Accepted);
        group.MapPost("/recover", Recover)
            .Describe(
                "recoverRanges",
                "Replaces ranges that lost their quorum permanently by new ones, built from surviving replicas. The operation reports "
                + "which writes may be missing",
                RequestShape.Write.With("empty"))
            .Needs(EndpointRight.Admin).Produces<OperationView>(StatusCodes.Status202Accepted);
        group.MapPut("/superRegions/{superRegion}", SetSuperRegion)
            .Describe(
                "setSuperRegion", "Creates or changes a super region. Data whose home is in a super region does not leave it",
                RequestShape.Write)
            .Needs(EndpointRight.Admin).Accepts<SuperRegionBody>("application/json")
            .Produces<OperationView>(StatusCodes.Status202Accepted);
        group.MapDelete("/superRegions/{superRegion}", DropSuperRegion)
            .Describe("dropSuperRegion", "Drops a super region, but not its regions", RequestShape.Write)
            .Needs(EndpointRight.Admin).Produces<OperationView>(StatusCodes.Status202Accepted);
    }

    private static Task<IResult> Change(string db, HttpContext http, IGeoStore store) =>
        JsonBody.ExecuteAsync(http, PlacementReader.Database, change => ChangeAsync(db, change, http, store), allowPatch: true);

    private static Task<IResult> AddRegion(string db, string region, HttpContext http, IGeoStore store) =>
        ChangeAsync(db, new DatabaseChange.AddRegion(region), http, store);

    private static Task<IResult> DropSuperRegion(string db, string superRegion, HttpContext http, IGeoStore store) =>
        ChangeAsync(db, new DatabaseChange.DropSuperRegion(superRegion), http, store);

    private static async Task<IResult> ChangeAsync(string db, DatabaseChange change, HttpContext http, IGeoStore store) =>
        Answer.Accepted(http, await store.ChangeDatabaseAsync(db, change, http.Options(), http.RequestAborted));

    private static Task<IResult> DropRegion(string db, string region, HttpContext http, IGeoStore store) =>
        ChangeAsync(db, new DatabaseChange.DropRegion(region, GeoRequest.Of(http).Query.IsTrue("force")), http, store);

    private static Task<IResult> Recover(string db, HttpContext http, IGeoStore store) =>
        ChangeAsync(db, new DatabaseChange.StartAnew(GeoRequest.Of(http).Query.IsTrue("empty")), http, store);

    private static Task<IResult> SetSuperRegion(string db, string superRegion, HttpContext http, IGeoStore store) =>
        JsonBody.ExecuteAsync(
            http, members => PlacementReader.SuperRegion(superRegion, members), change => ChangeAsync(db, change, http, store));
}
