using OrleansGeo.Api.Access;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;

namespace OrleansGeo.Api.Resources;

/// <summary>Endpoints that count rows, or estimate their number.</summary>
internal static class CountEndpoints
{
    private static readonly RequestShape s_count = RequestShape.Read.With("prefix", "from", "to", "index", "where", "page", "region");
    private static readonly RequestShape s_estimate = RequestShape.Plain.With("prefix", "from", "to", "index", "region");

    /// <summary>Maps the endpoints.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var table = routes.MapGroup("/v1/databases/{db}/tables/{table}").WithTags("Rows");
        table.MapGet("/rows:count", Count)
            .Describe("countRows", "Counts the rows that a scan would return, at one timestamp. A long count continues with next", s_count)
            .Needs(EndpointRight.Read).Produces<CountView>();
        table.MapGet("/rows:estimate", Estimate)
            .Describe("estimateRows", "Estimates the number of rows from the size of the stored data", s_estimate)
            .Needs(EndpointRight.Read).Produces<EstimateView>();
    }

    private static Task<IResult> Count(string db, string table, HttpContext http, IGeoStore store) =>
        WithScanAsync(new(db, table), http, store, async (request, scan, lookup) =>
        {
            var count = await store.CountRowsAsync(
                new(db, table), scan with { Limit = GeoLimits.PageRowsMax }, request.Bound, request.Options, http.RequestAborted);
            return Answer.Of(count with { Meta = MetaHeaders.Then(lookup, count.Meta) }, CountView.Of, GeoJsonContext.Default.CountView);
        });

    private static Task<IResult> Estimate(string db, string table, HttpContext http, IGeoStore store) =>
        WithScanAsync(new(db, table), http, store, async (request, scan, lookup) =>
        {
            var estimate = await store.EstimateRowsAsync(new(db, table), scan, request.Options, http.RequestAborted);
            return Answer.Of(
                estimate with { Meta = MetaHeaders.Then(lookup, estimate.Meta) }, static value => new EstimateView(value.Rows),
                GeoJsonContext.Default.EstimateView);
        });

    private static async Task<IResult> WithScanAsync(
        TableRef table, HttpContext http, IGeoStore store, Func<GeoRequest, ScanRequest, ResponseMeta, Task<IResult>> answer)
    {
        var request = GeoRequest.Of(http);
        var found = await store.FindTableAsync(table, request.Bound, request.Options, http.RequestAborted);
        if (!found.IsOk)
        {
            return new GeoProblem(found.Error, found.Meta);
        }

        var scan = ScanEndpoints.Read(request.Query, found.Value, out var error);
        return (error ?? ConditionParser.CheckAmbiguity(request.Query["where"], found.Value, "where")) is { } invalid
            ? new GeoProblem(invalid, found.Meta)
            : await answer(request, scan!, found.Meta);
    }
}
