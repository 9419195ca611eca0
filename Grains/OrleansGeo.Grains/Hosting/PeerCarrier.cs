using System.Diagnostics.CodeAnalysis;
using Orleans.Concurrency;
using Orleans.Runtime;
using OrleansGeo.GrainInterfaces;
using OrleansGeo.Hosting;
using OrleansGeo.Primitives;

namespace OrleansGeo.Grains;

/// <summary>
/// Sends the engine's messages over Orleans: envelopes to the peer service on the silo of the node, and requests to the grains of the
/// node. Called on the node's scheduler; <see cref="ReachesOwnNode"/> also on that of the gateway.
/// </summary>
internal sealed class PeerCarrier(
    IGrainFactory grains, SiloDirectory silos, ILocalSiloDetails own, PeerServiceClient peers, BulkPeerServiceClient bulk) : IPeerCarrier
{
    // A confirmation can be lost with its connection.
    private static readonly TimeSpan s_confirmationTimeout = TimeSpan.FromSeconds(5);

    private readonly Dictionary<string, Peer> _peers = new(StringComparer.Ordinal);
    private readonly Dictionary<(RangeId Range, string Node), IRangeGrain> _ranges = [];
    private readonly Dictionary<(RangeId Range, string Node), IHomeLocalityGrain> _homes = [];

    // A silo that starts or stops may refuse to activate a grain. Its node works all the same.
    public bool ReachesOwnNode => own.SiloAddress.Equals(silos.Find(own.Name)) && silos.IsActive(own.SiloAddress);

    public bool TryCarry(NodeRecord to, Lane lane, byte[] envelope, [NotNullWhen(true)] out Task? carried)
    {
        if (Find(to.Name) is not { } peer)
        {
            carried = null;
            return false;
        }

        var bytes = new Immutable<byte[]>(envelope);
        carried = lane switch
        {
            Lane.Liveness => peer.Service.HeartbeatAsync(bytes, CancellationToken.None),
            Lane.Bulk => peer.Bulk.ChunkAsync(bytes, CancellationToken.None),
            _ => peer.Service.MessageAsync(bytes, CancellationToken.None),
        };
        return true;
    }

    public bool TryConfirm(NodeRecord to, Lane lane, byte[] empty, [NotNullWhen(true)] out Task? confirmed)
    {
        var isSent = TryCarry(to, Lane.Bulk, empty, out confirmed);
        confirmed = confirmed?.WaitAsync(s_confirmationTimeout, TimeProvider.System);
        return isSent;
    }

    public bool TryAsk(
        NodeRecord to, RangeId range, RequestKind kind, byte[] request, CancellationToken cancellation,
        [NotNullWhen(true)] out Task<byte[]>? answer)
    {
        if (silos.Find(to.Name) is null)
        {
            answer = null;
            return false;
        }

        answer = Unwrap(kind == RequestKind.Forward
            ? GrainOf(_homes, range, to.Name).ExecuteAsync(new(request), cancellation)
            : CallAsync(GrainOf(_ranges, range, to.Name), kind, new(request), cancellation));
        return true;
    }

    private static Task<Immutable<byte[]>> CallAsync(
        IRangeGrain grain, RequestKind kind, Immutable<byte[]> request, CancellationToken cancellation) => kind switch
        {
            RequestKind.Write => grain.WriteAsync(request, cancellation),
            RequestKind.Transact => grain.TransactAsync(request, cancellation),
            RequestKind.Split => grain.SplitAsync(request, cancellation),
            RequestKind.Merge => grain.MergeAsync(request, cancellation),
            RequestKind.TransferLease => grain.TransferLeaseAsync(request, cancellation),
            RequestKind.Reconfigure => grain.ReconfigureAsync(request, cancellation),
            RequestKind.ChangeSchema => grain.ChangeSchemaAsync(request, cancellation),
            _ => grain.AskAsync(request, cancellation),
        };

    private T GrainOf<T>(Dictionary<(RangeId Range, string Node), T> known, RangeId range, string node)
        where T : IGrainWithStringKey
    {
        if (!known.TryGetValue((range, node), out var grain))
        {
            known.Add((range, node), grain = grains.GetGrain<T>(RangeGrainKey.Of(range, NodeNames.SiloOf(node))));
        }

        return grain;
    }

    // This uses no state of the node, so it need not run on the node's scheduler.
    private static Task<byte[]> Unwrap(Task<Immutable<byte[]>> answer) => answer.ContinueWith(
        static completed => completed.GetAwaiter().GetResult().Value,
        CancellationToken.None,
        TaskContinuationOptions.ExecuteSynchronously,
        TaskScheduler.Default);

    private Peer? Find(string node)
    {
        if (silos.Find(node) is not { } silo)
        {
            return null;
        }

        // A node that restarted has another address.
        if (!_peers.TryGetValue(node, out var peer) || !peer.Silo.Equals(silo))
        {
            _peers[node] = peer = new(silo, peers.At(silo), bulk.At(silo));
        }

        return peer;
    }

    private sealed record Peer(SiloAddress Silo, IPeerService Service, IBulkPeerService Bulk);
}
