using OrleansGeo.Requests;

namespace OrleansGeo.Sql;

/// <summary>The running batches of the connections of this node, by their cancel keys. Used on the node's thread.</summary>
internal sealed class CancelableBatches(GatewayServices core)
{
    private readonly Dictionary<long, SqlCancelTarget> _running = [];

    /// <summary>Lets cancel requests find a request of a connection, until the result is disposed.</summary>
    public Registration Add(RequestState scope) =>
        new(this, scope.Options.CancelTarget is { } target && _running.TryAdd(target.Key, target) ? target.Key : null);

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

    /// <summary>A request that can be cancelled.</summary>
    internal readonly struct Registration(CancelableBatches batches, long? key) : IDisposable
    {
        public void Dispose() => _ = key is { } added && batches._running.Remove(added);
    }
}
