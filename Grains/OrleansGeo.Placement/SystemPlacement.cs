namespace OrleansGeo.Placement;

/// <summary>
/// Places system data with the strongest goal that the current nodes allow. With three or more regions: five voters, at most two per region
/// (2+2+1, or spread wider if regions have one zone each), so that any region may be lost; with too few zones for that, one voter in each
/// of three regions. With one or two regions: five or three voters in as many zones; with too few zones, three voters on three nodes;
/// otherwise one voter. Every other node is a non-voter, so each node can read the catalog locally.
/// <para>
/// Existing voters move only if the result is better spread (see <see cref="VoterSpread"/>) or survives more failures. No failure lowers
/// the goal. An operator lowers it from region to zone by decommissioning all nodes of the third region.
/// </para>
/// </summary>
internal static class SystemPlacement
{
    public static PlacementResult.Placed Place(
        ImmutableArray<PlacementNode> nodes, ReplicaSet today, ImmutableArray<string> preferencesToday)
    {
        var all = nodes.OrderBy(static node => node.Id).ToList();
        Invariant.Holds(all.Count > 0);
        var current = all.FindAll(node => today.Voters.Contains(node.Id));
        var goal = GoalOf(all, current);
        var voters = Strongest(all, today, current, goal);
        var isStaying = !today.Voters.IsEmpty && ((voters.Count == 1 && today.Voters.Length > 1)
            || StrengthOf(voters, voters.Count, goal).CompareTo(StrengthOf(current, today.Voters.Length, goal)) <= 0);
        if (isStaying)
        {
            voters = current;
        }

        var regions = voters.Select(static voter => voter.Region).Distinct(StringComparer.Ordinal).ToList();
        ImmutableArray<NodeId> ids = isStaying ? today.Voters : [.. voters.ConvertAll(static voter => voter.Id).Order()];
        return new(
            ids,
            [.. all.FindAll(node => !ids.Contains(node.Id)).ConvertAll(static node => node.Id)],
            [],
            [.. preferencesToday.Where(regions.Contains).Concat(regions).Distinct(StringComparer.Ordinal)])
        {
            Goal = GoalOf(all, voters),
            Missing = MissingFor(all, voters),
        };
    }

    // Voters that are spread over regions keep the region goal, also while the nodes of the third region are silent.
    private static SurvivalGoal GoalOf(List<PlacementNode> all, List<PlacementNode> voters)
    {
        var regions = all.Where(static node => !node.IsDecommissioned).DistinctBy(static node => node.Region).Count();
        var isSpread = VoterSpread.GoalOf(voters, SurvivalGoal.Region) == SurvivalGoal.Region;
        return (isSpread && regions >= 3) || VoterSpread.HasThreePlaces(all, SurvivalGoal.Region) ? SurvivalGoal.Region : SurvivalGoal.Zone;
    }

    private static string? MissingFor(List<PlacementNode> all, List<PlacementNode> voters)
    {
        if (voters.Exists(static voter => !voter.Keeps))
        {
            return "system data needs another node as a voter, in place of one that is lost or leaving";
        }

        var lacksRegion = GoalOf(all, voters) == SurvivalGoal.Region && voters.DistinctBy(static voter => voter.Region).Count() < 3;
        return lacksRegion ? "system data needs live nodes in three regions" : null;
    }

    // If no node is usable, the voters stay. A cluster that has never been seen alive treats all nodes as live.
    private static List<PlacementNode> Strongest(List<PlacementNode> all, ReplicaSet today, List<PlacementNode> current, SurvivalGoal goal)
    {
        var pool = all.FindAll(node => node.TakesNew || (node.Keeps && current.Contains(node)));
        if (pool.Count == 0 && current.Count > 0)
        {
            return current;
        }

        if (pool.Count == 0)
        {
            pool = all.ConvertAll(static node => node with { Status = NodeStatus.Live });
        }

        pool.Sort((a, b) => (!current.Contains(a), a.Id).CompareTo((!current.Contains(b), b.Id)));
        var regions = ByRegion(pool, today);
        if (regions.Count >= 3)
        {
            return OverRegions(regions);
        }

        List<PlacementNode> usable = [.. regions.SelectMany(static zones => zones).Union(pool)];
        if (goal == SurvivalGoal.Region && VoterSpread.Choose(usable, current, SurvivalGoal.Region) is { } overTwoRegions)
        {
            return overTwoRegions;
        }

        var lacksZone = regions.Sum(static zones => zones.Count) < 3
            && (VoterSpread.GoalOf(current, SurvivalGoal.Zone) is not null || VoterSpread.HasThreePlaces(all, SurvivalGoal.Zone));
        return (lacksZone ? VoterSpread.Choose(usable, current, SurvivalGoal.Zone) : null) ?? OverZones(pool);
    }

    // Compares the spread, then whether any region may be lost, then any zone, then the number of voters that stay.
    private static (SurvivalGoal? Spread, bool SurvivesRegion, bool SurvivesZone, int Voters) StrengthOf(
        List<PlacementNode> voters, int size, SurvivalGoal goal)
    {
        var kept = voters.FindAll(static voter => voter.Keeps);
        return (
            VoterSpread.GoalOf(voters, goal),
            kept.TrueForAll(lost => kept.FindAll(voter => voter.Region != lost.Region).Count > size / 2) && kept.Count > size / 2,
            kept.TrueForAll(lost => kept.FindAll(voter => !voter.SharesZoneWith(lost)).Count > size / 2) && kept.Count > size / 2,
            kept.Count);
    }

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
