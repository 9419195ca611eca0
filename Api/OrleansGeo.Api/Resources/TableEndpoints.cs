using OrleansGeo.Api.Access;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;

namespace OrleansGeo.Api.Resources;

/// <summary>Endpoints for tables: their columns, keys and placement.</summary>
internal static class TableEndpoints
{
    /// <summary>Maps the endpoints.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/v1/databases/{db}/tables").WithTags("Tables");
        group.MapGet("", List).Describe("listTables", "Lists all tables of a database, by name", RequestShape.Plain)
            .Needs(EndpointRight.Read).Produces<TablesView>();
        group.MapPost("", Create)
            .Describe("createTable", "Creates a table. The response is sent when every live node can use it", RequestShape.Write)
            .Needs(EndpointRight.Admin).Accepts<TableBody>("application/json").Produces<TableView>(StatusCodes.Status201Created);
        group.MapGet("/{table}", Get).Describe("getTable", "Returns a table", RequestShape.Read)
            .Needs(EndpointRight.Read).Produces<TableView>();
        group.MapPatch("/{table}", Change)
            .Describe("changeTable", "Adds columns, or changes the locality and survival goal of a table", RequestShape.Write)
            .Needs(EndpointRight.Admin).Accepts<TableChangeBody>("application/json").Produces<TableView>()
            .Produces<OperationView>(StatusCodes.Status202Accepted);
        group.MapDelete("/{table}", Drop)
            .Describe("dropTable", "Drops a table. It can be brought back for as long as old versions are kept", RequestShape.Write)
            .Needs(EndpointRight.Admin).Produces(StatusCodes.Status204NoContent);
    }

    private static async Task<IResult> List(string db, HttpContext http, IGeoStore store)
    {
        var request = GeoRequest.Of(http);
        var tables = await store.ListTablesAsync(db, request.Options, http.RequestAborted);
        return Answer.Of(tables, TablesView.Of, GeoJsonContext.Default.TablesView);
    }

    private static async Task<IResult> Create(string db, HttpContext http, IGeoStore store)
    {
        var request = GeoRequest.Of(http);
        using var body = await JsonBody.ReadAsync(http, JsonBody.SpecBytesMax);
        if (!body.IsOk)
        {
            return Answer.Unreadable(body);
        }

        if (SpecReader.Table(body.Root, out var error) is not { } spec)
        {
            return new GeoProblem(error!);
        }

        var created = await store.CreateTableAsync(db, spec, request.Options, http.RequestAborted);
        return Answer.Of(
            created, TableView.Of, GeoJsonContext.Default.TableView, StatusCodes.Status201Created,
            $"{http.Request.PathBase}/v1/databases/{Uri.EscapeDataString(db)}/tables/{spec.Name}");
    }

    private static async Task<IResult> Get(string db, string table, HttpContext http, IGeoStore store)
    {
        var request = GeoRequest.Of(http);
        var found = await store.GetTableAsync(new(db, table), request.Bound, request.Options, http.RequestAborted);
        return Answer.Of(found, TableView.Of, GeoJsonContext.Default.TableView);
    }

    private static async Task<IResult> Change(string db, string table, HttpContext http, IGeoStore store)
    {
        var request = GeoRequest.Of(http);
        using var body = await JsonBody.ReadAsync(http, JsonBody.SpecBytesMax, allowPatch: true);
        if (!body.IsOk)
        {
            return Answer.Unreadable(body);
        }

        if (PlacementReader.IsOfPlacement(body.Root))
        {
            return PlacementReader.Table(body.Root, out var wrong) is not { } move
                ? new GeoProblem(wrong!)
                : PlacementEndpoints.Accepted(http, await store.MoveTableAsync(new(db, table), move, request.Options, http.RequestAborted));
        }

        if (SpecReader.Change(body.Root, out var error) is not { } change)
        {
            return new GeoProblem(error!);
        }

        var changed = await store.ChangeTableAsync(new(db, table), change, request.Options, http.RequestAborted);
        return Answer.Of(changed, TableView.Of, GeoJsonContext.Default.TableView);
    }

    private static async Task<IResult> Drop(string db, string table, HttpContext http, IGeoStore store)
    {
        var request = GeoRequest.Of(http);
        return Answer.Done(await store.DropTableAsync(new(db, table), request.Options, http.RequestAborted));
    }
}
