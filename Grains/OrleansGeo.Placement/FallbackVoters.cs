namespace OrleansGeo.Placement;

/// <summary>
/// Places the voters of an existing range when its goal can no longer be met. In this order:
/// <list type="number">
/// <item>a separate zone in another region that may hold the range, without exceeding the limit per region;</item>
/// <item>for the region goal, three voters in three regions;</item>
/// <item>the two regions or zones that are left, so that neither has a majority (see <see cref="VoterSpread"/>);</item>
/// <item>as many zones as there are, and then a second node in a zone. The caller uses this only if the current voters are no better
/// spread, as in a small cluster or after a quorum recovery.</item>
/// </list>
/// </summary>
internal static class FallbackVoters
{
    private const int Fewest = 3;

    /// <summary>Completes the voters. Returns false if there are too few places; the current voters should then stay.</summary>
    public static bool Fill(PlacementRequest request, ZoneChoice zones, List<PlacementNode> voters, int wanted)
    {
        List<string> order = [request.Needs.HomeRegion];
        if (request.Needs.Policy != PlacementPolicy.Restricted)
        {
            order.AddRange(RegionVoterCounts.Others(request));
        }

        var isRegionGoal = request.Needs.Goal == SurvivalGoal.Region;
        AddZones(zones, order, voters, wanted, isRegionGoal ? (wanted - 1) / 2 : wanted);
        if (isRegionGoal && voters.DistinctBy(static voter => voter.Region).Count() < Fewest)
        {
            if (TrySpread(request, zones, order, voters, SurvivalGoal.Region))
            {
                return true;
            }

            AddZones(zones, order, voters, wanted, wanted);
        }

        if (voters.Count >= Fewest)
        {
            if (voters.Count < wanted)
            {
                Reduce(request.Needs, zones, order, voters);
            }

            return true;
        }

        if (MustSpreadOverZones(request, order) && TrySpread(request, zones, order, voters, SurvivalGoal.Zone))
        {
            return true;
        }

        voters.AddRange([.. UsableNodes(zones, order).Except(voters).Take(Fewest - voters.Count)]);
        return voters.Count >= Fewest;
    }

    // Current voters come first, in any region: the order of the regions changes with the measured distances.
    private static IEnumerable<PlacementNode> UsableNodes(ZoneChoice zones, List<string> order) =>
        order.SelectMany(zones.Ranked).OrderByDescending(zones.IsCurrentVoter);

    // A range that has never had three zones gets three voters, so that it at least survives the loss of a node.
    private static bool MustSpreadOverZones(PlacementRequest request, List<string> order) =>
        request.Today is not null && (VoterSpread.GoalOf(request.CurrentVoters(), SurvivalGoal.Zone) is not null
            || VoterSpread.HasThreePlaces(request.Nodes.Where(node => order.Contains(node.Region)), SurvivalGoal.Zone));

    private static bool TrySpread(
        PlacementRequest request, ZoneChoice zones, List<string> order, List<PlacementNode> voters, SurvivalGoal goal)
    {
        // A range has at most one witness, so a lost one stays only if there is no other.
        var witnessRegion = request.Needs.WitnessRegion;
        var hasWitness = voters.Exists(voter => voter.Region == witnessRegion);
        var current = request.CurrentVoters().FindAll(voter => request.Today!.Witnesses.Contains(voter.Id)
            ? !hasWitness && (voter.Region == witnessRegion || order.Contains(voter.Region))
            : order.Contains(voter.Region));
        if (VoterSpread.Choose([.. voters.Union(UsableNodes(zones, order))], current, goal) is not { } spread)
        {
            return false;
        }

        voters.Clear();
        voters.AddRange(spread);
        return true;
    }

    // Current voters come first, in any region.
    private static void AddZones(ZoneChoice zones, List<string> order, List<PlacementNode> voters, int wanted, int perRegionMax)
    {
        AddZones(zones, order, voters, wanted, perRegionMax, zones.IsCurrentVoter);
        AddZones(zones, order, voters, wanted, perRegionMax, static _ => true);
    }

    private static void AddZones(
        ZoneChoice zones, List<string> order, List<PlacementNode> voters, int wanted, int perRegionMax, Func<PlacementNode, bool> where)
    {
        foreach (var region in order)
        {
            foreach (var node in zones.In(region))
            {
                var here = voters.FindAll(voter => string.Equals(voter.Region, region, StringComparison.Ordinal));
                if (where(node) && voters.Count < wanted && here.Count < perRegionMax && !here.Exists(node.SharesZoneWith))
                {
                    voters.Add(node);
                }
            }
        }
    }

    // Four voters survive no more failures than three, and need a larger quorum. The home and the named regions keep their voters first,
    // then come the current voters. A witness region comes last.
    private static void Reduce(RangeNeeds needs, ZoneChoice zones, List<string> order, List<PlacementNode> voters)
    {
        var ranked = new List<(int Turn, int Rank, bool IsNew, int Place, PlacementNode Voter)>();
        for (var i = 0; i < voters.Count; i++)
        {
            var voter = voters[i];
            var turn = voters.GetRange(0, i).FindAll(other => string.Equals(other.Region, voter.Region, StringComparison.Ordinal)).Count;
            var region = order.IndexOf(voter.Region);
            var rank = region < 0 ? int.MaxValue : region == 0 || RegionVoterCounts.IsNamed(needs, voter.Region) ? region : order.Count;
            ranked.Add((turn, rank, !zones.IsCurrentVoter(voter), region, voter));
        }

        ranked.Sort(static (a, b) => (a.Turn, a.Rank, a.IsNew, a.Place).CompareTo((b.Turn, b.Rank, b.IsNew, b.Place)));
        voters.Clear();
        voters.AddRange(ranked.GetRange(0, Fewest).ConvertAll(static entry => entry.Voter));
    }
}
