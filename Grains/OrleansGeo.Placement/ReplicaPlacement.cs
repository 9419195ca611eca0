namespace OrleansGeo.Placement;

/// <summary>
/// Places the replicas of a range, from its requirements and the current nodes; <see cref="RegionVoterCounts"/> has the rules. Pure and
/// total: the same input gives the same result, whatever the order of the nodes. Every choice is decided by the node id at last.
/// <para>
/// A new range is refused if its goal cannot be met. An existing range gets the best placement available, with a note of what is missing
/// (see <see cref="FallbackVoters"/>). Among equally good nodes its replicas stay where they are. A cluster of one or two zones cannot meet
/// any goal, so there a new range also gets the best placement available: developers work with one node, and the range gets its other
/// replicas when nodes join.
/// </para>
/// </summary>
internal static class ReplicaPlacement
{
    // The number of zones that the zone goal needs.
    private const int FewestZones = 3;

    /// <summary>True if a cluster has too few zones for any goal, even with all its nodes.</summary>
    public static bool IsSmall(ImmutableArray<PlacementNode> nodes) =>
        nodes.DistinctBy(static node => (node.Region, node.Zone)).Count() < FewestZones;

    /// <summary>Places one range.</summary>
    public static PlacementResult Place(PlacementRequest request)
    {
        var zones = new ZoneChoice(request.Nodes, request.Today ?? ReplicaSet.Empty, request.Move);
        if (RegionVoterCounts.Of(request, zones, out var shares) is { } refused)
        {
            return refused;
        }

        var (voters, witnesses) = (new List<PlacementNode>(5), new List<NodeId>(1));
        var missing = new List<string>();
        var wanted = 0;
        foreach (var (region, count, isWitness) in shares)
        {
            wanted += count;
            var chosen = zones.In(region);
            if (chosen.Count < count)
            {
                missing.Add(Shortage(request.Nodes, region, count, chosen.Count));
            }

            for (var i = 0; i < Math.Min(count, chosen.Count); i++)
            {
                voters.Add(chosen[i]);
                if (isWitness)
                {
                    witnesses.Add(chosen[i].Id);
                }
            }
        }

        if (request.Today is { } today && voters.Count < wanted
            && (!FallbackVoters.Fill(request, zones, voters, wanted) || IsWeaker(request, voters)))
        {
            return KeepCurrent(request, today, shares, missing);
        }

        // A lost witness that keeps its vote stays a witness.
        witnesses.AddRange(request.Today?.Witnesses.Where(witness => voters.Exists(voter => voter.Id == witness && !voter.Keeps)) ?? []);
        var isSmall = IsSmall(request.Nodes);
        if (request.Today is null && isSmall && voters.Count > 0 && !FallbackVoters.Fill(request, zones, voters, wanted))
        {
            // Two voters stop when either is lost. A single voter stops only when it is lost itself.
            voters.RemoveRange(1, voters.Count - 1);
        }

        var nonVoters = NonVoters(request, zones, voters, shares, missing);
        if (missing.Count > 0 && request.Today is null && (!isSmall || voters.Count == 0))
        {
            return new PlacementResult.Refused("goal-cannot-be-met", string.Join("; and ", missing));
        }

        nonVoters.Sort();
        return new PlacementResult.Placed(
            [.. voters.ConvertAll(static voter => voter.Id).Order()], [.. nonVoters],
            [.. witnesses.FindAll(witness => voters.Exists(voter => voter.Id == witness))],
            RegionVoterCounts.Preferences(request, shares))
        {
            Goal = request.Needs.Goal,
            IsGlobal = request.Needs.IsGlobal,
            Missing = missing.Count == 0 ? null : string.Join("; and ", missing),
        };
    }

