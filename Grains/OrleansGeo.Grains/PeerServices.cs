using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Runtime;
using Orleans.Runtime.Services;
using OrleansGeo.GrainInterfaces;

namespace OrleansGeo.Grains;

/// <summary>Receives messages of other nodes that need no response. The node's host decodes them, not the scheduler of Orleans.</summary>
internal sealed class PeerService(GrainId id, Orleans.Runtime.Silo silo, ILoggerFactory loggers, LocalNode node, GeoNodeOptions options)
    : GrainService(id, silo, loggers), IPeerService
{
    public Task HeartbeatAsync(Immutable<byte[]> envelope, CancellationToken cancellation) => ReceiveAsync(Lane.Liveness, envelope.Value);

    public Task MessageAsync(Immutable<byte[]> envelope, CancellationToken cancellation) => ReceiveAsync(Lane.Normal, envelope.Value);

    public async Task<Immutable<byte[]>> JoinAsync(Immutable<byte[]> request, CancellationToken cancellation) =>
        new(await node.Host.AnswerJoinAsync(request.Value, cancellation));

    public Task<string?> ClusterIdAsync(CancellationToken cancellation) => Task.FromResult(options.Seed?.ClusterId);

    // Only silos of earlier versions wait for the response. If the node does not run, the message is lost, which is not an error.
    private Task ReceiveAsync(Lane lane, byte[] envelope) => node.Running?.PostAsync(lane, envelope) ?? Task.CompletedTask;
}

/// <summary>Receives snapshots from other nodes in chunks.</summary>
internal sealed class BulkPeerService(GrainId id, Orleans.Runtime.Silo silo, ILoggerFactory loggers, LocalNode node)
    : GrainService(id, silo, loggers), IBulkPeerService
{
    public Task ChunkAsync(Immutable<byte[]> envelope, CancellationToken cancellation) => node.Host.TakeAsync(Lane.Bulk, envelope.Value);
}

/// <summary>Finds the peer service of a silo.</summary>
internal sealed class PeerServiceClient(IServiceProvider services) : GrainServiceClient<IPeerService>(services)
{
    /// <summary>Returns the service on a silo.</summary>
    public IPeerService At(SiloAddress silo) => GetGrainService(silo);
}

/// <summary>Finds the bulk service of a silo.</summary>
internal sealed class BulkPeerServiceClient(IServiceProvider services) : GrainServiceClient<IBulkPeerService>(services)
{
    /// <summary>Returns the service on a silo.</summary>
    public IBulkPeerService At(SiloAddress silo) => GetGrainService(silo);
}
