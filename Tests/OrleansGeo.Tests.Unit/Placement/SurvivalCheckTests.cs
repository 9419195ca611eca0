using OrleansGeo.Placement;

namespace OrleansGeo.Tests.Unit.Placement;

/// <summary>
/// The survivable losses, derived from the locations of voters. Voters are written as region/zone, with ! if they are down.
/// </summary>
public sealed class SurvivalCheckTests
{
    private static readonly string[] s_regions = ["east", "europe", "west"];

    public static TheoryData<string, SurvivalGoal, string, string> Cases => new()
    {
        { "e/a e/b e/c", SurvivalGoal.Zone, "node zone europe west", "region east" },
        { "e/a e/a e/b", SurvivalGoal.Zone, "node europe west GOAL", "zone a of east|region east" },
        { "e/a", SurvivalGoal.Zone, "europe west GOAL", "node n1|zone a of east|region east" },
        { "e/a e/b w/a w/b u/a", SurvivalGoal.Region, "node zone region east europe west", "" },
        { "e/a! e/b w/a w/b u/a", SurvivalGoal.Region, "node zone east europe GOAL", "region west" },
        { "e/a! e/b! w/a w/b u/a", SurvivalGoal.Region, "east GOAL",
            "node n3|node n4|node n5|zone a of europe|zone a of west|zone b of west|region europe|region west" },
        { "e/a! e/b! e/c", SurvivalGoal.Zone, "GOAL", "nothing" },
    };

    [Theory]
    [MemberData(nameof(Cases))]
    public void Survivable_losses_follow_from_the_locations_of_voters(string voters, SurvivalGoal goal, string survives, string blocked)
    {
        var report = SurvivalCheck.Evaluate("x", [Range(1, voters, goal)], s_regions, node => node.ToString());
        var words = new List<string>();
        words.AddRange(report.AnyNode ? ["node"] : []);
        words.AddRange(report.AnyZone ? ["zone"] : []);
        words.AddRange(report.AnyRegion ? ["region"] : []);
        words.AddRange(report.Regions);
        words.AddRange(report.GoalsMet ? [] : ["GOAL"]);
        Assert.Equal(survives, string.Join(' ', words));
        Assert.Equal(blocked, string.Join('|', report.Shortfalls.Select(shortfall => shortfall.Loss)));
    }

    [Fact]
    public void A_truncated_witness_log_means_that_no_region_loss_is_survived()
    {
        var range = Range(1, "e/a e/b w/a w/b u/a", SurvivalGoal.Region) with { IsWitnessLogTruncated = true };
        var report = SurvivalCheck.Evaluate("x", [range], s_regions, node => node.ToString());
        Assert.Equal((true, true, false, false), (report.AnyNode, report.AnyZone, report.AnyRegion, report.GoalsMet));
        Assert.Contains("witness", report.Shortfalls[0].Reason);
    }

    [Fact]
    public void Several_ranges_survive_only_what_each_one_survives()
    {
        var report = SurvivalCheck.Evaluate(
            "x",
            [
                Range(1, "e/a e/b e/c", SurvivalGoal.Zone), Range(2, "w/a w/b w/c", SurvivalGoal.Zone),
                Range(3, "w/a w/b w/c", SurvivalGoal.Region),
            ],
            s_regions, node => node.ToString());
        Assert.Equal((true, true, false, false), (report.AnyNode, report.AnyZone, report.AnyRegion, report.GoalsMet));
        Assert.Equal(["europe"], report.Regions);
        Assert.Equal(
            [
                new("region west", 2, "t2", 2, true, "0 of 3 voters would be left, and 2 are needed"),
                new("region east", 1, "t1", 1, false, "0 of 3 voters would be left, and 2 are needed"),
            ],
            report.Shortfalls);
    }

    [Fact]
    public void A_joint_configuration_survives_only_with_both_majorities()
    {
        var joint = Range(1, "e/a e/b e/c", SurvivalGoal.Zone) with { Outgoing = Range(1, "w/a w/b w/c", SurvivalGoal.Zone).Voters };
        Assert.Equal(["europe"], SurvivalCheck.Evaluate("x", [joint], s_regions, node => node.ToString()).Regions);
    }

    private static SurvivalRange Range(long id, string voters, SurvivalGoal goal) => new(
        new(id), $"t{id}", goal, [.. voters.Split(' ').Select((voter, i) => Place(i + 1, voter))], []);

    private static VoterPlace Place(int node, string voter) => new(
        new(node), voter[0] switch { 'e' => "east", 'w' => "west", _ => "europe" }, voter[2].ToString(), !voter.EndsWith('!'));
}
