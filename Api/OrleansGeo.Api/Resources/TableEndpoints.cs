using OrleansGeo.Api.Access;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.OpenApi;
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

    private static async Task<IResult> List(string db, HttpContext http, IGeoStore store) =>
        Answer.Of(await store.ListTablesAsync(db, http.Options(), http.RequestAborted), TablesView.Of);

    private static Task<IResult> Create(string db, HttpContext http, IGeoStore store) =>
        JsonBody.ExecuteAsync(http, SpecReader.Table, async spec => Answer.Of(
            await store.CreateTableAsync(db, spec, HasParents(spec) ? http.PatientOptions() : http.Options(), http.RequestAborted),
            TableView.Of, StatusCodes.Status201Created,
            $"{http.Request.PathBase}{RowPath.OfTable(db, spec.Name)}"));

    private static async Task<IResult> Get(string db, string table, HttpContext http, IGeoStore store) =>
        Answer.Of(await store.GetTableAsync(new(db, table), GeoRequest.Of(http).Bound, http.Options(), http.RequestAborted), TableView.Of);

    private static Task<IResult> Change(string db, string table, HttpContext http, IGeoStore store) => JsonBody.ExecuteAsync<object>(
        http, static members => PlacementReader.IsOfPlacement(members) ? PlacementReader.Table(members) : SpecReader.Change(members),
        async change =>
        {
            if (change is TableChange columns)
            {
                return Answer.Of(
                    await store.ChangeTableAsync(new(db, table), columns, http.PatientOptions(), http.RequestAborted), TableView.Of);
            }

            return Answer.Accepted(
                http, await store.MoveTableAsync(new(db, table), (TableMove)change, http.Options(), http.RequestAborted));
        },
        allowPatch: true);

    private static async Task<IResult> Drop(string db, string table, HttpContext http, IGeoStore store) =>
        Answer.Done(await store.DropTableAsync(new(db, table), http.Options(), http.RequestAborted));

    private static bool HasParents(TableSpec table) =>
        !table.ForeignKeys.IsEmpty || table.Locality is TableLocality.RegionalByRow { Follows: not null };
}
