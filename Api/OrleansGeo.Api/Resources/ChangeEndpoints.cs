using System.Buffers.Text;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Changes;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Resources;

/// <summary>Endpoints that stream the changes of rows.</summary>
internal static class ChangeEndpoints
{
    private const string LastEventId = "Last-Event-ID";

    private const string Manner = "The response is a stream of server-sent events, or of JSON lines if Accept asks for "
        + "application/x-ndjson. Every committed change arrives, and those of one key in order. Continue on any node with the cursor of "
        + "the last event, as the parameter cursor or the header Last-Event-ID";

    /// <summary>Maps the endpoints.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/v1/databases/{db}").WithTags("Changes");
        Describe(
            group.MapGet("/changes", static (string db, HttpContext http, IGeoStore store) => OpenAsync(db, null, http, store)),
            "streamDatabaseChanges", "Streams the changes of all tables of a database");
        Describe(
            group.MapGet(
                "/tables/{table}/changes", static (string db, string table, HttpContext http, IGeoStore store) =>
                    OpenAsync(db, table, http, store)),
            "streamTableChanges", "Streams the changes of a table");
    }

    /// <summary>Describes the endpoint of a feed, which may have further parameters.</summary>
    public static void Describe(RouteHandlerBuilder endpoint, string name, string title, params string[] parameters) => endpoint
        .Describe(name, $"{title}. {Manner}", RequestShape.Plain.With([.. parameters, "start", "cursor", "before", "until"]) with
        {
            MediaTypes = [ChangeEvents.ServerSentType, ChangeEvents.LinesType],
        })
        .Needs(EndpointRight.Read).Produces<ChangeEventView>(StatusCodes.Status200OK, ChangeEvents.ServerSentType, ChangeEvents.LinesType)
        .ProducesProblem(StatusCodes.Status410Gone);

    /// <summary>Answers with a feed. The first page is read before the response begins, so that its errors have a status.</summary>
    public static async Task<IResult> OpenAsync(HttpContext http, Func<ChangeStart, Task<GeoResult<ChangePage>>> readPage)
    {
        var request = GeoRequest.Of(http);
        if (Read(http, request.Query, out var start, out var until) is { } invalid)
        {
            return new GeoProblem(invalid);
        }

        if (request.Query["until"] == "now")
        {
            var now = await readPage(ChangeStart.Now);

            // A cursor can still read the last changes of a dropped table. Its feed then ends by itself.
            if (!now.IsOk && (start is not ChangeStart.After || now.Error.Kind != GeoErrorKind.NotFound))
            {
                return new GeoProblem(now.Error, now.Meta);
            }

            until = now.Value?.Resolved;
        }

        var first = await readPage(start);
        var held = new HeldPage(http.RequestServices.GetRequiredService<NodeMemory>(), GeoRequest.SourceOf(http).Caller);
        http.Response.RegisterForDispose(held);
        var error = held.Replace(first);
        return error is null || MustReconnect(http, error)
            ? new ChangeStream(readPage, start, held, (first.Meta, error), until)
            : new GeoProblem(error, first.Meta);
    }

    private static Task<IResult> OpenAsync(string database, string? table, HttpContext http, IGeoStore store) => OpenAsync(
        http, start => store.ReadChangesAsync(
            new(database, table, start, GeoRequest.Of(http).Query.IsTrue("before")) { WithDrops = table is null }, http.Options(),
            http.RequestAborted));

    // A browser gives up after any status but 200, and connects again after a stream has ended.
    private static bool MustReconnect(HttpContext http, GeoError error) =>
        ProblemKinds.Of(error.Kind).Status is 429 or >= 500 && AcceptHeader.Names(http.Request.Headers.Accept, ChangeEvents.ServerSentType)
        && http.Request.Headers[LastEventId].ToString() is { Length: > 0 } cursor && Base64Url.IsValid(cursor);

    private static GeoError? Read(HttpContext http, QueryParameters query, out ChangeStart start, out HlcTimestamp? until)
    {
        (start, until) = (ChangeStart.Now, null);
        if (query["until"] is { } end and not "now")
        {
            if (!ConsistencyHeader.TryTimestamp(end, out var last))
            {
                return Refusal.Malformed(
                    "until", "bad-parameter", $"'until' must be now, a version or an RFC 3339 time, not {DatumText.Quote(end)}.");
            }

            until = last;
        }

        switch (query["start"] ?? "now")
        {
            case "now":
                break;
            case "rows":
                start = ChangeStart.Rows;
                break;
            case var text when ConsistencyHeader.TryTimestamp(text, out var since):
                start = new ChangeStart.Since(since);
                break;
            case var text:
                return Refusal.Malformed(
                    "start", "bad-parameter", $"'start' must be now, rows, a version or an RFC 3339 time, not {DatumText.Quote(text)}.");
        }

        // A browser reconnects with the same address and adds the header.
        var cursor = http.Request.Headers[LastEventId].ToString() is { Length: > 0 } id ? id : query["cursor"];
        start = cursor is null ? start : new ChangeStart.After(cursor);
        return null;
    }
}
