using OrleansGeo.Consensus;

namespace OrleansGeo.Protocol;

/// <summary>The lanes between two nodes. A lane keeps its own order, and no lane waits for another.</summary>
public enum Lane : byte
{
    /// <summary>Heartbeats and their answers. They never wait for other messages.</summary>
    Liveness = 1,

    /// <summary>Consensus, requests, closed timestamps.</summary>
    Normal = 2,

    /// <summary>Snapshots.</summary>
    Bulk = 3,
}

/// <summary>
/// Carries envelopes from one node to others. It is unreliable by contract: an envelope may be lost, delayed, duplicated or reordered,
/// without notice. The transport adds a hop to the path of messages that cross from one region to another.
/// </summary>
internal interface ITransport
{
    /// <summary>Sends an envelope and returns at once. Never throws when the envelope cannot be delivered.</summary>
    void Send(Envelope envelope);

    /// <summary>Bytes sent to a node on a lane that it has not confirmed yet; null when the transport does not count them.</summary>
    long? BytesInFlight(NodeId to, Lane lane) => null;
}

/// <summary>Receives the envelopes for a node.</summary>
internal interface IEnvelopeReceiver
{
    /// <summary>Receives an envelope. Called on the node's own scheduler.</summary>
    void Receive(Envelope envelope);
}

/// <summary>Messages of one lane from one node to another. Unused fields are empty. Immutable after it was sent.</summary>
internal sealed class Envelope
{
    /// <summary>The sender.</summary>
    public required NodeId From { get; init; }

    /// <summary>The receiver.</summary>
    public required NodeId To { get; init; }

    /// <summary>The lane.</summary>
    public required Lane Lane { get; init; }

    /// <summary>The incarnation of the sender; zero where it is not needed.</summary>
    public Incarnation FromIncarnation { get; init; }

    /// <summary>The incarnation of the receiver, as the sender knows it. Requests to an earlier incarnation are ignored.</summary>
    public Incarnation ToIncarnation { get; init; }

    /// <summary>The number of the envelope, for this sender, receiver and lane. It distinguishes a copy from the original.</summary>
    public long Sequence { get; init; }

    /// <summary>The cluster version that the sender knows. Newer fields of the messages are not sent.</summary>
    internal ClusterVersion Version { get; init; } = ClusterVersions.Unstated;

    /// <summary>True for the messages of replicas and gateways, which always state the cluster version of their sender.</summary>
    internal bool IsOfRanges => FromIncarnation != default;

    /// <summary>Consensus messages of any number of ranges.</summary>
    public IReadOnlyList<Message> Consensus { get; init; } = [];

    /// <summary>Heartbeats and their answers.</summary>
    public IReadOnlyList<LivenessMessage> Liveness { get; init; } = [];

    /// <summary>Requests, answers and notifications, in order.</summary>
    public IReadOnlyList<NodeMessage> Messages { get; init; } = [];

    /// <summary>
    /// Adds a hop to all messages that record their path. The transport calls it once, when the envelope crosses between regions.
    /// </summary>
    public void AddHop()
    {
        foreach (var message in Consensus)
        {
            message.Path = WanPath.Add(message.Path, From, To);
        }

        foreach (var message in Messages)
        {
            message.Path = WanPath.Add(message.Path, From, To);
        }
    }
}

/// <summary>A message between the engines of two nodes, other than consensus: a request, its answer, or a notification.</summary>
internal abstract class NodeMessage
{
    /// <summary>The wide-area hops that led to this message. An answer continues the path of its request.</summary>
    public WanPath? Path { get; set; }
}
