using OrleansGeo.Reports;
using OrleansGeo.Requests;
using OrleansGeo.Sql;

namespace OrleansGeo;

// Operators get the first two through REST. None of them needs a quorum. See docs/adr/0060.
public partial interface IGeoStore
{
    /// <summary>Asks all nodes for the sessions and locks of a database, or of all for null.</summary>
    internal sealed Task<GeoResult<ClusterSessions>> ListSessionsAsync(
        string? database, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ListSessions(database), options, cancellation);

    /// <summary>Cancels the running request of a session, or ends the session. Returns it as it was, and does not wait.</summary>
    internal sealed Task<GeoResult<SessionReport>> EndSessionAsync(
        string? database, int pid, bool terminates, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new EndSession(database, pid, terminates), options, cancellation);

    /// <summary>Returns the sessions and locks of the called node, or only the session with an origin or a process id.</summary>
    internal sealed Task<GeoResult<NodeSessions>> GetNodeSessionsAsync(
        WorkOrigin? only, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new GetNodeSessions(only), options, cancellation);

    /// <summary>Cancels the running request of a session of the called node, or ends the session.</summary>
    internal sealed Task<GeoResult<SqlCancelAnswer>> SignalSessionAsync(
        WorkOrigin session, bool terminates, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new SignalSession(session, terminates), options, cancellation);

    /// <summary>Cancels the work that the called node does for some requests.</summary>
    internal sealed Task<GeoResult<SqlCancelAnswer>> CancelRequestsAsync(
        ImmutableArray<WorkOrigin> origins, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new CancelRequests(origins), options, cancellation);
}
