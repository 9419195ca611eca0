using System.Diagnostics.Metrics;
using System.Security.Cryptography;
using OrleansGeo.Api.Postgres.Messages;

namespace OrleansGeo.Api.Postgres;

/// <summary>
/// The sessions of a host, by their cancel keys. A load balancer may send a cancel request to any node, so the high half of the process id
/// is the id of the node.
/// </summary>
internal sealed class OpenSessions
{
    private const int NodeShift = 16;

    // A cancel request needs no password. So only a few at a time may cause work in the cluster.
    private const int ForwardedMax = 16;

    private readonly Lock _lock = new();
    private readonly Dictionary<StartupPacket.CancelRequest, StoreSession> _sessions = [];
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
    public StartupPacket.CancelRequest Add(StoreSession session, int node)
    {
        var secret = RandomNumberGenerator.GetInt32(int.MinValue, int.MaxValue);
        lock (_lock)
        {
            if (_sessions.Count >= _limits.ConnectionsMax)
            {
                throw new ConnectionEndedException(
                    PostgresError.TooManyConnections, $"this node has {_limits.ConnectionsMax} connections of SQL, which is its limit");
            }

            var key = new StartupPacket.CancelRequest((node << NodeShift) | ++_lastNumber, secret);
            _sessions.Add(key, session);
            session.UseCancelKey(NumberOf(key));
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
            if (_sessions.TryGetValue(key, out var session))
            {
                session.Cancel();
                return;
            }
        }

        try
        {
            if (Interlocked.Increment(ref _forwarded) <= ForwardedMax)
            {
                await _store.CancelSqlAsync(key.ProcessId >>> NodeShift, NumberOf(key), RequestOptions.Default, CancellationToken.None);
            }
        }
        finally
        {
            Interlocked.Decrement(ref _forwarded);
        }
    }

    private static long NumberOf(StartupPacket.CancelRequest key) => ((long)key.ProcessId << 32) | (uint)key.Secret;
}
