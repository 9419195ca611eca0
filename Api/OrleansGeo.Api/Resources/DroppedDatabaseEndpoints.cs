using OrleansGeo.Api.Access;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;

namespace OrleansGeo.Api.Resources;

/// <summary>Endpoints for dropped databases.</summary>
internal static class DroppedDatabaseEndpoints
{
    /// <summary>Maps the endpoints.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/v1").WithTags("Databases");
        group.MapGet("/dropped-databases", List)
            .Describe("listDroppedDatabases", "Lists the dropped databases that can still be brought back", RequestShape.Plain)
            .Needs(EndpointRight.ReadAll).Produces<DroppedDatabasesView>();
        group.MapPost("/databases/{db}/undrop", Undrop)
            .Describe(
                "undropDatabase",
                "Brings a dropped database back with its tables. A name without @ and id means the database that was dropped last under it",
                RequestShape.Write)
            .Needs(EndpointRight.AdminAll).Accepts<UndropBody>(isOptional: true, "application/json").Produces<DatabaseView>();
        group.MapPost("/databases/{db}/purge", Purge)
            .Describe("purgeDatabase", "Removes a dropped database permanently. Its name must have @ and its id", RequestShape.Write)
            .Needs(EndpointRight.AdminAll).Produces(StatusCodes.Status204NoContent);
    }

    private static async Task<IResult> List(HttpContext http, IGeoStore store) =>
        Answer.Of(await store.ListDroppedDatabasesAsync(http.Options(), http.RequestAborted), DroppedDatabasesView.Of);

    private static Task<IResult> Undrop(string db, HttpContext http, IGeoStore store) => JsonBody.ExecuteAsync(
        http, static members => members.Name("name", NameKind.Database),
        async name => Answer.Of(await store.UndropDatabaseAsync(db, name, http.Options(), http.RequestAborted), DatabaseView.Of),
        allowEmpty: true);

    private static async Task<IResult> Purge(string db, HttpContext http, IGeoStore store) =>
        Answer.Done(await store.PurgeDatabaseAsync(db, http.Options(), http.RequestAborted));
}
