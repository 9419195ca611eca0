using System.Diagnostics.CodeAnalysis;

namespace OrleansGeo.Protocol;

/// <summary>Sends the requests of a node to ranges. Called on the node's scheduler.</summary>
internal interface IRequestTransport
{
    /// <summary>Whether a request for a replica of this node is sent too. Otherwise the node passes it to the replica itself.</summary>
    bool SendsOwn(RangeOperation operation);

    /// <summary>Sends a request. False when it was certainly not sent.</summary>
    /// <param name="to">The node with the replica.</param>
    /// <param name="request">The request.</param>
    /// <param name="call">Completes when the caller no longer waits for the answer.</param>
    /// <param name="answer">The answer. It never fails: without a usable answer it says <see cref="CallFailure.NoAnswer"/>.</param>
    bool TrySend(NodeId to, RangeRequest request, Task call, [NotNullWhen(true)] out Task<CallResult>? answer);
}
