using OrleansGeo.Placement;

namespace OrleansGeo.Protocol;

/// <summary>Describes the nodes of the cluster as input for placement.</summary>
internal static class PlacementNodes
{
    /// <summary>Returns every node with its status and its number of replicas in the range directory.</summary>
    public static ImmutableArray<PlacementNode> Of(SystemView view, Func<NodeId, NodeStatus> standingOf)
    {
        var replicas = new Dictionary<NodeId, int>();
        foreach (var (_, range) in view.RangesByStart)
        {
            foreach (var voter in range.Configuration.Voters)
            {
                replicas[voter] = replicas.GetValueOrDefault(voter) + 1;
            }

            foreach (var follower in range.Configuration.NonVoters)
            {
                replicas[follower] = replicas.GetValueOrDefault(follower) + 1;
            }
        }

        var nodes = ImmutableArray.CreateBuilder<PlacementNode>(view.Nodes.Count);
        foreach (var (id, node) in view.Nodes)
        {
            nodes.Add(new(id, node.Region, node.Zone, standingOf(id), replicas.GetValueOrDefault(id))
            {
                IsDecommissioned = view.IsLeaving(id),
            });
        }

        return nodes.MoveToImmutable();
    }

    /// <summary>Converts the round trips that one node has measured to distances from its region.</summary>
    public static RegionRtts Distances(SystemView view, string from, IEnumerable<KeyValuePair<NodeId, long>> micros)
    {
        var rtts = RegionRtts.Unknown;
        foreach (var (node, rtt) in micros)
        {
            rtts = view.Nodes.TryGetValue(node, out var record) ? rtts.With(from, record.Region, rtt) : rtts;
        }

        return rtts;
    }
}
