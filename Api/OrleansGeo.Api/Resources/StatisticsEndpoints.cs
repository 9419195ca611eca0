using OrleansGeo.Api.Access;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;

namespace OrleansGeo.Api.Resources;

/// <summary>Endpoints for what the statements of a database cost, and for its sizes. They ask all nodes, and need no quorum.</summary>
internal static class StatisticsEndpoints
{
    /// <summary>Maps the endpoints.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var database = routes.MapGroup("/v1/databases/{db}").WithTags("SQL");
        database.MapGet("/statements", ListStatements)
            .Describe("listStatements", "Lists the statements of SQL with their calls, time, rows and round trips", RequestShape.Plain)
            .Needs(EndpointRight.Read).Produces<StatementsView>();
        database.MapDelete("/statements", ResetStatements)
            .Describe("resetStatements", "Discards the figures of statements, and the evidence for advice", RequestShape.Plain)
            .Needs(EndpointRight.Admin).Produces<StatementResetView>();
        database.MapGet("/advice", ListAdvice)
            .Describe("listAdvice", "Lists changes of tables that would have saved round trips or reads", RequestShape.Plain)
            .Needs(EndpointRight.Read).Produces<AdviceView>();
        database.MapGet("/sizes", ListSizes)
            .Describe("listSizes", "Lists the approximate sizes of tables and indexes", RequestShape.Plain)
            .Needs(EndpointRight.Read).Produces<SizesView>();
    }

    private static async Task<IResult> ListStatements(string db, HttpContext http, IGeoStore store) =>
        Answer.Of(await store.ListStatementsAsync(db, http.Options(), http.RequestAborted), StatementsView.Of);

    private static async Task<IResult> ResetStatements(string db, HttpContext http, IGeoStore store) =>
        Answer.Of(await store.ResetStatementsAsync(db, http.Options(), http.RequestAborted), StatementResetView.Of);

    private static async Task<IResult> ListAdvice(string db, HttpContext http, IGeoStore store) =>
        Answer.Of(await store.ListAdviceAsync(db, http.Options(), http.RequestAborted), AdviceView.Of);

    private static async Task<IResult> ListSizes(string db, HttpContext http, IGeoStore store) =>
        Answer.Of(await store.ListSizesAsync(db, http.Options(), http.RequestAborted), SizesView.Of);
}
