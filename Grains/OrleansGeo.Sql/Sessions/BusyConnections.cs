using OrleansGeo.Requests;

namespace OrleansGeo.Sql;

/// <summary>
/// The connections of this node that execute a batch or are in a block, by their cancel keys. Only here is a block known that has not used
/// a table yet. A connection that is idle for longer than any transaction may be does not count.
/// </summary>
internal sealed class BusyConnections(GatewayServices core)
{
    // The time is null while a batch runs.
    private readonly Dictionary<long, (long? Database, long? IdleSince)> _byKey = [];
    private long _sweptAt = core.Host.Time.GetTimestamp();

    /// <summary>True if another connection than the sender of a request is busy in the database with an id.</summary>
    public bool AreAnyIn(RequestState scope, long database) =>
        _byKey.Any(one => one.Value.Database == database && one.Key != scope.Options.CancelTarget?.Key && !IsExpired(one.Value.IdleSince));

    /// <summary>Records that a connection begins a batch.</summary>
    public void Begin(RequestState scope, ExecuteSqlBatch request)
    {
        if (scope.Options.CancelTarget is { } connection)
        {
            _byKey[connection.Key] = (core.DatabaseUse.IdOf(request.Database), null);
        }
    }

    /// <summary>Records that its batch has ended.</summary>
    public void End(RequestState scope, SqlSession session)
    {
        if (scope.Options.CancelTarget is not { } connection || !_byKey.Remove(connection.Key, out var entry) || session.Block is null)
        {
            return;
        }

        _byKey[connection.Key] = (entry.Database, core.Host.Time.GetTimestamp());
        if (IsExpired(_sweptAt))
        {
            // The rollback of a closed connection may have been refused by a busy node.
            _sweptAt = core.Host.Time.GetTimestamp();
            Array.ForEach([.. _byKey.Where(one => IsExpired(one.Value.IdleSince))], one => _byKey.Remove(one.Key));
        }
    }

    private bool IsExpired(long? since) => since is { } time && core.Host.Time.GetElapsedTime(time) > GeoLimits.IdleTimeoutMax;
}
