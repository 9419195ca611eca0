namespace OrleansGeo.Protocol;

/// <summary>Sends the requests of a node to ranges. Called on the node's scheduler.</summary>
internal interface IRequestTransport
{
    /// <summary>
    /// Whether a request for a replica of this node is sent too. Otherwise the node passes it to the replica itself. The gateway's thread
    /// asks this too.
    /// </summary>
    bool SendsOwn(RangeOperation operation);

    /// <summary>Sends a request, and later completes its call at the node. False when it was certainly not sent.</summary>
    /// <param name="to">The node with the replica.</param>
    /// <param name="request">The request.</param>
    /// <param name="call">Completes when the caller no longer waits for the answer.</param>
    bool TrySend(NodeId to, RangeRequest request, Task call);
}
