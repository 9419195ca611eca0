using OrleansGeo.Wire;

namespace OrleansGeo.Localities;

/// <summary>The store of another node of the cluster, for requests that only that node can execute.</summary>
internal sealed class PeerStore(GatewayServices core, RequestState scope, NodeId node) : RemoteGeoStore
{
    /// <summary>How the last call ended.</summary>
    public CallFailure Failure { get; private set; }

    /// <summary>Sends a request to a node. The way there and the round trips of that node are added to the request.</summary>
    public static async Task<GeoResult<T>> AskAsync<T>(
        GatewayServices core, RequestState scope, NodeId node, Func<PeerStore, Task<GeoResult<T>>> ask)
        where T : class
    {
        var peer = new PeerStore(core, scope, node);
        var result = await ask(peer);
        if (result.Error is not null && peer.Failure == CallFailure.NotSent)
        {
            return scope.Fail<T>(new(
                GeoErrorKind.RegionUnavailable,
                "region-unavailable",
                $"only node {node} can execute this request, and it cannot be reached"));
        }

        // The node is still heard, so only the time was too short.
        if (peer.Failure == CallFailure.TooLate
            || (result.Error?.Kind == GeoErrorKind.RegionUnavailable && peer.Failure == CallFailure.NoAnswer && scope.IsOver
                && core.Host.MayBeLive(node)))
        {
            return scope.Fail<T>(GatewayServices.Deadline($"the deadline passed before node {core.View.NameOf(node)} answered"));
        }

        scope.Cost.AddAnswer(result.Meta, core.View);
        if (result.Meta.ReadTimestamp is { } seen)
        {
            scope.AddTimestamp(seen);
        }

        var here = scope.Meta(result.Meta.Consistency, result.Meta.ReadTimestamp, result.Meta.StalenessMs);
        return result with
        {
            Meta = here with
            {
                ServedBy = result.Meta.ServedBy,
                ServedByRegion = result.Meta.ServedByRegion,
                Leaseholder = result.Meta.Leaseholder,
            },
        };
    }

    protected override async Task<byte[]> SendAsync(StoreArea area, string subject, byte[] request, CancellationToken cancellation)
    {
        var call = await core.Host.CallAsync(
            node, SystemKeys.RangeId, new RangeOperation.AskGateway([.. request]), scope.Remaining, cancellation);
        scope.Cost.AddHops(call.Path);
        Failure = call.Failure;
        return call.Outcome switch
        {
            RangeOutcome.GatewayAnswered answered => [.. answered.Answer],
            RangeOutcome.Unsuitable unsuitable => throw new InvalidOperationException(unsuitable.Why),
            _ => throw new InvalidOperationException("it did not answer in time"),
        };
    }
}
