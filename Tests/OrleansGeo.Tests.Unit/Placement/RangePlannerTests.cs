using FsCheck;
using FsCheck.Fluent;
using OrleansGeo.Placement;

namespace OrleansGeo.Tests.Unit.Placement;

/// <summary>The steps that move a range to its planned placement, and that it stays there.</summary>
public sealed class RangePlannerTests
{
    private static readonly string[] s_regions = ["r0", "r1", "r2", "r3", "r4"];

    [Fact]
    public void A_dead_voter_is_replaced_by_a_non_voter_that_caught_up()
    {
        var range = Make(new("r0", ["r0", "r1", "r2"], SurvivalGoal.Zone), perZone: 2);
        Assert.Null(range.Next());
        Assert.Equal("n1,n2,n3|n7,n13", $"{range.Replicas}");
        SetStatus(range, 2, NodeStatus.Silent);
        Assert.Null(range.Next());

        SetStatus(range, 2, NodeStatus.Dead);
        Assert.Equal("n1,n2,n3|n5,n7,n13", $"{TakeChange(range)}");
        Assert.Equal([new(5)], Assert.IsType<RangeStep.Wait>(range.Next()).For);
        range.Take(range.Next()!);
        Assert.Equal("n1,n3,n5|n7,n13", $"{TakeChange(range)}");
        Assert.Null(range.Next());

        // The node is back, but its replica was replaced.
        SetStatus(range, 2, NodeStatus.Live);
        Assert.Null(range.Next());
    }

    [Fact]
    public void A_leaving_leader_hands_over_before_the_voters_change()
    {
        var range = Make(new("r0", ["r0"], SurvivalGoal.Zone), perZone: 2);
        Assert.Equal(new(1), range.Leader);
        SetStatus(range, 1, NodeStatus.Leaving);
        TakeChange(range);
        range.Take(range.Next()!);
        Assert.Equal([new(2), new(3)], Assert.IsType<RangeStep.HandOver>(range.Next()).Heirs);
        range.Take(range.Next()!);
        Assert.Equal("n2,n3,n4|", $"{TakeChange(range)}");
        Assert.Null(range.Next());
    }

    [Fact]
    public void A_new_goal_is_declared_when_all_replicas_are_ready()
    {
        var range = Make(new("r0", ["r0", "r1", "r2"], SurvivalGoal.Zone));
        range.Needs = new("r1", ["r0", "r1", "r2"], SurvivalGoal.Region);
        Assert.Equal("n1,n2,n3|n4,n5,n7", $"{TakeChange(range)}");
        range.Take(range.Next()!);
        var declare = Assert.IsType<RangeStep.Declare>(range.Next());
        Assert.Equal((SurvivalGoal.Region, "r1"), (declare.Goal, declare.LeasePreferences[0]));
        range.Settle();
        Assert.Equal("n1,n2,n4,n5,n7|", $"{range.Replicas}");
    }

    [Fact]
    public void A_witness_joins_without_receiving_data()
    {
        var range = Make(new("r0", ["r0", "r1", "r2"], SurvivalGoal.Zone));
        range.Needs = new("r0", ["r0", "r1"], SurvivalGoal.Zone);
        range.Settle();
        range.Needs = new("r0", ["r0", "r1"], SurvivalGoal.Region, WitnessRegion: "r2");
        Assert.Equal("n1,n2,n3 witness n7|n4,n5,n7", $"{TakeChange(range)}");
        range.Settle();
        Assert.Equal("n1,n2,n4,n5,n7 witness n7|", $"{range.Replicas}");
    }

    [Fact]
    public void Voters_are_replaced_while_the_remaining_zones_allow_it()
    {
        var needs = new RangeNeeds("r0", ["r0", "r1", "r2"], SurvivalGoal.Region);
        var range = Make(needs);
        Assert.Equal("n1,n2,n4,n5,n7|", $"{range.Replicas}");
        foreach (var node in new[] { 4, 5, 6 })
        {
            SetStatus(range, node, NodeStatus.Dead);
        }

        range.Settle();
        Assert.Equal("n1,n2,n4,n7,n8|", $"{range.Replicas}");
        Assert.Equal("needs 1 zone in r1; has 0 live of 3", range.Wanted()!.Missing);

        // Only one zone of r2 is left. One vote there and two in the home region are still a majority.
        LoseNodes(range, static node => node.Id.Value is 8 or 9);
        Assert.Equal("n1,n2,n4,n7,n8|", $"{range.Replicas}");

        foreach (var node in range.Nodes)
        {
            SetStatus(range, node.Id.Value, NodeStatus.Live);
        }

        range.Settle();
        Assert.Null(GoalCheck.Evaluate(range.Places(range.Replicas), SurvivalGoal.Region));
        Assert.Null(range.Wanted()!.Missing);
    }

