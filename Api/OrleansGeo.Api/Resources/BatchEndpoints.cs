using OrleansGeo.Api.Access;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;

namespace OrleansGeo.Api.Resources;

/// <summary>Endpoint for many writes in one request, each with its own outcome.</summary>
internal static class BatchEndpoints
{
    // RFC 7240.
    private const string Minimal = "return=minimal";

    /// <summary>Maps the endpoint.</summary>
    public static void Map(IEndpointRouteBuilder routes) =>
        routes.MapPost("/v1/databases/{db}/tables/{table}/rows:batch", Write).WithTags("Rows")
            .Describe(
                "writeRows", "Executes many independent writes. If the batch is malformed, nothing is written",
                RequestShape.Write)
            .Needs(EndpointRight.Write).Accepts<BatchBody>("application/json").Produces<BatchView>();

    /// <summary>Returns the HTTP status of a successful write.</summary>
    public static int StatusOf(WriteResult result) => result switch
    {
        { Row: null } => StatusCodes.Status204NoContent,
        { Created: true } => StatusCodes.Status201Created,
        _ => StatusCodes.Status200OK,
    };

    private static async Task<IResult> Write(string db, string table, HttpContext http, IGeoStore store)
    {
        var request = GeoRequest.Of(http);
        var found = await store.FindTableAsync(new(db, table), ReadBound.Strong, request.Options, http.RequestAborted);
        if (!found.IsOk)
        {
            return new GeoProblem(found.Error, found.Meta);
        }

        using var body = await JsonBody.ReadAsync(http, JsonBody.RowBytesMax);
        if (!body.IsOk)
        {
            return body.Problem;
        }

        var members = new JsonMembers(body.Root);
        var writes = ReadWrites(members, found.Value);
        if (members.Finish() is { } error)
        {
            return new GeoProblem(error, found.Meta);
        }

        if (http.Request.Headers.GetCommaSeparatedValues("Prefer").Contains(Minimal, StringComparer.OrdinalIgnoreCase))
        {
            http.Response.Headers["Preference-Applied"] = Minimal;
            var imported = await store.ImportRowsAsync(new(db, table), writes, request.Options, http.RequestAborted);
            var cost = MetaHeaders.Then(found.Meta, imported.Meta);
            return imported.IsOk ? ValuesAnswers.MinimalBatch(imported.Value, cost) : new GeoProblem(imported.Error, cost);
        }

        var written = await store.WriteRowsAsync(new(db, table), writes, request.Options, http.RequestAborted);
        var meta = MetaHeaders.Then(found.Meta, written.Meta);
        return written.IsOk ? ValuesAnswers.Batch(written.Value, meta) : new GeoProblem(written.Error, meta);
    }

    /// <summary>Reads the writes of a batch. Errors are recorded on the members.</summary>
    internal static ImmutableArray<RowWrite> ReadWrites(JsonMembers members, TableInfo table)
    {
        var items = members.Items("writes", required: true, GeoLimits.BatchWritesMax, static () =>
            new(GeoErrorKind.TooLarge, "too-many-writes", $"A batch has at most {GeoLimits.BatchWritesMax} writes.", "writes"));
        var writes = members.Objects(items, write => WriteReader.Read(write, table));
        if (writes.IsEmpty)
        {
            members.Refuse("writes", "empty-list", "is empty.");
        }

        return writes;
    }
}
