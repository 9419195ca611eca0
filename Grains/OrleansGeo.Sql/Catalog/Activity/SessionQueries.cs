using OrleansGeo.Reports;
using OrleansGeo.Requests;
using OrleansGeo.Schema.Cluster;

namespace OrleansGeo.Sql.Catalog;

/// <summary>Finds and ends the sessions of all nodes, for one request. Its callers check the rights.</summary>
internal sealed class SessionQueries(GatewayServices core, NodePoll nodes)
{
    /// <summary>Adds the handlers of the requests of clients about sessions.</summary>
    public static void AddTo(RequestHandlers handlers, GatewayServices core)
    {
        handlers.Add("sessions", async (RequestState scope, ListSessions request) =>
            scope.Ok(await new SessionQueries(core, new(core, scope)).ListAsync(database => (request.Database ?? database) == database)));
        handlers.Add("end-session", (RequestState scope, EndSession request) =>
            new SessionQueries(core, new(core, scope)).EndAsync(scope, request));
    }

    /// <summary>Returns the sessions and locks of some databases.</summary>
    public async Task<ClusterSessions> ListAsync(Func<string, bool> showsDatabase)
    {
        var (answers, missing) = (await nodes.AskAllAsync(new GetNodeSessions(null)), nodes.Missing);
        return await core.Host.RunBesideAsync(() => new SessionGraph(answers, showsDatabase).ToSessions(missing));
    }

    /// <summary>Returns the session with a process id; null if there is none, or if its node is missing.</summary>
    public Task<SessionReport?> FindAsync(int pid) => FindAsync(new WorkOrigin(pid, HlcTimestamp.Zero));

    /// <summary>Does the same for the session of a request.</summary>
    public async Task<SessionReport?> FindAsync(WorkOrigin origin) =>
        (await AskAsync(origin.Pid, new GetNodeSessions(origin.Session)))?.Sessions.FirstOrDefault();

    /// <summary>Returns false if the session has ended before, and null if its node has not answered.</summary>
    public async Task<bool?> SignalAsync(SessionReport session, bool terminates) =>
        (await AskAsync(session.Pid, new SignalSession(session.Origin, terminates)))?.WasRunning;

    /// <summary>Returns the reason why the node of a process id has not answered; null if it has.</summary>
    public MissingNode? MissingNodeOf(int pid) => nodes.Missing.FirstOrDefault(one => one.Node == NodeOf(pid)?.Name);

    private async Task<GeoResult<SessionReport>> EndAsync(RequestState scope, EndSession request)
    {
        var (pid, session) = (request.Pid, await FindAsync(request.Pid));
        if (MissingNodeOf(pid) is { } missing)
        {
            return scope.Fail<SessionReport>(missing.Gap switch
            {
                ReportGap.NoAnswer when scope.IsOver => GatewayServices.Deadline($"the deadline passed before {missing.Node} answered"),
                _ => new(GeoErrorKind.RegionUnavailable, "region-unavailable", $"{missing.Node} has session {pid}, and does not answer"),
            });
        }

        bool? isFound = false;
        if (session is not null && (request.Database ?? session.Database) == session.Database)
        {
            isFound = await SignalAsync(session, request.Terminates);
        }

        return isFound switch
        {
            true => scope.Ok(session!),
            false => scope.Fail<SessionReport>(new(GeoErrorKind.NotFound, "session-not-found", $"there is no session {pid}", "pid")),
            null => request.Unanswered($"The node of session {pid} did not answer"),
        };
    }

    private NodeRecord? NodeOf(int pid) => core.View.Nodes.Values.FirstOrDefault(node => node.Id.Value == WorkOrigin.NodeOf(pid));

    private async Task<T?> AskAsync<T>(int pid, StoreRequest<T> question)
        where T : class
    {
        if (NodeOf(pid) is not { } node)
        {
            return null;
        }

        return (await nodes.AskAsync(node, question)).Value;
    }
}
