using OrleansGeo.Api.Access;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.OpenApi;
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
        ScanEndpoints.WithScanAsync(new(db, table), http, store, async (found, scan) =>
        {
            var page = scan with { Limit = GeoLimits.PageRowsMax };
            var count = await store.CountRowsAsync(new(db, table), page, GeoRequest.Of(http).Bound, http.Options(), http.RequestAborted);
            return Answer.Of(count with { Meta = MetaHeaders.Then(found.Meta, count.Meta) }, CountView.Of);
        });

    private static Task<IResult> Estimate(string db, string table, HttpContext http, IGeoStore store) =>
        ScanEndpoints.WithScanAsync(new(db, table), http, store, async (found, scan) =>
        {
            var estimate = await store.EstimateRowsAsync(new(db, table), scan, http.Options(), http.RequestAborted);
            return Answer.Of(
                estimate with { Meta = MetaHeaders.Then(found.Meta, estimate.Meta) }, static value => new EstimateView(value.Rows));
        });
}
