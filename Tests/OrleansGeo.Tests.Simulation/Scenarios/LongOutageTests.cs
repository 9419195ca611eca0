using OrleansGeo.Consensus;
using OrleansGeo.Hosting;
using OrleansGeo.Placement;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>A region is away for so long that its nodes count as dead. No other region gets a majority of the voters.</summary>
public sealed class LongOutageTests
{
    private const long DeadMs = 4_000;
    private const string West = "us-west1";
    private const string Europe = "europe-west1";
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(30));
    private readonly ScenarioHost _host = new(52, options => options with { TimeUntilDeadMicros = DeadMs * 1000 }, syncMicros: 200);

    [Fact]
    [ShowsPlantedBug(VoterSpread.BugLowersGoal, "on disks of region")]
    public void A_table_survives_the_loss_of_its_home_after_a_long_outage_of_another_region()
    {
        _host.Cluster.Goals = new(_host.Cluster);
        LoseForLong(Europe);
        Assert.Equal("2 2 1", VotersOf(ScenarioHost.Regional));
        Ok(_host.Write(1, ScenarioHost.Regional, "k", "during"));
        var survival = Ok(_host.Ask(1, static store => store.GetSurvivalAsync(s_patient, default)));
        Assert.Equal((true, false), (survival.System.AnyZone, survival.System.AnyRegion));

        _host.Crash(ScenarioHost.NodesOf(ScenarioHost.Home));
        _host.Restart(ScenarioHost.NodesOf(Europe));
        _host.RunFor(5_000);
        Assert.Equal("during", Ok(_host.Read(4, ScenarioHost.Regional, "k", options: s_patient)).Row["v"].AsString());
    }

    [Fact]
    [Long]
    public void One_more_node_may_be_lost_during_the_outage()
    {
        LoseForLong(Europe);
        var another = _host.RangeOf(ScenarioHost.Regional).Configuration.Voters.First(
            voter => voter != _host.LeaseholderOf(ScenarioHost.Regional) && ScenarioHost.RegionOf(voter) == ScenarioHost.Home);
        _host.Crash([another]);
        Ok(_host.Write(4, ScenarioHost.Regional, "k", "after"));

        _host.Restart([.. ScenarioHost.NodesOf(Europe), another]);
        _host.RunUntil(() => _host.FirstMisplaced() is null, 60_000, "the ranges are not where they should be");
        Assert.Equal("after", Ok(_host.Read(7, ScenarioHost.Regional, "k")).Row["v"].AsString());
    }

    [Fact]
    [Long]
    public void A_region_gives_up_a_majority_that_an_earlier_version_gave_it()
    {
        var bug = PlantedBug.Active;
        PlantedBug.Active = VoterSpread.BugLowersGoal;
        LoseForLong(Europe);
        PlantedBug.Active = bug;
        Assert.Equal(("3 2 0", "3 2 0"), (VotersOf(ScenarioHost.Regional), VotersOf(SystemRange())));

        // An upgrade restarts the nodes.
        NodeId[] running = [.. ScenarioHost.NodesOf(ScenarioHost.Home), .. ScenarioHost.NodesOf(West)];
        _host.Crash(running);
        _host.Restart(running);
        _host.RunFor(DeadMs + 6_000);
        Assert.Equal(("2 2 0", "2 2 0"), (VotersOf(ScenarioHost.Regional), VotersOf(SystemRange())));
        Assert.Equal(SurvivalGoal.Region, SystemRange().Goal);

        _host.Restart(ScenarioHost.NodesOf(Europe));
        _host.RunUntil(() => _host.FirstMisplaced() is null, 60_000, "the ranges are not where they should be");
        Assert.Equal(5, SystemRange().Configuration.Voters.Length);
    }

    [Fact]
    [ShowsPlantedBug(PlacementSteps.BugLowersByOldView, "the range has lost its goal")]
    public void A_leader_that_missed_a_raised_goal_does_not_lower_it_again()
    {
        var table = ScenarioHost.Zonal;
        var home = ScenarioHost.NodesOf(ScenarioHost.Home);
        var leaders = home.Where(node => _host.NodeOf(node).Replicas[SystemKeys.RangeId].Leads).Append(_host.LeaseholderOf(table));
        var behind = home.Except(leaders).First();
        var asked = home.First(node => node != behind).Value;
        _host.Cluster.Net.Delays = message => message is Message { Kind: MessageKind.Append or MessageKind.SnapshotOffer } sent
            && sent.Range == SystemKeys.RangeId && sent.To == behind ? 3_600_000_000 : 0;
        _host.Begin(() => _host.StoreOf(new(asked))!.MoveTableAsync(table, new(Survive: new(SurvivalGoal.Region)), s_patient, default));
        _host.RunFor(3_000);
        var range = _host.NodeOf(behind).Replicas[_host.RangeOf(table).Id];
        Assert.Equal(SurvivalGoal.Region, range.Descriptor!.Goal);

        Ok(_host.Ask(asked, store => store.TransferLeaderAsync(range.Id.Value, $"{behind}", s_patient, default)));
        for (var ms = 0; ms < 3_000; ms += 50)
        {
            _host.RunFor(50);
            Assert.True(range.Descriptor.Goal == SurvivalGoal.Region, "the range has lost its goal");
        }
    }

    private void LoseForLong(string region)
    {
        _host.Crash(ScenarioHost.NodesOf(region));
        _host.RunFor(DeadMs + 4_000);
    }

    private RangeDescriptor SystemRange() => _host.Cluster.View.RangesByStart.Values.First(static range => range.Id == SystemKeys.RangeId);

    private string VotersOf(TableRef table) => VotersOf(_host.RangeOf(table));

    private static string VotersOf(RangeDescriptor range) => string.Join(
        ' ', ((string[])[ScenarioHost.Home, West, Europe]).Select(
            region => range.Configuration.Voters.Count(voter => ScenarioHost.RegionOf(voter) == region)));
}
