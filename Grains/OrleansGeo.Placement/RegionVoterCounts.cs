namespace OrleansGeo.Placement;

/// <summary>The number of voters in a region.</summary>
internal readonly record struct VoterShare(string Region, int Voters, bool IsWitness);

/// <summary>
/// Decides how many voters each region gets:
/// <list type="bullet">
/// <item>to survive a zone: 3 in the home region;</item>
/// <item>to survive a region, with 3 regions: 2 in the home, 2 in one other, 1 in the third;</item>
/// <item>with 4 or more regions: 2 in the home, 1 in each of three others;</item>
/// <item>with a secondary region: 2 in the home, 2 in the secondary, 1 in a third;</item>
/// <item>with 2 regions and a witness region: 2 in each, and 1 witness.</item>
/// </list>
/// The other regions are chosen by their named order, then by distance from the home region. A region that has voters now wins over one
/// that is only slightly nearer, because measurements vary.
/// </summary>
internal static class RegionVoterCounts
{
    public static PlacementResult.Refused? Of(PlacementRequest request, ZoneChoice zones, out List<VoterShare> shares)
    {
        var needs = request.Needs;
        shares = [];
        if (!needs.Regions.Contains(needs.HomeRegion))
        {
            return new("home-outside-regions", $"the home region {needs.HomeRegion} is not one of the database's regions");
        }

        if (needs.Goal == SurvivalGoal.Zone)
        {
            shares.Add(new(needs.HomeRegion, 3, false));
            return null;
        }

        if (needs.Policy == PlacementPolicy.Restricted)
        {
            return new("region-goal-restricted",
                "surviving a region needs replicas outside the home region, which restricted placement forbids");
        }

        var others = Others(request);
        shares.Add(new(needs.HomeRegion, 2, false));
        if (needs.WitnessRegion is { } witness)
        {
            if (others.Count != 1 || needs.Regions.Contains(witness))
            {
                return new("witness-needs-two-regions", "a witness region belongs to a database of two regions and is a third one");
            }

            shares.Add(new(others[0], 2, false));
            shares.Add(new(witness, 1, true));
            return null;
        }

        if (others.Count < 2)
        {
            return new("too-few-regions", $"needs 3 regions, or 2 and a witness region; has {others.Count + 1}");
        }

        AddOthers(needs, zones, others, shares);
        return null;
    }

    /// <summary>The regions other than the home region, in the order in which they get voters.</summary>
    public static List<string> Others(PlacementRequest request)
    {
        var needs = request.Needs;
        var others = needs.Regions.Where(region => region != needs.HomeRegion).Distinct(StringComparer.Ordinal).ToList();

        // With two other regions, both have voters. Prefer the current one with more voters, because it is first in line for the lease.
        var last = others.Count == 2 ? others.Max(other => CurrentRank(request, other)) : int.MaxValue;
        return
        [
            .. others.OrderBy(region => NamedOrder(needs, region))
                .ThenBy(region => Distance(request, region, IsCurrent(region)))
                .ThenByDescending(IsCurrent)
                .ThenBy(static region => region, StringComparer.Ordinal),
        ];

        bool IsCurrent(string region) => CurrentRank(request, region) < last;
    }

    /// <summary>Preferred regions of the leaseholder: the home, then the named failover regions, then those with most voters.</summary>
    public static ImmutableArray<string> Preferences(PlacementRequest request, List<VoterShare> shares)
    {
        var home = request.Needs.HomeRegion;
        var rest = shares.FindAll(share => !share.IsWitness && !string.Equals(share.Region, home, StringComparison.Ordinal));
        rest.Sort((a, b) =>
        {
            var order = CompareRank(request.Needs, a, b);
            order = order != 0 ? order : CurrentRank(request, a.Region).CompareTo(CurrentRank(request, b.Region));
            return order != 0 ? order : request.Rtts.CompareDistance(home, a.Region, b.Region);
        });
        SortByDistance(request, rest);
        return [home, .. rest.ConvertAll(static share => share.Region)];
    }

    /// <summary>True if the region was named by the user to take over when the home region is lost.</summary>
    public static bool IsNamed(RangeNeeds needs, string region) => NamedOrder(needs, region) != int.MaxValue;

    private static void AddOthers(RangeNeeds needs, ZoneChoice zones, List<string> others, List<VoterShare> shares)
    {
        var secondary = needs.SecondaryRegion is { } named && others.Contains(named) ? named : null;
        if (secondary is not null)
        {
            shares.Add(new(secondary, 2, false));
            others.Remove(secondary);
            shares.Add(new(FirstWith(zones, others, 1), 1, false));
        }
        else if (others.Count == 2)
        {
            // The first region gets the second voter, unless it has one zone and the other has two: the goal comes before distance.
            var doubled = FirstWith(zones, others, 2);
            shares.Add(new(doubled, 2, false));
            others.Remove(doubled);
            shares.Add(new(others[0], 1, false));
        }
        else
        {
            for (var i = 0; i < 3; i++)
            {
                var next = FirstWith(zones, others, 1);
                shares.Add(new(next, 1, false));
                others.Remove(next);
            }
        }
    }

    private static string FirstWith(ZoneChoice zones, List<string> regions, int count) =>
        regions.Find(region => zones.In(region).Count >= count) ?? regions[0];

    // The distance from the home region, for comparisons only. A region that was chosen before counts as a quarter nearer, and as nearest
    // if it has no measurement. So a choice, once made, is made again.
    private static long Distance(PlacementRequest request, string region, bool isCurrent) =>
        request.Rtts.Between(request.Needs.HomeRegion, region) is { } micros ? micros * (isCurrent ? 3 : 4)
        : isCurrent ? 0
        : long.MaxValue;

    // The list is in the current order. Swap two neighbours only if the second is nearer by more than a quarter.
    private static void SortByDistance(PlacementRequest request, List<VoterShare> shares)
    {
        var (home, changed) = (request.Needs.HomeRegion, true);
        while (changed)
        {
            changed = false;
            for (var i = 0; i + 1 < shares.Count; i++)
            {
                var (first, second) = (request.Rtts.Between(home, shares[i].Region), request.Rtts.Between(home, shares[i + 1].Region));
                if (CompareRank(request.Needs, shares[i], shares[i + 1]) == 0 && second * 4 < first * 3)
                {
                    (shares[i], shares[i + 1]) = (shares[i + 1], shares[i]);
                    changed = true;
                }
            }
        }
    }

    private static int CompareRank(RangeNeeds needs, VoterShare a, VoterShare b)
    {
        var order = NamedOrder(needs, a.Region).CompareTo(NamedOrder(needs, b.Region));
        return order != 0 ? order : b.Voters.CompareTo(a.Voters);
    }

    private static int NamedOrder(RangeNeeds needs, string region)
    {
        var named = needs.Failover.IndexOf(region);
        return named >= 0 ? named : string.Equals(region, needs.SecondaryRegion, StringComparison.Ordinal) ? needs.Failover.Length
            : int.MaxValue;
    }

    private static int CurrentRank(PlacementRequest request, string region)
    {
        var place = request.PreferencesToday.IndexOf(region);
        return place < 0 ? int.MaxValue : place;
    }
}
