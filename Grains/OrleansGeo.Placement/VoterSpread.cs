namespace OrleansGeo.Placement;

/// <summary>
/// The rule that no failure may lift: voters are <i>spread</i> over regions if no region has a majority of them, and likewise over zones.
/// Then every write is on the disks of two regions, or of two zones. This depends only on where the voters are, not on which of them
/// answer. So a voter that is lost stays in the configuration if its replacement would give another region or zone the majority.
/// </summary>
internal static class VoterSpread
{
    /// <summary>Test builds only: one region or zone may get a majority of the voters when others are lost.</summary>
    public const string BugLowersGoal = "placement.lowers-goal";

    // Even sizes repair a range that has no voter in a third place, because a node that is down cannot become one.
    private static readonly int[] s_sizes = [5, 4, 3, 2];

    /// <summary>The highest goal, up to the given one, for which the voters are spread; null if one zone has a majority.</summary>
    public static SurvivalGoal? GoalOf(List<PlacementNode> voters, SurvivalGoal goal)
    {
        if (voters.Count == 0 || PlantedBug.Is(BugLowersGoal))
        {
            return null;
        }

        if (voters.TrueForAll(voter => CountBeside(voter, voters, goal) <= voters.Count / 2))
        {
            return goal;
        }

        return goal == SurvivalGoal.Region ? GoalOf(voters, SurvivalGoal.Zone) : null;
    }

    /// <summary>Chooses spread voters when only two regions, or two zones, have usable nodes. Returns null if there are none.</summary>
    /// <param name="usable">The nodes that may be voters, best first.</param>
    /// <param name="current">The current voters that are in permitted regions. Those that are lost or leaving fill the gaps.</param>
    /// <param name="goal">Whether to spread over regions or over zones.</param>
    public static List<PlacementNode>? Choose(List<PlacementNode> usable, IEnumerable<PlacementNode> current, SurvivalGoal goal)
    {
        if (PlantedBug.Is(BugLowersGoal))
        {
            return null;
        }

        // A leaving voter still answers, and one that was not decommissioned may return.
        var absent = current.Where(static voter => !voter.Keeps)
            .OrderBy(static voter => (voter.Status == NodeStatus.Dead, voter.IsDecommissioned, voter.Id)).ToList();
        foreach (var size in s_sizes)
        {
            var voters = new List<PlacementNode>(size);
            Add(voters, usable, size, goal);
            var hasQuorum = voters.Count > size / 2;
            if (size % 2 == 1)
            {
                Add(voters, absent, size, goal);
            }

            if (hasQuorum && voters.Count == size)
            {
                return voters;
            }
        }

        return null;
    }

    /// <summary>
    /// True if the nodes are in three regions, or three zones, so that the goal can be met when all of them run. A silent node does not
    /// count, because it may be joining just now.
    /// </summary>
    public static bool HasThreePlaces(IEnumerable<PlacementNode> nodes, SurvivalGoal goal) =>
        nodes.Where(static node => !node.IsDecommissioned && node.Status != NodeStatus.Silent)
            .DistinctBy(node => (node.Region, goal == SurvivalGoal.Zone ? node.Zone : null)).Count() >= 3;

    private static void Add(List<PlacementNode> voters, List<PlacementNode> candidates, int size, SurvivalGoal goal)
    {
        foreach (var node in candidates)
        {
            if (voters.Count < size && !voters.Contains(node) && CountBeside(node, voters, goal) < size / 2)
            {
                voters.Add(node);
            }
        }
    }

    private static int CountBeside(PlacementNode node, List<PlacementNode> voters, SurvivalGoal goal) =>
        voters.Count(voter => goal == SurvivalGoal.Region ? voter.Region == node.Region : voter.SharesZoneWith(node));
}
