using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Databases and tables can be created while a region is down. That region gets its replicas when it returns.</summary>
public sealed class CreatingDuringOutageTests
{
    private const string Lost = "europe-west1";
    private const long DeadMs = 10_000;
    private static readonly ImmutableArray<string> s_regions = [ScenarioHost.Home, "us-west1", Lost];
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(30));
    private readonly ScenarioHost _host = new(81, options => options with { TimeUntilDeadMicros = DeadMs * 1000 }, syncMicros: 200);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_new_table_works_during_an_outage_and_gets_its_replicas_afterwards(bool isDead)
    {
        _host.Crash(ScenarioHost.NodesOf(Lost));
        _host.RunFor(isDead ? DeadMs + 5_000 : 0);
        CreateDatabase(new("survivor", ScenarioHost.Home, s_regions, SurvivalGoal.Region));
        CreateDatabase(new("zonal", ScenarioHost.Home, s_regions));
        CreateDatabase(new("restricted", ScenarioHost.Home, s_regions, Placement: PlacementPolicy.Restricted));
        CreateDatabase(new("pair", ScenarioHost.Home, [ScenarioHost.Home, "us-west1"], SurvivalGoal.Region, WitnessRegion: Lost));
        CreateDatabase(new("grouped", ScenarioHost.Home, s_regions, SurvivalGoal.Region) { SuperRegions = [new("all", s_regions)] });
        TableRef[] available =
        [
            Create("survivor", "regional", new TableLocality.Regional()),
            Create("survivor", "by_row", new TableLocality.RegionalByRow("region")),
            Create("survivor", "global", new TableLocality.Global()),
            Create("survivor", "abroad", new TableLocality.Regional(Lost)),
            Create("zonal", "global", new TableLocality.Global()),
            Create("pair", "regional", new TableLocality.Regional()),
            Create("grouped", "regional", new TableLocality.Regional()),
        ];
        TableRef[] waiting =
        [
            Create("zonal", "by_row", new TableLocality.RegionalByRow("region")),
            Create("zonal", "abroad", new TableLocality.Regional(Lost)),
            Create("restricted", "by_row", new TableLocality.RegionalByRow("region")),
        ];
        Assert.All(available, table => Ok(_host.Write(1, table, "k", "during", s_patient)));

        // The only voters of this table are down, as with tables that existed before the outage.
        Assert.Equal("quorum-unavailable", _host.Write(1, waiting[1], "k", "no").Error?.Code);

        _host.Restart(ScenarioHost.NodesOf(Lost));
        _host.RunUntil(() => Unmet() is null && _host.FirstMisplaced() is null, 60_000, $"not placed: {Unmet()} {_host.FirstMisplaced()}");
        Assert.All(available, table => Assert.Equal("during", Ok(_host.Read(7, table, "k")).Row["v"].AsString()));
        Assert.All(waiting, table => Ok(_host.Write(7, table, "k", "after", s_patient)));
    }

    [Fact]
    public void A_survival_goal_that_cannot_be_met_is_rejected_immediately()
    {
        _host.Crash(ScenarioHost.NodesOf(Lost));
        Assert.Equal(("too-few-regions", true), Refusal(new("few", ScenarioHost.Home, [ScenarioHost.Home, Lost], SurvivalGoal.Region)));
        Assert.Equal("unknown-region", Refusal(new("mars", ScenarioHost.Home, [ScenarioHost.Home, "mars"])).Code);
    }

    private (string? Code, bool IsQuick) Refusal(DatabaseSpec spec)
    {
        var (answer, ms) = _host.Measure(() => _host.Ask(1, store => store.CreateDatabaseAsync(spec, s_patient, CancellationToken.None)));
        return (answer.Error?.Code, ms < 1_000);
    }

    private void CreateDatabase(DatabaseSpec spec) =>
        Ok(_host.Ask(1, store => store.CreateDatabaseAsync(spec, s_patient, CancellationToken.None)));

    private TableRef Create(string database, string table, TableLocality locality)
    {
        var spec = new TableSpec(table, [new("k", DatumType.String), new("v", DatumType.String)], ["k"], locality);
        Ok(_host.Ask(4, store => store.CreateTableAsync(database, spec, s_patient, CancellationToken.None)));
        return new(database, table);
    }

    // Returns the shortfall of the first range that does not meet its survival goal.
    private string? Unmet()
    {
        var ranges = _host.Ask(1, store => store.ListRangesAsync(null, s_patient, CancellationToken.None));
        return Ok(ranges).Items.FirstOrDefault(range => !range.GoalMet)?.Shortfall;
    }
}
