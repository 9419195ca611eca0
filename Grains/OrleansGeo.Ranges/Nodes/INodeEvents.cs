namespace OrleansGeo.Ranges;

/// <summary>Receives events that an operator must know about.</summary>
internal interface INodeEvents
{
    /// <summary>The node stopped itself.</summary>
    void NodeFailed(Node node, Exception reason);

    /// <summary>A replica failed. It restarts from storage after a while; the node and the range's other replicas continue.</summary>
    void ReplicaStopped(Node node, RangeId range, Exception reason);

    /// <summary>
    /// A peer's timestamp is too far ahead of this node's clock and was rejected: one of the two clocks is wrong. Reported once a minute
    /// for each peer.
    /// </summary>
    void ClockRefused(Node node, NodeId peer, TimeSpan ahead);

    /// <summary>
    /// The wall clock of this node differs from those of the majority, so the node does not use it. Reported once a minute. The difference
    /// is negative for a clock that is behind.
    /// </summary>
    void ClockIgnored(Node node, TimeSpan ahead)
    {
    }

    /// <summary>The data of a range on some nodes differs from that of most replicas. Without such a majority, all are named.</summary>
    void ReplicasDiffer(Node node, RangeDescriptor range, IReadOnlyList<NodeId> differing)
    {
    }

    /// <summary>A seed node at its first start waits for more of these other seeds. Reported once a minute.</summary>
    void SeedsAwaited(Node node, IReadOnlyList<string> seeds)
    {
    }

    /// <summary>A node with data of an old format waits until these members run the new build. Reported twice a minute.</summary>
    void UpgradesAwaited(Node node, IReadOnlyList<string> members)
    {
    }

    /// <summary>The node ignores a peer whose build is too old to work with it. Reported once a minute for each peer.</summary>
    void OlderBuildIgnored(Node node, NodeId peer)
    {
    }
}
