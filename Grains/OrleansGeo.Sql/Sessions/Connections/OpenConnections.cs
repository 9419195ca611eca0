using OrleansGeo.Requests;

namespace OrleansGeo.Sql.Sessions;

/// <summary>The connections of the SQL port of this node, by their process ids. Used on the gateway's thread.</summary>
internal sealed class OpenConnections(GatewayServices core, ProcessIds pids)
{
    private const int SweptMin = 16;

    private static readonly TimeSpan s_watchInterval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<int, OpenConnection> _byPid = [];
    private int _sweepAt = SweptMin;
    private bool _isWatching;

    /// <summary>Called within a second after a connection has closed.</summary>
    public Action<OpenConnection>? OnClosed { get; set; }

    /// <summary>Returns those that are not closed.</summary>
    public IEnumerable<OpenConnection> List()
    {
        RemoveClosed();
        return _byPid.Values;
    }

    public OpenConnection? Find(int pid) => _byPid.GetValueOrDefault(pid) is { Link.IsClosed: false } found ? found : null;

    /// <summary>
    /// True if another connection than the sender of a request executes a batch or is in a block, in the database with an id. Only here is
    /// a block known that has not used a table yet. One that is idle for longer than any transaction may be does not count.
    /// </summary>
    public bool AreAnyIn(RequestState scope, long database) => List().Any(one =>
        one.DatabaseId == database && one.Link != scope.Options.Link
        && (one.IsActive
            || (one.State.Session.Block is not null && core.Host.Time.GetElapsedTime(one.IdleSince) <= GeoLimits.IdleTimeoutMax)));

    /// <summary>Records that a batch begins. Returns null for a session without a connection, such as that of an import.</summary>
    public OpenConnection? Begin(RequestState scope, ExecuteSqlBatch request, SessionState state, long nowUnixMs)
    {
        if (scope.Options.Link is not { } link)
        {
            return null;
        }

        var connection = _byPid.TryGetValue(link.Pid, out var known) && known.Link == link ? known
            : Add(scope, new(core.Host, link, request.Database, scope.Options.Source, nowUnixMs));
        connection?.DatabaseId = core.DatabaseUse.IdOf(request.Database);
        connection?.Begin(request.Batch, state, nowUnixMs);
        return connection;
    }

    /// <summary>Answers a cancel request of the protocol: cancels a statement of this node, or asks the node that it names.</summary>
    public async Task<GeoResult<SqlCancelAnswer>> CancelAsync(RequestState scope, CancelSql request)
    {
        if (request.Node == core.Host.Self.Id.Value)
        {
            var link = _byPid.Values.Where(static one => one.Link.IsTransferring).Select(static one => one.Link)
                .Concat(core.Requests.All.Select(static one => one.Options.Link)).FirstOrDefault(one => one?.Key == request.Key);
            link?.Cancel();
            return scope.Ok(new SqlCancelAnswer(link is not null));
        }

        if (scope.IsOver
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

        var pid = connection.Link.Pid = pids.Take(connection.Link.Pid);
        if (pid == 0)
        {
            return null;
        }

        if (!_isWatching)
        {
            _isWatching = true;
            core.Host.StartShared(this, static self => self.WatchAsync());
        }

        scope.Whole.Origin = scope.Whole.Origin with { Pid = pid };
        return _byPid[pid] = connection;
    }

    // A transfer ends without a call to the node.
    private async Task WatchAsync()
    {
        do
        {
            await Task.Delay(s_watchInterval, core.Host.Time);
            var now = core.Host.Time.GetTimestamp();
            foreach (var connection in List())
            {
                connection.Link.ObserveTransfer(now);
            }
        }
        while (_byPid.Count > 0);

        _isWatching = false;
    }

    private void RemoveClosed()
    {
        foreach (var (pid, connection) in _byPid.Where(static one => one.Value.Link.IsClosed).ToArray())
        {
            _byPid.Remove(pid);
            pids.Release(pid);
            OnClosed?.Invoke(connection);
        }

        _sweepAt = SweptMin + (2 * _byPid.Count);
    }
}