    [Fact]
    public void A_lost_zone_is_replaced_outside_the_home_region_if_allowed()
    {
        var free = Make(new("r0", ["r0", "r1"], SurvivalGoal.Zone));
        SetStatus(free, 3, NodeStatus.Dead);
        free.Settle();
        Assert.Equal("n1,n2,n4|", $"{free.Replicas}");
        SetStatus(free, 3, NodeStatus.Live);
        free.Settle();
        Assert.Equal("n1,n2,n3|n4", $"{free.Replicas}");

        var restricted = Make(new("r0", ["r0", "r1"], SurvivalGoal.Zone, PlacementPolicy.Restricted));
        SetStatus(restricted, 3, NodeStatus.Dead);
        Assert.Equal(0, restricted.Settle());
        Assert.Equal("needs 3 zones in r0; has 2 live of 3", restricted.Wanted()!.Missing);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_range_with_a_witness_keeps_the_voters_of_a_lost_region(int region)
    {
        var range = Make(new("r0", ["r0", "r1", "r2"], SurvivalGoal.Zone));
        range.Needs = new("r0", ["r0", "r1"], SurvivalGoal.Region, WitnessRegion: "r2");
        range.Settle();
        LoseNodes(range, node => node.Region == s_regions[region]);
        Assert.Equal("n1,n2,n4,n5,n7 witness n7|", $"{range.Replicas}");
    }

    [Fact]
    public void The_zones_that_are_left_share_the_votes_of_a_lost_one()
    {
        var table = Make(new("r0", ["r0"], SurvivalGoal.Zone), perZone: 2);
        foreach (var range in (PlannedRange[])[table, PlannedRange.OfSystem(table.Nodes)])
        {
            LoseNodes(range, static node => node.Zone == "z2");
            Assert.Equal("n1,n2,n3,n4,n5", string.Join(',', range.Replicas.Voters));
        }
    }

    [Theory]
    [InlineData(SurvivalGoal.Region, 1, new[] { 1, 2, 3, 4, 5 }, "n1,n2,n4,n5")]
    [InlineData(SurvivalGoal.Zone, 2, new[] { 1, 2, 4 }, "n1,n2,n4,n5")]
    public void A_majority_in_one_place_is_repaired_before_the_third_place_returns(
        SurvivalGoal goal, int perZone, int[] voters, string repaired)
    {
        var table = Make(new("r0", goal == SurvivalGoal.Zone ? ["r0"] : ["r0", "r1", "r2"], goal), perZone);
        foreach (var range in (PlannedRange[])[table, PlannedRange.OfSystem(table.Nodes)])
        {
            range.Misplace(voters);
            LoseNodes(range, node => goal == SurvivalGoal.Zone ? node.Zone == "z2" : node.Region == "r2");
            Assert.Equal((repaired, goal), (string.Join(',', range.Replicas.Voters), range.Goal));
        }
    }

    [Fact]
    public void System_data_keeps_the_region_goal_until_the_whole_third_region_is_decommissioned()
    {
        var range = PlannedRange.OfSystem(Make(new("r0", ["r0", "r1", "r2"], SurvivalGoal.Zone)).Nodes);
        LoseNodes(range, static node => node.Region == "r2");
        foreach (var lost in (int[])[7, 8, 9])
        {
            Assert.Equal((true, SurvivalGoal.Region), (range.IsSpread(range.Replicas, SurvivalGoal.Region), range.Goal));
            range.Nodes = [.. range.Nodes.Select(node => node.Id.Value == lost ? node with { IsDecommissioned = true } : node)];
            range.Settle();
        }

        Assert.Equal((SurvivalGoal.Zone, null), (range.Goal, range.Wanted()!.Missing));
    }

    [Fact]
    public void Failover_regions_get_leases_in_order_and_hold_the_outer_voters()
    {
        var needs = new RangeNeeds("r0", [.. s_regions], SurvivalGoal.Region);
        Assert.Equal(["r0", "r1", "r2", "r3"], Make(needs).Preferences);
        var named = Make(needs with { Failover = ["r4", "r2"] });
        Assert.Equal(["r0", "r4", "r2", "r1"], named.Preferences);
        Assert.Equal("n1,n2,n4,n7,n13|n10", $"{named.Replicas}");
    }

    [Fact]
    public void System_data_moves_only_to_improve_survival()
    {
        var range = PlannedRange.OfSystem([Node(1, 0, 0)]);
        range.Nodes = [Node(1, 0, 0), Node(2, 0, 1), Node(3, 0, 2)];
        Assert.Equal("n1|n2,n3", $"{TakeChange(range)}");
        range.Settle();
        Assert.Equal("n1,n2,n3|", $"{range.Replicas}");

        // Another region with only one zone does not improve survival.
        range.Nodes = range.Nodes.Add(Node(4, 1, 0));
        range.Settle();
        Assert.Equal("n1,n2,n3|n4", $"{range.Replicas}");
        range.Nodes = [.. range.Nodes, Node(5, 1, 1), Node(6, 2, 0)];
        range.Settle();
        Assert.Equal((5, SurvivalGoal.Region), (range.Replicas.Voters.Length, range.Goal));

        SetStatus(range, 1, NodeStatus.Dead);
        range.Settle();
        Assert.DoesNotContain(new(1), range.Replicas.Voters);
        Assert.Contains(new(1), range.Replicas.NonVoters);
    }

    [Fact]
    public void System_data_of_a_grown_cluster_is_as_strong_as_new() => Prop.ForAll(
        ArbMap.Default.ArbFor<byte[]>(),
        places =>
        {
            var nodes = places.Take(12).Prepend((byte)0).Select((place, i) => Node(i + 1, place % 4, place / 4 % 3)).ToImmutableArray();
            var range = PlannedRange.OfSystem([nodes[0]]);
            for (var grown = 2; grown <= nodes.Length; grown++)
            {
                range.Nodes = nodes[..grown];
                range.Settle();
            }

            var fresh = PlannedRange.OfSystem(nodes);
            Assert.Equal((fresh.Replicas.Voters.Length, fresh.Goal), (range.Replicas.Voters.Length, range.Goal));
            Assert.Equal(nodes.Length, range.Replicas.Voters.Length + range.Replicas.NonVoters.Length);
        }).QuickCheckThrowOnFailure();

    [Fact]
    [Long]
    public void Every_planned_step_is_safe_and_planning_ends() =>
        PlanningEnds().Check(Properties.Cases(10_000));

    [Fact]
    public void No_failure_gives_one_region_or_zone_a_majority() => PlanningEnds().Check(Properties.Cases(300));

    [Fact]
    public void The_last_voter_does_not_move_back_and_forth_between_regions() =>
        PlanningEnds().Check(Config.QuickThrowOnFailure.WithMaxTest(1).WithReplay(17026542649443290643, 3095915843349961707, 49));

    [Fact]
    public void A_second_voter_in_a_zone_stays_when_distances_change() =>
        PlanningEnds().Check(Config.QuickThrowOnFailure.WithMaxTest(1).WithReplay(1365982765840378902, 13486364995005812581, 9));

    private static Property PlanningEnds() => Prop.ForAll(
        ArbMap.Default.ArbFor<byte[]>(),
        Arb.From(Gen.Choose(0, 1 << 20), Shrink),
        (changes, shape) =>
        {
            var prng = new Prng((ulong)shape);
            var regions = 1 + prng.Below(5);
            ImmutableArray<PlacementNode> nodes = [.. Enumerable.Range(1, 3 + prng.Below(24))
                .Select(i => Node(i, prng.Below(regions), prng.Below(4)) with { Replicas = prng.Below(3) })];
            if (PlannedRange.Make(nodes, Rtts(prng), Needs(prng, regions)) is not { } range)
            {
                return;
            }

            var system = PlannedRange.OfSystem(nodes);
            foreach (var change in changes)
            {
                ChangeCluster(range, change, prng, regions);
                system.Nodes = range.Nodes;
                system.Settle();
                if (prng.Chance(0.5) && range.Next() is { } step)
                {
                    range.Take(step);
                }
                else
                {
                    range.Settle();
                }
            }

            range.Settle();
            AssertStaysAtRest(range, prng);
        });

    // Neither changed latencies, nor the order of nodes, nor counts of replicas may move a range.
    private static void AssertStaysAtRest(PlannedRange range, Prng prng)
    {
        var shuffled = range.Nodes.Select(node => node with { Replicas = node.Replicas + prng.Below(4) }).ToArray();
        prng.Shuffle<PlacementNode>(shuffled);
        range.Nodes = [.. shuffled];
        AssertRests(range);
        range.Rtts = RegionRtts.Unknown;
        AssertRests(range);
    }

    private static void AssertRests(PlannedRange range)
    {
        var nodes = range.Nodes.Select(static node => $"{node.Id} {node.Region}{node.Zone} {node.Status}");
        Assert.True(range.Next() is null, $"{range.Next()} of {range.Replicas}; {range.Needs}; {string.Join(", ", nodes)}");
    }

    private static void ChangeCluster(PlannedRange range, byte what, Prng prng, int regions)
    {
        var node = range.Nodes[what % range.Nodes.Length];
        switch (what / 32)
        {
            case < 3:
                SetStatus(range, node.Id.Value, NodeStatus.Live);
                break;
            case 3:
                SetStatus(range, node.Id.Value, NodeStatus.Silent);
                break;
            case 4:
                SetStatus(range, node.Id.Value, prng.Chance(0.5) ? NodeStatus.Draining : NodeStatus.Leaving);
                break;
            case 5:
                var reach = what % 4;
                SetStatus(
                    range,
                    other => reach switch { 0 => other.Region == node.Region, 1 => other.SharesZoneWith(node), _ => other.Id == node.Id },
                    NodeStatus.Dead);
                break;
            case 6:
                range.Nodes = range.Nodes.Add(Node(range.Nodes.Length + 1, prng.Below(regions), prng.Below(4)));
                break;
            default:
                range.Needs = Needs(prng, regions);
                break;
        }
    }

    private static IEnumerable<int> Shrink(int shape) => shape > 0 ? [shape / 2, shape - 1] : [];

    private static RangeNeeds Needs(Prng prng, int regions)
    {
        var isRegionGoal = prng.Chance(0.5);
        var home = prng.Below(regions);
        return new(
            s_regions[home],
            [.. s_regions.Take(regions)],
            isRegionGoal ? SurvivalGoal.Region : SurvivalGoal.Zone,
            !isRegionGoal && prng.Chance(0.3) ? PlacementPolicy.Restricted : PlacementPolicy.Default,
            isRegionGoal && regions > 1 && prng.Chance(0.3) ? s_regions[(home + 1) % regions] : null);
    }

    private static RegionRtts Rtts(Prng prng)
    {
        var rtts = RegionRtts.Unknown;
        foreach (var a in s_regions)
        {
            foreach (var b in s_regions.Where(b => string.CompareOrdinal(a, b) < 0))
            {
                rtts = rtts.With(a, b, prng.Between(10_000, 200_000));
            }
        }

        return rtts;
    }

    private static PlannedRange Make(RangeNeeds needs, int perZone = 1)
    {
        var nodes = needs.Regions.SelectMany((_, region) => Enumerable.Range(0, 3 * perZone).Select(i => (region, zone: i % 3)));
        var rtts = RegionRtts.Unknown;
        for (var i = 0; i < s_regions.Length; i++)
        {
            for (var j = i + 1; j < s_regions.Length; j++)
            {
                rtts = rtts.With(s_regions[i], s_regions[j], 50_000 * j);
            }
        }

        return PlannedRange.Make([.. nodes.Select((at, i) => Node(i + 1, at.region, at.zone))], rtts, needs)!;
    }

    private static PlacementNode Node(int id, int region, int zone) => new(new(id), s_regions[region], $"z{zone}", NodeStatus.Live, 0);

    private static void SetStatus(PlannedRange range, int node, NodeStatus status) =>
        SetStatus(range, other => other.Id.Value == node, status);

    private static void SetStatus(PlannedRange range, Func<PlacementNode, bool> which, NodeStatus status) =>
        range.Nodes = [.. range.Nodes.Select(node => which(node) ? node with { Status = status } : node)];

    private static void LoseNodes(PlannedRange range, Func<PlacementNode, bool> which)
    {
        SetStatus(range, which, NodeStatus.Dead);
        range.Settle();
    }

    private static ReplicaSet TakeChange(PlannedRange range)
    {
        var change = Assert.IsType<RangeStep.Change>(range.Next());
        range.Take(change);
        return change.Target;
    }
}
