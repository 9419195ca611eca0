namespace OrleansGeo.Placement;

/// <summary>The status of a node that holds replicas or may receive some.</summary>
internal enum NodeStatus : byte
{
    /// <summary>The node responds. It keeps its replicas and accepts new ones.</summary>
    Live = 1,

    /// <summary>The node responds and will stop for a while. It keeps its replicas, accepts no new ones, and should not lead.</summary>
    Draining = 2,

    /// <summary>The node does not respond but may return soon. It keeps its replicas and accepts no new ones.</summary>
    Silent = 3,

    /// <summary>The node responds and is leaving permanently. All its replicas move to other nodes.</summary>
    Leaving = 4,

    /// <summary>The node did not respond for too long. Its replicas are rebuilt on other nodes.</summary>
    Dead = 5,
}

/// <summary>A node that may hold replicas.</summary>
/// <param name="Id">The node.</param>
/// <param name="Region">Its region label.</param>
/// <param name="Zone">Its zone label, which is unique only within its region.</param>
/// <param name="Status">The status of the node.</param>
/// <param name="Replicas">The number of replicas that it holds, for balancing.</param>
internal sealed record PlacementNode(NodeId Id, string Region, string Zone, NodeStatus Status, int Replicas)
{
    /// <summary>True if an operator has decommissioned the node. The status does not show this while the node is down.</summary>
    public bool IsDecommissioned { get => field || Status == NodeStatus.Leaving; init; }

    /// <summary>True if the node accepts new replicas.</summary>
    public bool TakesNew => Status == NodeStatus.Live;

    /// <summary>True if the node may keep its replicas.</summary>
    public bool Keeps => Status is NodeStatus.Live or NodeStatus.Draining or NodeStatus.Silent;

    /// <summary>True if both nodes are in the same zone.</summary>
    public bool SharesZoneWith(PlacementNode other) =>
        string.Equals(Region, other.Region, StringComparison.Ordinal) && string.Equals(Zone, other.Zone, StringComparison.Ordinal);
}