    /// <summary>Places a new range on live nodes. Nodes that are down also get replicas if the range then has more voters.</summary>
    /// <param name="request">The range, and the nodes with their current status.</param>
    /// <param name="all">The same nodes as if all were live.</param>
    public static PlacementResult PlaceNew(PlacementRequest request, ImmutableArray<PlacementNode> all)
    {
        var result = Place(request);
        if (result is PlacementResult.Placed { Missing: null })
        {
            return result;
        }

        var withAll = Place(request with { Nodes = all });
        return VotersOf(result) > 0 && VotersOf(withAll) <= VotersOf(result) ? result : withAll;

        static int VotersOf(PlacementResult result) => result is PlacementResult.Placed placed ? placed.Voters.Length : 0;
    }

    /// <summary>Places system data with the strongest goal that the current nodes allow; see <see cref="SystemPlacement"/>.</summary>
    public static PlacementResult.Placed System(
        ImmutableArray<PlacementNode> nodes, ReplicaSet? today = null, ImmutableArray<string> preferencesToday = default) =>
        SystemPlacement.Place(nodes, today ?? ReplicaSet.Empty, preferencesToday.IsDefault ? [] : preferencesToday);

    // True if the new voters are less spread than the current ones, or if only the current ones meet the goal.
    private static bool IsWeaker(PlacementRequest request, List<PlacementNode> voters)
    {
        var (current, goal) = (request.CurrentVoters(), request.Needs.Goal);
        return Nullable.Compare(VoterSpread.GoalOf(voters, goal), VoterSpread.GoalOf(current, goal)) < 0
            || (MeetsGoal(current, goal) && !MeetsGoal(voters, goal));
    }

    private static bool MeetsGoal(List<PlacementNode> voters, SurvivalGoal goal) => GoalCheck.Evaluate(
        voters.ConvertAll(static voter => new VoterPlace(voter.Id, voter.Region, voter.Zone, Live: voter.Status != NodeStatus.Dead)),
        goal) is null;

    // No node offers a better placement. Keep the current one: nodes that are silent or lost may return.
    private static PlacementResult.Placed KeepCurrent(
        PlacementRequest request, ReplicaSet today, List<VoterShare> shares, List<string> missing) =>
        new(today.Voters, today.NonVoters, today.Witnesses, RegionVoterCounts.Preferences(request, shares))
        {
            Goal = request.Needs.Goal,
            IsGlobal = request.Needs.IsGlobal,
            Missing = string.Join("; and ", missing),
        };

    private static string Shortage(ImmutableArray<PlacementNode> nodes, string region, int needed, int live)
    {
        var zones = nodes.Where(node => node.Region == region).DistinctBy(static node => node.Zone).Count();
        var text = $"needs {needed} {(needed == 1 ? "zone" : "zones")} in {region}; has {live}";
        return zones > live ? $"{text} live of {zones}" : text;
    }

    private static List<NodeId> NonVoters(
        PlacementRequest request, ZoneChoice zones, List<PlacementNode> voters, List<VoterShare> shares, List<string> missing)
    {
        var nonVoters = new List<NodeId>();
        if (request.Needs.Policy == PlacementPolicy.Restricted)
        {
            return nonVoters;
        }

        foreach (var region in new SortedSet<string>(request.Needs.Regions, StringComparer.Ordinal))
        {
            if (voters.Exists(voter => string.Equals(voter.Region, region, StringComparison.Ordinal)))
            {
                continue;
            }

            var follower = zones.FollowerIn(region);
            var node = follower ?? NodeInDeadRegion(request, region);
            if (node is not null)
            {
                nonVoters.Add(node.Id);
            }

            var isNamed = shares.Exists(share => string.Equals(share.Region, region, StringComparison.Ordinal));
            if (follower is null && !isNamed && (request.Today is not null || node is null))
            {
                missing.Add($"needs a node in {region}; has none{(node is null ? "" : " that stays")}");
            }
        }

        return nonVoters;
    }

    // If a whole region is down, place its replica on a node that is down, or keep the existing one. It catches up when the region returns,
    // and no goal depends on it.
    private static PlacementNode? NodeInDeadRegion(PlacementRequest request, string region) => request.Nodes
        .Where(node => node.Region == region && (request.Today?.Has(node.Id) ?? true))
        .MinBy(static node => (node.Replicas, node.Id));
}
