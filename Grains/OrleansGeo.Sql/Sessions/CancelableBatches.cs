using OrleansGeo.Requests;

namespace OrleansGeo.Sql;

/// <summary>The running batches of the connections of this node, by their cancel keys. Used on the node's thread.</summary>
internal sealed class CancelableBatches(GatewayServices core)
{
    private readonly Dictionary<long, SqlCancelTarget> _running = [];

    /// <summary>Executes a request of a connection, which a cancel request can find until it ends.</summary>
    public async Task<T> RunAsync<T>(RequestState scope, Func<Task<T>> execute)
    {
        var target = scope.Options.CancelTarget;
        var isAdded = target is not null && _running.TryAdd(target.Key, target);
        try
        {
            return await execute();
        }
        finally
        {
            _ = isAdded && _running.Remove(target!.Key);
        }
    }

    /// <summary>Cancels a batch of this node, or passes the request to the node that it names.</summary>
    public async Task<GeoResult<SqlCancelAnswer>> CancelAsync(RequestState scope, CancelSql request)
    {
        if (request.Node == core.Host.Self.Id.Value)
        {
            var target = _running.GetValueOrDefault(request.Key);
            target?.Cancel();
            return scope.Ok(new SqlCancelAnswer(target is not null));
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
}
