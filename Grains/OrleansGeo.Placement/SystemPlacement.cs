namespace OrleansGeo.Placement;

/// <summary>
/// Places system data with the strongest goal that the current nodes allow. With three or more regions: five voters, at most two per region
/// (2+2+1, or spread wider if regions have one zone each), so that any region may be lost; with too few zones for that, one voter in each
/// of three regions. With one or two regions: five or three voters in as many zones; with too few zones, three voters on three nodes;
/// otherwise one voter. Every other node is a non-voter, so each node can read the catalog locally.
/// <para>
/// Existing voters move only if the result survives more failures. A range with three voters never gets fewer.
/// </para>
/// </summary>
internal static class SystemPlacement
{
    private const int FewestToKeep = 3;

    public static PlacementResult.Placed Place(
        ImmutableArray<PlacementNode> nodes, ReplicaSet today, ImmutableArray<string> preferencesToday)
    {
        var all = nodes.OrderBy(static node => node.Id).ToList();
        Invariant.Holds(all.Count > 0);
        var kept = all.FindAll(node => node.Keeps && today.Voters.Contains(node.Id));
        var voters = Strongest(all, today, kept);
        var isStaying = !today.Voters.IsEmpty && (voters.Count < Math.Min(FewestToKeep, today.Voters.Length)
            || StrengthOf(voters, voters.Count).CompareTo(StrengthOf(kept, today.Voters.Length)) <= 0);
        if (isStaying)
        {
            voters = all.FindAll(node => today.Voters.Contains(node.Id));
        }

        var regions = voters.Select(static voter => voter.Region).Distinct(StringComparer.Ordinal).ToList();
        ImmutableArray<NodeId> ids = isStaying ? today.Voters : [.. voters.ConvertAll(static voter => voter.Id).Order()];
        return new(
            ids,
            [.. all.FindAll(node => !ids.Contains(node.Id)).ConvertAll(static node => node.Id)],
            [],
            [.. preferencesToday.Where(regions.Contains).Concat(regions).Distinct(StringComparer.Ordinal)])
        {
            Goal = regions.Count >= 3 ? SurvivalGoal.Region : SurvivalGoal.Zone,
            Missing = isStaying && voters.Exists(static voter => !voter.Keeps)
                ? "system data needs another node as a voter, in place of one that is lost or leaving" : null,
        };
    }

    // If no node is usable, as in a cluster that has never been seen alive, treat all nodes as live.
    private static List<PlacementNode> Strongest(List<PlacementNode> all, ReplicaSet today, List<PlacementNode> kept)
    {
        var pool = all.FindAll(node => node.TakesNew || kept.Contains(node));
        if (pool.Count == 0)
        {
            pool = all.ConvertAll(static node => node with { Status = NodeStatus.Live });
        }

        pool.Sort((a, b) => (!kept.Contains(a), a.Id).CompareTo((!kept.Contains(b), b.Id)));
        var regions = ByRegion(pool, today);
        return regions.Count >= 3 ? OverRegions(regions) : OverZones(pool);
    }

    // Compares whether any region may be lost, then any zone, then the number of voters. Lost voters count as missing votes.
    private static (bool SurvivesRegion, bool SurvivesZone, int Voters) StrengthOf(List<PlacementNode> voters, int size) => (
        voters.TrueForAll(lost => voters.FindAll(voter => voter.Region != lost.Region).Count > size / 2) && voters.Count > size / 2,
        voters.TrueForAll(lost => voters.FindAll(voter => !voter.SharesZoneWith(lost)).Count > size / 2) && voters.Count > size / 2,
        voters.Count);

    // Regions with more zones come first, then by name. Each has its best node per zone.
    private static List<List<PlacementNode>> ByRegion(List<PlacementNode> pool, ReplicaSet today) =>
    [
        .. pool.Select(static node => node.Region).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)
            .Select(new ZoneChoice([.. pool], today, null).In).OrderByDescending(static zones => zones.Count),
    ];

    // One voter in each of three regions, then a second voter in regions with another zone, then further regions.
    private static List<PlacementNode> OverRegions(List<List<PlacementNode>> regions) => TakeOddNumber(
    [
        .. regions.Take(3).Select(static zones => zones[0]),
        .. regions.Take(3).Where(static zones => zones.Count > 1).Select(static zones => zones[1]),
        .. regions.Skip(3).Select(static zones => zones[0]),
    ]);

    private static List<PlacementNode> OverZones(List<PlacementNode> pool)
    {
        var voters = pool.DistinctBy(static node => (node.Region, node.Zone)).ToList();

        // With at most two zones, the range can still survive the loss of a node.
        return TakeOddNumber(voters.Count >= 3 ? voters : [.. voters.Union(pool).Take(3)]);
    }

    // An even number of voters survives no more failures than one fewer, and needs a larger quorum.
    private static List<PlacementNode> TakeOddNumber(List<PlacementNode> voters) =>
        voters.GetRange(0, voters.Count >= 5 ? 5 : voters.Count >= 3 ? 3 : 1);
}
