using OrleansGeo.Api.Access;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Problems;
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

    private static async Task<IResult> Get(string db, string table, HttpContext http, IGeoStore store) => Answer.Of(
        await store.GetExpiryAsync(new(db, table), GeoRequest.Of(http).Options, http.RequestAborted), ExpiryView.Of,
        GeoJsonContext.Default.ExpiryView);

    private static async Task<IResult> Set(string db, string table, HttpContext http, IGeoStore store)
    {
        using var body = await JsonBody.ReadAsync(http, JsonBody.SpecBytesMax);
        if (!body.IsOk)
        {
            return Answer.Unreadable(body);
        }

        return ExpiryReader.Read(body.Root, "", out var error) is not { } expiry
            ? new GeoProblem(error!)
            : Answer.Of(
                await store.SetExpiryAsync(new(db, table), expiry, GeoRequest.Of(http).Options, http.RequestAborted), ExpiryView.Of,
                GeoJsonContext.Default.ExpiryView);
    }

    private static async Task<IResult> Remove(string db, string table, HttpContext http, IGeoStore store) =>
        Answer.Done(await store.SetExpiryAsync(new(db, table), null, GeoRequest.Of(http).Options, http.RequestAborted));

    private static async Task<IResult> DeleteRows(string db, string table, HttpContext http, IGeoStore store)
    {
        var request = GeoRequest.Of(http);
        if (request.Query["all"] is not (null or "true" or "false"))
        {
            return new GeoProblem(Refusal.Malformed("all", "bad-parameter", "'all' must be true or false."));
        }

        var found = await store.FindTableAsync(new(db, table), ReadBound.Strong, request.Options, http.RequestAborted);
        if (!found.IsOk)
        {
            return new GeoProblem(found.Error, found.Meta);
        }

        if (ScanEndpoints.Read(request.Query, found.Value, out var error) is not { } scan)
        {
            return new GeoProblem(error!, found.Meta);
        }

        if (ConditionParser.CheckAmbiguity(request.Query["where"], found.Value, "where") is { } ambiguous)
        {
            return new GeoProblem(ambiguous, found.Meta);
        }

        var rows = new RowSelection(scan.Prefix, scan.Where) { AllRows = request.Query["all"] == "true" };
        return PlacementEndpoints.Accepted(http, await store.DeleteRowsAsync(new(db, table), rows, request.Options, http.RequestAborted));
    }
}
