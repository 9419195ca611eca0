using System.Text.Json.Nodes;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Resources;

/// <summary>Endpoints for single rows.</summary>
internal static class RowEndpoints
{
    /// <summary>The end of the path of a row.</summary>
    internal const string KeyPattern = "/{**key}";

    /// <summary>Maps the endpoints.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/v1/databases/{db}/tables/{table}/rows").WithTags("Rows").WithMetadata(new ReturnsVersion());
        group.MapGet(KeyPattern, Get).Describe("getRow", "Returns a row", RequestShape.RowRead)
            .Needs(EndpointRight.Read).Produces<JsonObject>().Produces(StatusCodes.Status304NotModified);
        group.MapPut(KeyPattern, Write(WriteKind.Put))
            .Describe("putRow", "Creates a row, or replaces all its columns", RequestShape.RowWrite).Needs(EndpointRight.Write)
            .Accepts<JsonObject>("application/json").Produces<JsonObject>().Produces<JsonObject>(StatusCodes.Status201Created);
        group.MapPatch(KeyPattern, Write(WriteKind.Merge))
            .Describe(
                "patchRow",
                "Changes the given columns (JSON merge patch). A null clears a column, and an object is merged into a json column",
                RequestShape.RowWrite)
            .Needs(EndpointRight.Write).Accepts<JsonObject>("application/merge-patch+json", "application/json").Produces<JsonObject>();
        group.MapDelete(KeyPattern, Write(WriteKind.Delete)).Describe("deleteRow", "Deletes a row", RequestShape.RowWrite)
            .Needs(EndpointRight.Write).Produces(StatusCodes.Status204NoContent);
        group.MapPost("", Write(WriteKind.Insert))
            .Describe("insertRow", "Creates a row. The status is 409 if its key exists", RequestShape.Write)
            .Needs(EndpointRight.Write).Accepts<JsonObject>("application/json").Produces<JsonObject>(StatusCodes.Status201Created);
    }

    /// <summary>Refuses a write of one row whose path has no key. Returns null for all other requests.</summary>
    internal static GeoProblem? RefuseWithoutKey(HttpContext http)
    {
        if (!ReferenceEquals(http.GetEndpoint()?.Metadata.GetMetadata<RequestShape>(), RequestShape.RowWrite) || RowPath.HasKey(http))
        {
            return null;
        }

        http.Response.Headers.Allow = "GET, POST";
        return GeoProblem.OfStatus(
            StatusCodes.Status405MethodNotAllowed,
            $"{http.Request.Method} needs a key after /rows/. POST …/rows:delete deletes rows by a condition, and POST …/rows:batch writes "
            + "many rows.", "key");
    }

    // Also called for the row whose key is the empty string.
    internal static async Task<IResult> Get(string db, string table, HttpContext http, IGeoStore store)
    {
        var request = GeoRequest.Of(http);
        var found = await store.FindTableAsync(new(db, table), request.Bound, request.Options, http.RequestAborted);
        if (!found.IsOk)
        {
            return new GeoProblem(found.Error, found.Meta);
        }

        if (RowPath.ReadKey(http, found.Value, out var key) is { } error)
        {
            return new GeoProblem(error, found.Meta);
        }

        var read = await store.ReadRowAsync(new(db, table), key, request.Bound, request.Options, http.RequestAborted);
        var meta = MetaHeaders.Then(found.Meta, read.Meta);
        return read.IsOk
            ? Conditional(found.Value, read.Value, request.Precondition, meta)
            : new GeoProblem(IfMissing(read.Error, request.Precondition), meta);
    }

    private static IResult Conditional(TableInfo table, VersionedRow row, Precondition precondition, ResponseMeta meta)
    {
        if (!precondition.IfMatch.IsEmpty && !precondition.IfMatch.Contains(row.Version))
        {
            return new GeoProblem(NoMatch($"The row's version is {row.Version}."), meta);
        }

        var unchanged = precondition.IfAbsent || precondition.IfNoneMatch.Contains(row.Version);
        return unchanged
            ? new RowAnswer(StatusCodes.Status304NotModified, table, row.Version, null, meta)
            : new RowAnswer(StatusCodes.Status200OK, table, row.Version, row.Row, meta);
    }

    // RFC 9110 §13.1.1: If-Match is false if the row does not exist.
    private static GeoError IfMissing(GeoError error, Precondition precondition) =>
        error.Kind == GeoErrorKind.NotFound && (precondition.IfExists || !precondition.IfMatch.IsEmpty)
            ? NoMatch("The row does not exist.")
            : error;

    private static GeoError NoMatch(string detail) => new(GeoErrorKind.PreconditionFailed, "precondition-failed", detail, "If-Match");

    private static Delegate Write(WriteKind kind) => (string db, string table, HttpContext http, IGeoStore store) =>
        WriteAsync(db, table, kind, http, store);

    private static async Task<IResult> WriteAsync(string db, string table, WriteKind kind, HttpContext http, IGeoStore store)
    {
        var request = GeoRequest.Of(http);
        var found = await store.FindTableAsync(new(db, table), ReadBound.Strong, request.Options, http.RequestAborted);
        if (!found.IsOk)
        {
            return new GeoProblem(found.Error, found.Meta);
        }

        ImmutableArray<Datum> key = default;
        if (kind != WriteKind.Insert && RowPath.ReadKey(http, found.Value, out key) is { } wrongKey)
        {
            return new GeoProblem(wrongKey, found.Meta);
        }

        ImmutableArray<KeyValuePair<string, Datum>> values = [];
        if (kind != WriteKind.Delete)
        {
            using var body = await JsonBody.ReadAsync(http, JsonBody.RowBytesMax, allowPatch: kind == WriteKind.Merge);
            if (!body.IsOk)
            {
                return body.Problem;
            }

            if (RowJson.Read(body.Root, found.Value, "", ref key, out values) is { } error)
            {
                return new GeoProblem(error, found.Meta);
            }
        }

        var write = new RowWrite(kind, key, values, request.Precondition);
        var written = await store.WriteRowAsync(new(db, table), write, request.Options, http.RequestAborted);
        return ToAnswer(http, found.Value, written, MetaHeaders.Then(found.Meta, written.Meta));
    }

    private static IResult ToAnswer(HttpContext http, TableInfo table, GeoResult<WriteResult> written, ResponseMeta meta)
    {
        if (!written.IsOk)
        {
            return new GeoProblem(written.Error, meta);
        }

        var result = written.Value;
        var status = BatchEndpoints.StatusOf(result);
        var location = result.Created ? RowPath.Of(http, table.Database, table.Spec.Name, result.Key) : null;
        return new RowAnswer(status, table, result.Version, result.Row, meta, location);
    }
}
