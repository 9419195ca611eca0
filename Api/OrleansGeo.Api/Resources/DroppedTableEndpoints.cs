using OrleansGeo.Api.Access;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.OpenApi;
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

    private static async Task<IResult> List(string db, HttpContext http, IGeoStore store) =>
        Answer.Of(await store.ListDroppedTablesAsync(db, http.Options(), http.RequestAborted), DroppedTablesView.Of);

    private static Task<IResult> Undrop(string db, string table, HttpContext http, IGeoStore store) => JsonBody.ExecuteAsync(
        http, static members => members.Name("name", NameKind.Table),
        async name => Answer.Of(
            await store.UndropTableWithReportAsync(new(db, table), name, http.Options(), http.RequestAborted), UndroppedKeyView.TableOf),
        allowEmpty: true);

    private static async Task<IResult> Purge(string db, string table, HttpContext http, IGeoStore store) =>
        Answer.Done(await store.PurgeTableAsync(new(db, table), http.Options(), http.RequestAborted));
}
