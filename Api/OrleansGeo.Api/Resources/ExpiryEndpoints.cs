using OrleansGeo.Api.Access;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;

namespace OrleansGeo.Api.Resources;

/// <summary>Endpoints for the expiry of rows, and for deleting many rows.</summary>
internal static class ExpiryEndpoints
{
    /// <summary>Maps the endpoints.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/v1/databases/{db}/tables/{table}/expiry").WithTags("Tables");
        group.MapGet("", Get).Describe("getExpiry", "Returns when the rows of a table expire", RequestShape.Plain)
            .Needs(EndpointRight.Read).Produces<ExpiryView>();
        group.MapPut("", Set)
            .Describe("setExpiry", "Sets when the rows of a table expire. The rule applies to existing rows too", RequestShape.Write)
            .Needs(EndpointRight.Admin).Accepts<ExpiryBody>("application/json").Produces<ExpiryView>();
        group.MapDelete("", Remove)
            .Describe(
                "removeExpiry", "Lets the rows of a table never expire. Expired rows that are not removed yet are visible again",
                RequestShape.Write)
            .Needs(EndpointRight.Admin).Produces(StatusCodes.Status204NoContent);
        routes.MapPost("/v1/databases/{db}/tables/{table}/rows:delete", DeleteRows).WithTags("Rows")
            .Describe(
                "deleteRows", "Begins an operation that deletes rows by prefix or conditions. Each row is tested when it is deleted",
                RequestShape.Write.With("prefix", "where", "all"))
            .Needs(EndpointRight.Admin).Produces<OperationView>(StatusCodes.Status202Accepted);
    }

    private static async Task<IResult> Get(string db, string table, HttpContext http, IGeoStore store) =>
        Answer.Of(await store.GetExpiryAsync(new(db, table), http.Options(), http.RequestAborted), ExpiryView.Of);

    private static Task<IResult> Set(string db, string table, HttpContext http, IGeoStore store) =>
        JsonBody.ExecuteAsync(http, SpecReader.Expiry, async expiry =>
            Answer.Of(await store.SetExpiryAsync(new(db, table), expiry, http.Options(), http.RequestAborted), ExpiryView.Of));

    private static async Task<IResult> Remove(string db, string table, HttpContext http, IGeoStore store) =>
        Answer.Done(await store.SetExpiryAsync(new(db, table), null, http.Options(), http.RequestAborted));

    private static Task<IResult> DeleteRows(string db, string table, HttpContext http, IGeoStore store) =>
        ScanEndpoints.WithScanAsync(new(db, table), http, store, async (_, scan) =>
        {
            var rows = new RowSelection(scan.Prefix, scan.Where) { AllRows = GeoRequest.Of(http).Query.IsTrue("all") };
            return Answer.Accepted(http, await store.DeleteRowsAsync(new(db, table), rows, http.Options(), http.RequestAborted));
        });
}
