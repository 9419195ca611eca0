using OrleansGeo.Api.Access;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;

namespace OrleansGeo.Api.Resources;

/// <summary>Endpoints for databases, which set the regions and survival goals of their tables.</summary>
internal static class DatabaseEndpoints
{
    /// <summary>Maps the endpoints.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/v1/databases").WithTags("Databases");
        group.MapGet("", List).Describe("listDatabases", "Lists all databases, by name", RequestShape.Plain)
            .Needs(EndpointRight.ReadAll).Produces<DatabasesView>();
        group.MapPost("", Create)
            .Describe("createDatabase", "Creates a database. The response is sent when every live node can use it", RequestShape.Write)
            .Needs(EndpointRight.AdminAll).Accepts<DatabaseBody>("application/json").Produces<DatabaseView>(StatusCodes.Status201Created);
        group.MapGet("/{db}", Get).Describe("getDatabase", "Returns a database", RequestShape.Plain)
            .Needs(EndpointRight.Read).Produces<DatabaseView>();
        group.MapDelete("/{db}", Drop)
            .Describe(
                "dropDatabase", "Drops a database. Without cascade it must have no tables. It can be brought back for a time",
                RequestShape.Write.With("cascade", "force"))
            .Needs(EndpointRight.AdminAll).Produces(StatusCodes.Status204NoContent);
    }

    private static async Task<IResult> List(HttpContext http, IGeoStore store) =>
        Answer.Of(await store.ListDatabasesAsync(http.Options(), http.RequestAborted), DatabasesView.Of);

    private static Task<IResult> Create(HttpContext http, IGeoStore store) =>
        JsonBody.ExecuteAsync(http, SpecReader.Database, async spec => Answer.Of(
            await store.CreateDatabaseAsync(spec, http.Options(), http.RequestAborted), DatabaseView.Of, StatusCodes.Status201Created,
            $"{http.Request.PathBase}{RowPath.OfDatabase(spec.Name)}"));

    private static async Task<IResult> Get(string db, HttpContext http, IGeoStore store) =>
        Answer.Of(await store.GetDatabaseAsync(db, http.Options(), http.RequestAborted), DatabaseView.Of);

    private static async Task<IResult> Drop(string db, HttpContext http, IGeoStore store)
    {
        var query = GeoRequest.Of(http).Query;
        if (query.IsTrue("cascade"))
        {
            return Answer.Done(await store.DropDatabaseWithTablesAsync(db, query.IsTrue("force"), http.Options(), http.RequestAborted));
        }

        return Answer.Done(await store.DropDatabaseAsync(db, http.Options(), http.RequestAborted));
    }
}
