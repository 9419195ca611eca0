using OrleansGeo.Hosting;
using OrleansGeo.Ranges;
using OrleansGeo.Storage;

namespace OrleansGeo.Embedded;

/// <summary>
/// Provides the time, threads, disks and network of an <see cref="EmbeddedCluster"/>: real ones or simulated ones.
/// </summary>
internal interface IClusterEnvironment
{
    /// <summary>Creates the machine, disk and network location of a joining node.</summary>
    void AddNode(NodeRecord node);

    /// <summary>Creates the scheduler for one start of a node.</summary>
    NodeScheduler CreateScheduler(NodeId node);

    /// <summary>Creates the scheduler for the gateway of a node, which stops with that of the node; null if they share one.</summary>
    NodeScheduler? CreateGatewayScheduler(NodeScheduler ofNode);

    /// <summary>Stops a scheduler. Completes when no work runs on it.</summary>
    Task HaltAsync(NodeScheduler scheduler);

    /// <summary>Returns the clocks of a node. All its starts share them, so a clock jump survives a restart.</summary>
    TimeProvider TimeOf(NodeId node);

    /// <summary>Opens a node's storage for one start.</summary>
    IStorageEngine OpenStorage(NodeId node);

    /// <summary>Simulates the effect of a crash on storage: writes that were not synced may be lost.</summary>
    void CrashStorage(NodeId node);

    /// <summary>Deletes all data of a node, as the loss of its disk does.</summary>
    void WipeStorage(NodeId node);

    /// <summary>Connects a node to the network for one start.</summary>
    ITransport Connect(NodeId node, IEnvelopeReceiver receiver, NodeScheduler scheduler);

    /// <summary>Returns the transport for a node's requests; null if they are sent with its other messages.</summary>
    IRequestTransport? RequestsOf(Node node, NodeScheduler scheduler) => null;

    /// <summary>Disconnects a node. Messages that arrive later are lost.</summary>
    void Disconnect(NodeId node);

    ulong NextSeed();
}
