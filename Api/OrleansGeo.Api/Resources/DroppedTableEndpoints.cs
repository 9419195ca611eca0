using OrleansGeo.Api.Access;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;

namespace OrleansGeo.Api.Resources;

/// <summary>Endpoints for dropped tables. Their rows are read by the endpoints of all tables.</summary>
internal static class DroppedTableEndpoints
{
    /// <summary>Maps the endpoints.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/v1/databases/{db}").WithTags("Tables");
        group.MapGet("/dropped-tables", List)
            .Describe("listDroppedTables", "Lists the dropped tables that can still be read and brought back", RequestShape.Plain)
            .Needs(EndpointRight.Read).Produces<DroppedTablesView>();
        group.MapPost("/tables/{table}/undrop", Undrop)
            .Describe(
                "undropTable", "Brings a dropped table back. A name without @ and id means the table that was dropped last under it",
                RequestShape.Write)
            .Needs(EndpointRight.Admin).Accepts<UndropBody>(isOptional: true, "application/json").Produces<TableView>();
        group.MapPost("/tables/{table}/purge", Purge)
            .Describe("purgeTable", "Removes a table, or a dropped table, permanently. It cannot be brought back", RequestShape.Write)
            .Needs(EndpointRight.Admin).Produces(StatusCodes.Status204NoContent);
    }

    private static async Task<IResult> List(string db, HttpContext http, IGeoStore store)
    {
        var tables = await store.ListDroppedTablesAsync(db, GeoRequest.Of(http).Options, http.RequestAborted);
        return Answer.Of(tables, DroppedTablesView.Of, GeoJsonContext.Default.DroppedTablesView);
    }

    private static async Task<IResult> Undrop(string db, string table, HttpContext http, IGeoStore store)
    {
        using var body = await JsonBody.ReadAsync(http, JsonBody.SpecBytesMax, allowEmpty: true);
        if (!body.IsOk)
        {
            return Answer.Unreadable(body);
        }

        GeoError? error = null;
        var name = body.IsEmpty ? null : AlterationReader.TableName(body.Root, required: false, out error);
        return error is not null ? new GeoProblem(error) : Answer.Of(
            await store.UndropTableAsync(new(db, table), name, GeoRequest.Of(http).Options, http.RequestAborted),
            TableView.Of, GeoJsonContext.Default.TableView);
    }

    private static async Task<IResult> Purge(string db, string table, HttpContext http, IGeoStore store) =>
        Answer.Done(await store.PurgeTableAsync(new(db, table), GeoRequest.Of(http).Options, http.RequestAborted));
}
