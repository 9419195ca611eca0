using OrleansGeo.Storage;

namespace OrleansGeo.Ranges;

/// <summary>The parts of a node, created by its host.</summary>
/// <param name="Storage">The storage engine, initialised and open.</param>
/// <param name="Transport">Sends messages to other nodes.</param>
/// <param name="Scheduler">The scheduler that runs the node.</param>
/// <param name="Time">Clocks and timers.</param>
/// <param name="Seed">The seed of the node's random numbers.</param>
/// <param name="Events">Receives the failures of the node.</param>
/// <param name="Recovery">Creates the component that ends transactions whose intents or records are left in ranges of this node.</param>
/// <param name="Metrics">Publishes the node's metrics; null to publish none.</param>
internal sealed record NodeParts(
    IStorageEngine Storage, ITransport Transport, NodeScheduler Scheduler, TimeProvider Time, ulong Seed, INodeEvents Events,
    Func<IGatewayHost, ITransactionRecovery> Recovery, NodeMetrics? Metrics = null)
{
    /// <summary>The scheduler of the node's gateway; null if it shares that of the node.</summary>
    public NodeScheduler? GatewayScheduler { get; init; }
}
