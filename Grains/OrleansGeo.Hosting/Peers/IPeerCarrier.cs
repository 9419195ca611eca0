using System.Diagnostics.CodeAnalysis;
using OrleansGeo.Ranges;

namespace OrleansGeo.Hosting;

/// <summary>
/// Carries bytes from a <see cref="NodeHost"/> to other processes, without reading them. Called on the node's scheduler; tasks may complete
/// on any thread.
/// </summary>
internal interface IPeerCarrier
{
    /// <summary>Whether <see cref="TryAsk"/> can call this carrier's own node now.</summary>
    bool ReachesOwnNode => false;

    /// <summary>
    /// Sends an envelope to a node's <see cref="NodeHost.TakeAsync"/>. False if the node cannot be reached now. On the bulk lane the task
    /// completes when the node has received the envelope, and fails if that is not known; until then the bytes count as in flight. On other
    /// lanes the task may complete immediately.
    /// </summary>
    bool TryCarry(NodeRecord to, Lane lane, byte[] envelope, [NotNullWhen(true)] out Task? carried);

    /// <summary>
    /// Asks a node for a confirmation, which completes the task when the node has processed everything that it received before on the lane.
    /// False if the node cannot be reached now. The empty envelope is for carriers that confirm only envelopes.
    /// </summary>
    bool TryConfirm(NodeRecord to, Lane lane, byte[] empty, [NotNullWhen(true)] out Task? confirmed) =>
        TryCarry(to, Lane.Bulk, empty, out confirmed);

    /// <summary>
    /// Sends a call to a node's <see cref="NodeHost.AnswerAsync"/>. False if the node cannot be reached now; the call was then certainly
    /// not sent. If the task fails, it is not known whether the call arrived.
    /// </summary>
    bool TryAsk(
        NodeRecord to, RangeId range, RequestKind kind, byte[] request, CancellationToken cancellation,
        [NotNullWhen(true)] out Task<byte[]>? answer);
}

/// <summary>Limits of the bytes in flight to one peer. Messages above a limit are dropped.</summary>
public sealed record PeerLimits
{
    /// <summary>
    /// The peer must confirm receipt after each part of a lane's limit, and the limit has this many parts. So an idle node sends hardly any
    /// confirmations, and the bytes in flight to a peer that receives nothing exceed the limit by one part at most.
    /// </summary>
    public const int ConfirmedParts = 64;

    /// <summary>Heartbeats, in bytes. Enough for many seconds.</summary>
    public long LivenessBytesMax { get; init; } = 256 << 10;

    /// <summary>Consensus messages and notifications, in bytes.</summary>
    public long NormalBytesMax { get; init; } = 16 << 20;

    /// <summary>Snapshots, in bytes. Must exceed <see cref="SnapshotSender.WindowBytesMax"/>.</summary>
    public long BulkBytesMax { get; init; } = 16 << 20;

    /// <summary>Requests to ranges, in bytes.</summary>
    public long RequestBytesMax { get; init; } = 32 << 20;

    public long BytesMax(Lane lane) => lane switch
    {
        Lane.Liveness => LivenessBytesMax,
        Lane.Bulk => BulkBytesMax,
        _ => NormalBytesMax,
    };
}
