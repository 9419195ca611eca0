using OrleansGeo.Requests;
using OrleansGeo.Schema.Cluster;

namespace OrleansGeo.Sql.Sessions;

/// <summary>
/// Cancels and ends the sessions of this node. A cancelled request meets its deadline at once, here and on the nodes that work for it. It
/// still waits for the answers to its calls, so it usually knows that it has written nothing.
/// </summary>
internal sealed class SessionSignals(GatewayServices core, OpenConnections connections)
{
    /// <summary>Test builds only: a cancelled request continues on the nodes to which it was sent.</summary>
    public const string BugCancelsOnlyHere = "sessions.cancels-only-here";

    // One round trip, and the time in which a waiter asks for its lock again.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(2);

    /// <summary>Answers with whether the session exists.</summary>
    public SqlCancelAnswer Signal(SignalSession signal) =>
        new(Stop(signal.Session, signal.Terminates ? SessionErrors.ConnectionTerminated : null));

    /// <summary>Ends a connection as pg_terminate_backend does, but with another error.</summary>
    public void End(SqlSessionLink link, GeoError reason)
    {
        link.End(reason);
        if (connections.Find(link.Pid)?.Link == link)
        {
            Stop(new(link.Pid, HlcTimestamp.Zero), reason);
        }
    }

    public SqlCancelAnswer Cancel(CancelRequests request) => new(!core.Requests.Cancel(request.Origins.Contains).IsEmpty);

    // Without an ending, it only cancels what runs. Returns true if the session exists.
    private bool Stop(WorkOrigin session, GeoError? ending)
    {
        var connection = session.IsConnection ? connections.Find(session.Pid) : null;
        var transactions = core.Transactions.All.Where(one => !session.IsConnection && one.Origin == session).ToList();
        var cancelled = core.Requests.Cancel(origin => origin.Session == session);
        if (!cancelled.IsEmpty && !PlantedBug.Is(BugCancelsOnlyHere))
        {
            _ = new NodePoll(core, core.Host.NewRequest(s_timeout)).AskAllAsync(new CancelRequests(cancelled));
        }

        if (ending is not null)
        {
            connection?.Link.End(ending);
            transactions.ForEach(static one => one.Terminate());
        }

        _ = connection is null ? Task.CompletedTask : InterruptAsync(connection);
        return connection is not null || transactions.Count > 0 || !cancelled.IsEmpty;
    }

    // Only the link ends a transfer, or a wait for a silent node. A batch may also be on its way to this node.
    private async Task InterruptAsync(OpenConnection connection)
    {
        var running = connection.Running is null ? null : connection.State;
        if (running is null)
        {
            connection.Link.Cancel();
        }

        await Task.Delay(s_patience, core.Host.Time);
        if (connection.Link.Ending is not null || (connection.State == running && connection.IsActive))
        {
            connection.Link.Cancel();
        }
    }
}
