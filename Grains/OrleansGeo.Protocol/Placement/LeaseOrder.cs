namespace OrleansGeo.Protocol;

/// <summary>Orders the voters of a range as leaseholders. The order follows from node labels, so all nodes agree on it. Pure.</summary>
internal static class LeaseOrder
{
    /// <summary>
    /// Returns the voter that campaigns first in a new range. Members with the same records of nodes return the same one. A voter has no
    /// record if it was decommissioned while the range was planned.
    /// </summary>
    public static NodeId FirstChoice(IReadOnlyDictionary<NodeId, string> regions, RangeDescriptor descriptor) =>
        descriptor.Configuration.Voters.Where(voter => !descriptor.Configuration.IsWitness(voter) && regions.ContainsKey(voter))
            .OrderBy(voter => Place(regions[voter], descriptor, voter)).FirstOrDefault(NodeId.None);

    /// <summary>Returns the position of a region in the lease preferences; regions that are not listed come last.</summary>
    public static int RegionRank(string region, RangeDescriptor descriptor)
    {
        var index = descriptor.LeasePreferences.IndexOf(region);
        return index < 0 ? descriptor.LeasePreferences.Length : index;
    }

    /// <summary>
    /// Returns the position of a voter in the order. Within a region, the order depends on the range id, so that the leaders of many ranges
    /// are spread over the voters of the region.
    /// </summary>
    public static (int Region, uint Turn, NodeId Node) Place(string region, RangeDescriptor descriptor, NodeId voter) =>
        (RegionRank(region, descriptor),
            unchecked((uint)((voter.Value * 0x9E3779B1L) ^ (descriptor.Id.Value * 0x85EBCA77L)) * 0xC2B2AE3Du), voter);
}
