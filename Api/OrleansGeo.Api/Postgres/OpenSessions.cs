using System.Diagnostics.Metrics;
using OrleansGeo.Api.Postgres.Messages;
using OrleansGeo.Requests;
using OrleansGeo.Sql;

namespace OrleansGeo.Api.Postgres;

/// <summary>
/// The sessions of a host, by their cancel keys. A load balancer may send a cancel request to any node, so the high half of the process id
/// is the id of the node.
/// </summary>
internal sealed class OpenSessions
{
    // A cancel request needs no password. So only a few at a time may cause work in the cluster.
    private const int ForwardedMax = 16;

    private readonly Lock _lock = new();
    private readonly Dictionary<StartupPacket.CancelRequest, SqlSessionLink> _sessions = [];
    private readonly IGeoStore _store;
    private readonly PostgresLimits _limits;
    private ushort _lastNumber;
    private int _forwarded;

    public OpenSessions(IGeoStore store, PostgresLimits limits, Meter meter)
    {
        (_store, _limits) = (store, limits);
        meter.CreateObservableGauge("orleansgeo.sql.connections", () => _sessions.Count, "{connection}", "Sessions on the SQL port.");
    }

    /// <summary>Adds a session of a node, and returns its cancel key.</summary>
    /// <exception cref="ConnectionEndedException">There are too many.</exception>
    public StartupPacket.CancelRequest Add(SqlSessionLink link, int node)
    {
        lock (_lock)
        {
            if (_sessions.Count >= _limits.ConnectionsMax)
            {
                throw new ConnectionEndedException(
                    PostgresError.TooManyConnections, $"this node has {_limits.ConnectionsMax} connections of SQL, which is its limit");
            }

            // A node in another process does not know the connection, and gives it no id.
            var pid = link.Pid != 0 ? link.Pid : WorkOrigin.PidOf(node, ++_lastNumber);
            var key = new StartupPacket.CancelRequest(pid, link.Secret);
            _sessions.Add(key, link);
            return key;
        }
    }

    public void Remove(StartupPacket.CancelRequest key)
    {
        lock (_lock)
        {
            _sessions.Remove(key);
        }
    }

    /// <summary>Cancels the running statement of the session with this key, on any node. The protocol has no answer.</summary>
    public async Task CancelAsync(StartupPacket.CancelRequest key)
    {
        lock (_lock)
        {
            if (_sessions.TryGetValue(key, out var link))
            {
                link.Cancel();
                return;
            }
        }

        try
        {
            if (Interlocked.Increment(ref _forwarded) <= ForwardedMax)
            {
                var (node, number) = (WorkOrigin.NodeOf(key.ProcessId), SqlSessionLink.KeyOf(key.ProcessId, key.Secret));
                await _store.CancelSqlAsync(node, number, RequestOptions.Default, CancellationToken.None);
            }
        }
        finally
        {
            Interlocked.Decrement(ref _forwarded);
        }
    }
}
