namespace OrleansGeo.Placement;

/// <summary>
/// Chooses the node of a zone that holds a replica, and orders the zones of a region: first those with a current voter, then those with
/// another replica, then the least loaded. So nothing moves between equally good places.
/// </summary>
internal sealed class ZoneChoice(ImmutableArray<PlacementNode> nodes, ReplicaSet today, ReplicaMove? move)
{
    /// <summary>Test builds only: two voters may be in one zone.</summary>
    public const string BugSharesZone = "placement.shares-zone";

    private readonly SortedDictionary<string, List<PlacementNode>> _byRegion = new(StringComparer.Ordinal);

    /// <summary>For each zone of a region, the best node that can hold a voter; best zone first.</summary>
    public List<PlacementNode> In(string region)
    {
        if (_byRegion.TryGetValue(region, out var known))
        {
            return known;
        }

        var ranked = Ranked(region);
        return _byRegion[region] = PlantedBug.Is(BugSharesZone) ? ranked : [.. ranked.DistinctBy(static node => node.Zone)];
    }

    /// <summary>Every node of a region that can hold a voter, in any zone, best first.</summary>
    public List<PlacementNode> Ranked(string region) =>
    [
        .. nodes.Where(node => node.Region == region && (node.TakesNew || (node.Keeps && today.Has(node.Id))))
            .OrderBy(node => (RoleOf(node), node.Replicas, node.Id)),
    ];

    /// <summary>
    /// The node for the replica of a region without voters: the one that has the replica, if it keeps it, else the least loaded one. Null
    /// if there is no usable node.
    /// </summary>
    public PlacementNode? FollowerIn(string region) => Ranked(region) is [var best, ..] ? best : null;

    /// <summary>True if the node is a current voter of the range.</summary>
    public bool IsCurrentVoter(PlacementNode node) => today.Voters.Contains(node.Id);

    // A requested move counts as if it were already made.
    private int RoleOf(PlacementNode node) =>
        node.Id == move?.From ? 3
        : node.Id == move?.To || today.Voters.Contains(node.Id) ? 0
        : today.NonVoters.Contains(node.Id) ? 1
        : 2;
}
