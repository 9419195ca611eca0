using OrleansGeo.Api.Access;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;

namespace OrleansGeo.Api.Resources;

/// <summary>Endpoints for secondary indexes of existing tables. Each response contains an operation that reports the progress.</summary>
internal static class IndexEndpoints
{
    /// <summary>Maps the endpoints.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/v1/databases/{db}/tables/{table}/indexes").WithTags("Tables");
        group.MapPost("", Add)
            .Describe("addIndex", "Adds an index while the table is in use. Reads can use it when it is complete", RequestShape.Write)
            .Needs(EndpointRight.Admin).Accepts<IndexBody>("application/json").Produces<OperationView>(StatusCodes.Status202Accepted);
        group.MapDelete("/{index}", Drop).Describe("dropIndex", "Drops an index, even while it is being built", RequestShape.Write)
            .Needs(EndpointRight.Admin).Produces<OperationView>(StatusCodes.Status202Accepted);
        group.MapPost("/{index}/verify", Verify)
            .Describe("verifyIndex", "Compares all entries of an index with all rows at one timestamp", RequestShape.Write)
            .Needs(EndpointRight.Admin).Produces<OperationView>(StatusCodes.Status202Accepted);
    }

    private static Task<IResult> Add(string db, string table, HttpContext http, IGeoStore store) =>
        JsonBody.ExecuteAsync(http, SpecReader.Index, index => WorkAsync(new(db, table), new IndexWork.Add(index), http, store));

    private static Task<IResult> Drop(string db, string table, string index, HttpContext http, IGeoStore store) =>
        WorkAsync(new(db, table), new IndexWork.Drop(index), http, store);

    private static Task<IResult> Verify(string db, string table, string index, HttpContext http, IGeoStore store) =>
        WorkAsync(new(db, table), new IndexWork.Verify(index), http, store);

    private static async Task<IResult> WorkAsync(TableRef table, IndexWork work, HttpContext http, IGeoStore store) =>
        Answer.Accepted(http, await store.WorkOnIndexAsync(table, work, http.Options(), http.RequestAborted));
}
