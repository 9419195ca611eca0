using OrleansGeo.Requests;

namespace OrleansGeo.Sql;

/// <summary>The connections of the SQL port of this node, by their process ids. Used on the node's thread.</summary>
internal sealed class OpenConnections(GatewayServices core, ProcessIds pids)
{
    private const int SweptMin = 16;

    private readonly Dictionary<int, OpenConnection> _byPid = [];
    private int _sweepAt = SweptMin;

    /// <summary>Returns those that are not closed.</summary>
    public IEnumerable<OpenConnection> List()
    {
        RemoveClosed();
        return _byPid.Values;
    }

    public OpenConnection? Find(int pid) => _byPid.GetValueOrDefault(pid) is { Port.IsClosed: false } found ? found : null;

    /// <summary>
    /// True if another connection than the sender of a request executes a batch or is in a block, in the database with an id. Only here is
    /// a block known that has not used a table yet. One that is idle for longer than any transaction may be does not count.
    /// </summary>
    public bool AreAnyIn(RequestState scope, long database) => List().Any(one =>
        one.DatabaseId == database && one.Port != scope.Options.CancelTarget
        && (one.Running is not null
            || (one.State.Session.Block is not null && core.Host.Time.GetElapsedTime(one.IdleSince) <= GeoLimits.IdleTimeoutMax)));

    /// <summary>Records that a batch begins. Returns null if its connection is in another process.</summary>
    public OpenConnection? Begin(RequestState scope, ExecuteSqlBatch request, SessionState state, long nowUnixMs)
    {
        if (scope.Options.CancelTarget is not { } port)
        {
            return null;
        }

        var connection = _byPid.TryGetValue(port.Pid, out var known) && known.Port == port ? known
            : Add(scope, new(port, request.Database, scope.Options.Source, nowUnixMs));
        connection?.DatabaseId = core.DatabaseUse.IdOf(request.Database);
        connection?.Begin(request.Batch, state, nowUnixMs);
        return connection;
    }

    /// <summary>Answers a cancel request of the protocol: cancels a request of this node, or asks the node that the request names.</summary>
    public async Task<GeoResult<SqlCancelAnswer>> CancelAsync(RequestState scope, CancelSql request)
    {
        if (request.Node == core.Host.Self.Id.Value)
        {
            var port = core.Requests.All.Select(static one => one.Options.CancelTarget).FirstOrDefault(one => one?.Key == request.Key);
            port?.Cancel();
            return scope.Ok(new SqlCancelAnswer(port is not null));
        }

        if (core.View.Version < ClusterVersion.TaggedFields || scope.IsOver
            || core.View.Nodes.Values.FirstOrDefault(node => node.Id.Value == request.Node) is not { } other || !core.Host.IsLive(other.Id))
        {
            return scope.Ok(new SqlCancelAnswer(WasRunning: false));
        }

        IGeoStore peer = new PeerStore(core, scope, other.Id);
        var answer = await peer.CancelSqlAsync(request.Node, request.Key, new(scope.Remaining), CancellationToken.None);
        return answer.IsOk ? scope.Ok(answer.Value) : scope.Fail<SqlCancelAnswer>(answer.Error);
    }

    // A connection has an id already if it has outlasted a restart of its node.
    private OpenConnection? Add(RequestState scope, OpenConnection connection)
    {
        if (_byPid.Count >= _sweepAt)
        {
            RemoveClosed();
        }

        var pid = connection.Port.Pid = pids.Take(connection.Port.Pid);
        if (pid == 0)
        {
            return null;
        }

        scope.Origin = scope.Origin with { Pid = pid };
        return _byPid[pid] = connection;
    }

    private void RemoveClosed()
    {
        foreach (var (pid, _) in _byPid.Where(static one => one.Value.Port.IsClosed).ToArray())
        {
            _byPid.Remove(pid);
            pids.Release(pid);
        }

        _sweepAt = SweptMin + (2 * _byPid.Count);
    }
}
