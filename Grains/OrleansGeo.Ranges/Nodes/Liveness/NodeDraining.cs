namespace OrleansGeo.Ranges;

/// <summary>Hands the leases of this node to others when it drains or leaves.</summary>
internal sealed class NodeDraining(Node node)
{
    private bool _isLeaving;

    /// <summary>
    /// Starts to leave the cluster permanently. Hands every range that this node leads, now or later, to a voter that stays. The voters
    /// learn of this by heartbeat and hand nothing back. The node still votes, stores data and answers. Returns how many ranges it leads
    /// that another live voter could lead; call it again to see progress.
    /// </summary>
    public int Drain()
    {
        _isLeaving = true;
        SetDraining(true);
        return HandOverAll();
    }

    // When an operator drains a node, that applies until the node restarts.
    public void ApplyLifecycleChange()
    {
        if (!node.IsStopped && !_isLeaving)
        {
            var lifecycle = node.System.NodeLifecycles.GetValueOrDefault(node.Id);
            SetDraining(lifecycle is { Action: NodeLifecycleAction.Drain } && lifecycle.For == node.Incarnation);
            if (lifecycle is not null)
            {
                HandOverAll();
            }
        }
    }

    public int HandOverAll()
    {
        var left = 0;
        foreach (var replica in node.Replicas.Values)
        {
            if (replica.Leads && node.Supervisor.Ask(replica, 0, static (replica, _) => replica.Placement.CanBeHandedOver()))
            {
                left++;
                node.Enter(replica, 0, static (replica, _) => replica.Placement.HandOver());
                node.Housekeeping.Queue(replica);
            }
        }

        return left;
    }

    private void SetDraining(bool isDraining)
    {
        if (node.Liveness.IsDraining != isDraining)
        {
            node.Liveness.SetDraining(isDraining, node.Clock.Mono());
            node.Heartbeats.BeatIfDue();
        }
    }
}
