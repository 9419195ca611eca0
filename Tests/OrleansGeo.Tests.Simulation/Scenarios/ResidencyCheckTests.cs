using OrleansGeo.Consensus;
using OrleansGeo.Schema;
using OrleansGeo.Schema.Backups;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Storage;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Every simulated cluster checks at each write to a disk that data stays in its super region.</summary>
public sealed class ResidencyCheckTests
{
    private const string Europe = "europe-west1";
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(30));
    private static readonly TableRef s_table = new("bound", "people");
    private readonly ScenarioHost _host = new(1, syncMicros: 200);

    [Fact]
    public void A_replica_outside_the_super_region_fails_the_run()
    {
        Ok(Create(new(s_table.Database, Europe, [Europe, ScenarioHost.Home]) { SuperRegions = [new("eu", [Europe])] }));
        _host.CreateTable(s_table, SurvivalGoal.Zone);
        Ok(_host.Write(7, s_table, "k", "v"));
        var (range, leader) = (_host.RangeOf(s_table), _host.LeaseholderOf(s_table));
        var wrong = new RangeOperation.Reconfigure(Configuration.Of(range.Configuration.Voters, [new(1)]), range.Generation);
        _host.Begin(() => _host.Cluster.CallAsync(leader, range.Id, wrong, TimeSpan.FromSeconds(2)));
        var failure = Assert.Throws<SimFailureException>(() => _host.RunFor(2_000));
        Assert.Contains("n1 in us-east1 stores data of bound.people", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_marked_value_in_another_table_fails_the_run()
    {
        SuperRegion group = new("eu", [Europe]);
        Ok(Create(new(s_table.Database, Europe, [Europe]) { SuperRegions = [group] }));
        _host.Cluster.Residency.Marked = [group];
        var failure = Assert.Throws<SimFailureException>(() => _host.Write(7, ScenarioHost.Zonal, "k", "v" + Domiciles.MarkOf(group)));
        Assert.Contains("in us-east1 stores data of eu", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_planted_text_is_found_in_folded_keys_in_deletes_and_in_logs()
    {
        _host.Cluster.Residency.Plant("Secret", Europe);
        var folded = new WriteBatch();
        folded.Delete(TableKeys.Row(9, 2, Datum.FromString("a secret")).Span);
        var deleted = Assert.Throws<SimFailureException>(() => _host.Ask(1, _ =>
        {
            _host.NodeOf(new(1)).Storage.Write(folded);
            return Task.FromResult(0);
        }));
        Assert.Contains("n1 in us-east1 stores data of europe-west1", deleted.Message, StringComparison.Ordinal);

        var other = new ScenarioHost(2, syncMicros: 200);
        other.Cluster.Residency.Plant(ScenarioHost.Zonal.Table, Europe);
        var logged = Assert.Throws<SimFailureException>(() => other.Read(1, ScenarioHost.Zonal, "k"));
        Assert.Contains("n1 in us-east1 logs data of europe-west1", logged.Message, StringComparison.Ordinal);
    }

    // The log of a witness has the rows, and its region can be in no super region.
    [Fact]
    public void A_database_with_a_super_region_cannot_have_a_witness()
    {
        ImmutableArray<string> regions = [ScenarioHost.Home, "us-west1"];
        DatabaseSpec spec = new(s_table.Database, regions[0], regions, SurvivalGoal.Region, WitnessRegion: Europe);
        Assert.Equal("super-region-has-witness", Create(spec with { SuperRegions = [new("usa", regions)] }).Error?.Code);
        Ok(Create(spec));
        var change = new DatabaseChange.SetSuperRegion(new("usa", regions));
        var refused = _host.Ask(1, store => store.ChangeDatabaseAsync(spec.Name, change, s_patient, default));
        Assert.Equal("super-region-has-witness", refused.Error?.Code);
    }

    [Fact]
    public void A_database_that_already_has_both_can_be_changed_and_restored()
    {
        ImmutableArray<string> regions = [ScenarioHost.Home, "us-west1"];
        DatabaseSpec spec = new(s_table.Database, regions[0], regions, SurvivalGoal.Region, WitnessRegion: Europe)
        {
            SuperRegions = [new("usa", regions)],
        };
        ImmutableSortedSet<string> known = [.. regions, Europe];
        Assert.Null(CatalogRules.Check(RegionMapping.None.Map(spec), known));
        Assert.All<DatabaseChange>(
            [new DatabaseChange.Set(PrimaryRegion: regions[1]), new DatabaseChange.DropSuperRegion("usa")],
            change => Assert.Null(DatabaseChangeRules.Check(spec, [], change, new(known, known))));
    }

    private GeoResult<DatabaseInfo> Create(DatabaseSpec spec) => _host.Ask(1, store => store.CreateDatabaseAsync(spec, s_patient, default));
}
