using System.Globalization;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Resources;

/// <summary>Endpoints that list and end the sessions of the cluster, or of one database. They need no quorum, and name no rows.</summary>
internal static class SessionEndpoints
{
    private const string Cancels = "Cancels the running statement or request of a session";
    private const string Terminates = "Ends a session, which rolls its transaction back and releases its locks";

    /// <summary>Maps the endpoints.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var all = routes.MapGroup("/v1/sessions").WithTags("Sessions");
        all.MapGet("", static (HttpContext http, IGeoStore store) => List(null, http, store))
            .Describe("listSessions", "Lists the sessions and locks of all databases, with who waits for whom", RequestShape.Plain)
            .Needs(EndpointRight.ReadAll).Produces<SessionsView>();
        all.MapPost("/{pid}/cancel", static (string pid, HttpContext http, IGeoStore store) => End(null, pid, false, http, store))
            .Describe("cancelSession", Cancels, RequestShape.Write).Needs(EndpointRight.AdminAll).Produces<SignalledSessionView>();
        all.MapPost("/{pid}/terminate", static (string pid, HttpContext http, IGeoStore store) => End(null, pid, true, http, store))
            .Describe("terminateSession", Terminates, RequestShape.Write).Needs(EndpointRight.AdminAll).Produces<SignalledSessionView>();

        var one = routes.MapGroup("/v1/databases/{db}/sessions").WithTags("Sessions");
        one.MapGet("", static (string db, HttpContext http, IGeoStore store) => List(db, http, store))
            .Describe("listDatabaseSessions", "Lists the sessions and locks of a database, with who waits for whom", RequestShape.Plain)
            .Needs(EndpointRight.Read).Produces<SessionsView>();
        one.MapPost("/{pid}/cancel", static (string db, string pid, HttpContext http, IGeoStore store) => End(db, pid, false, http, store))
            .Describe("cancelDatabaseSession", $"{Cancels} of a database", RequestShape.Write)
            .Needs(EndpointRight.Admin).Produces<SignalledSessionView>();
        one.MapPost(
                "/{pid}/terminate", static (string db, string pid, HttpContext http, IGeoStore store) => End(db, pid, true, http, store))
            .Describe("terminateDatabaseSession", "Ends a session of a database, which rolls its transaction back", RequestShape.Write)
            .Needs(EndpointRight.Admin).Produces<SignalledSessionView>();
    }

    private static async Task<IResult> List(string? database, HttpContext http, IGeoStore store) =>
        Answer.Of(await store.ListSessionsAsync(database, http.Options(), http.RequestAborted), SessionsView.Of);

    private static async Task<IResult> End(string? database, string text, bool terminates, HttpContext http, IGeoStore store)
    {
        if (!int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var pid))
        {
            return new GeoProblem(
                Refusal.Malformed("pid", "bad-id", $"The id of a session must be a number, not {DatumText.Quote(text)}."));
        }

        return Answer.Of(
            await store.EndSessionAsync(database, pid, terminates, http.Options(), http.RequestAborted),
            static session => new SignalledSessionView(session.Pid, session.Database, session.StatusText));
    }
}
