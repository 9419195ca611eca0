using OrleansGeo.Placement;

namespace OrleansGeo.Ranges;

/// <summary>The knowledge of a node about the voters of its ranges, for the choice of a new leader.</summary>
internal interface IVoterView
{
    /// <summary>The id of the node itself.</summary>
    NodeId Id { get; }

    /// <summary>The region of a node; empty when it is not known.</summary>
    string RegionOf(NodeId voter);

    /// <summary>The measured round-trip time to a node, in microseconds.</summary>
    long RttMicros(NodeId voter);

    /// <summary>True for a node that drains or leaves.</summary>
    bool IsLeaving(NodeId voter);

    /// <summary>True for a node that was heard before and is silent now.</summary>
    bool IsSilent(NodeId voter);
}

/// <summary>
/// The order in which voters take over a range: by its lease preferences, then by node. It depends only on the labels and round-trip times
/// that the node knows. The node id decides between equal voters, so all voters with the same knowledge compute the same order.
/// </summary>
internal static class LeaseRanking
{
    private const long SlackMicros = 15_000;

    /// <summary>
    /// How long this node waits before it campaigns when a leader is lost: its rank among the voters that may be live, times at least one
    /// round of pre-votes.
    /// </summary>
    public static long DelayMicros(IVoterView node, RangeDescriptor descriptor, NodeId leader)
    {
        var rank = 0;
        var farthest = 0L;
        var own = Place(node, descriptor, node.Id);
        foreach (var voter in descriptor.Configuration.Voters)
        {
            if (voter == node.Id)
            {
                continue;
            }

            farthest = Math.Max(farthest, node.RttMicros(voter));
            rank += Place(node, descriptor, voter).CompareTo(own) < 0 && !IsGone(node, voter, leader) ? 1 : 0;
        }

        return rank * (farthest + SlackMicros);
    }

    // The lost leader, and voters that fell silent with it, will not campaign. Waiting for them would only prolong the outage. A voter that
    // was never heard may just be starting.
    private static bool IsGone(IVoterView node, NodeId voter, NodeId leader) => voter == leader || node.IsSilent(voter);

    /// <summary>Position of a node's region in the preferences; regions not named come last.</summary>
    public static int RegionRank(IVoterView node, RangeDescriptor descriptor, NodeId voter) =>
        LeaseOrder.RegionRank(node.RegionOf(voter), descriptor);

    // Draining and leaving nodes rank last.
    private static (bool Drains, (int Region, uint Turn, NodeId Node) Place) Place(
        IVoterView node, RangeDescriptor descriptor, NodeId voter) =>
        (node.IsLeaving(voter), LeaseOrder.Place(node.RegionOf(voter), descriptor, voter));
}
