using OrleansGeo.Protocol;
using OrleansGeo.Schema;
using Change = OrleansGeo.DatabaseChange;

namespace OrleansGeo.Tests.Unit.Schema;

/// <summary>Tests every reason to reject a change of a database, and that a change can be undone.</summary>
public sealed class DatabaseChangeRulesTests
{
    private static readonly ClusterRegions s_regions = new(["asia", "east", "europe", "west"], ["asia", "east", "europe"]);
    private static readonly DatabaseSpec s_zone = new("app", "east", ["east", "west", "europe"]);
    private static readonly DatabaseSpec s_region = s_zone with { Survive = SurvivalGoal.Region };
    private static readonly DatabaseSpec s_secondary = s_region with { SecondaryRegion = "west" };
    private static readonly DatabaseSpec s_witness = new("app", "east", ["east", "west"], SurvivalGoal.Region, WitnessRegion: "europe");

    private static readonly DatabaseSpec s_grouped = s_zone with
    {
        Regions = ["east", "west", "europe", "asia"],
        SuperRegions = [new("usa", ["east", "west"])],
    };

    private static readonly TableSpec s_table = new("t", [new("k", DatumType.String, false)], ["k"], new TableLocality.Regional());

    public static TheoryData<string, DatabaseSpec, TableSpec, Change> Refusals => new()
    {
        { "nothing-to-change", s_zone, s_table, new Change.Set() },
        { "unknown-region", s_zone, s_table, new Change.AddRegion("mars") },
        { "region-not-in-database", s_zone, s_table, new Change.DropRegion("asia") },
        { "region-is-witness", s_witness, s_table, new Change.DropRegion("europe") },
        { "region-is-primary", s_zone, s_table, new Change.DropRegion("east") },
        { "last-region", s_zone with { Regions = ["east"] }, s_table, new Change.DropRegion("east") },
        { "region-is-secondary", s_secondary, s_table, new Change.DropRegion("west") },
        { "too-few-regions", s_region, s_table, new Change.DropRegion("west") },
        { "too-few-regions", s_zone, s_table with { Survive = SurvivalGoal.Region }, new Change.DropRegion("west") },
        { "region-in-super-region", s_grouped, s_table, new Change.DropRegion("west") },
        { "region-is-home", s_zone, s_table with { Locality = new TableLocality.Regional("west") }, new Change.DropRegion("west") },
        { "region-in-failover", s_zone, s_table with { Failover = ["west"] }, new Change.DropRegion("west") },
        { "region-in-rule", s_zone, s_table with { Locality = ByRow("west") }, new Change.DropRegion("west", Force: true) },
        { "region-is-alive", s_zone, s_table, new Change.DropRegion("europe", Force: true) },
        { "region-not-in-database", s_zone, s_table, new Change.Set(PrimaryRegion: "asia") },
        { "region-is-secondary", s_secondary, s_table, new Change.Set(PrimaryRegion: "west") },
        { "primary-leaves-super-region", s_grouped, s_table, new Change.Set(PrimaryRegion: "europe") },
        { "too-few-regions", s_zone with { Regions = ["east", "west"] }, s_table, new Change.Set(Survive: SurvivalGoal.Region) },
        { "super-region-too-small", s_grouped, s_table, new Change.Set(Survive: SurvivalGoal.Region) },
        {
            "region-goal-restricted", s_zone with { Placement = PlacementPolicy.Restricted }, s_table,
            new Change.Set(Survive: SurvivalGoal.Region)
        },
        { "region-goal-restricted", s_region, s_table, new Change.Set(Placement: PlacementPolicy.Restricted) },
        {
            "region-goal-restricted", s_zone, s_table with { Survive = SurvivalGoal.Region },
            new Change.Set(Placement: PlacementPolicy.Restricted)
        },
        { "secondary-needs-region-goal", s_secondary, s_table, new Change.Set(Survive: SurvivalGoal.Zone) },
        { "secondary-needs-region-goal", s_zone, s_table, new Change.Set(SecondaryRegion: new("west")) },
        { "region-not-in-database", s_region, s_table, new Change.Set(SecondaryRegion: new("east")) },
        { "witness-needs-region-goal", s_witness, s_table, new Change.Set(Survive: SurvivalGoal.Zone) },
        { "witness-needs-two-regions", s_region, s_table, new Change.Set(WitnessRegion: new("asia")) },
        { "too-few-regions", s_witness, s_table, new Change.Set(WitnessRegion: new(null)) },
        { "super-region-not-found", s_zone, s_table, new Change.DropSuperRegion("usa") },
        { "bad-name", s_zone, s_table, new Change.SetSuperRegion(new("USA", ["east"])) },
        { "invalid", s_zone, s_table, new Change.SetSuperRegion(new("usa", [])) },
        { "invalid", s_zone, s_table, new Change.SetSuperRegion(new("usa", ["east", "east"])) },
        { "region-not-in-database", s_zone, s_table, new Change.SetSuperRegion(new("usa", ["asia"])) },
        { "region-in-super-region", s_grouped, s_table, new Change.SetSuperRegion(new("south", ["west"])) },
        { "super-region-too-small", s_region, s_table, new Change.SetSuperRegion(new("usa", ["east", "west"])) },
        { "secondary-in-other-super-region", s_secondary, s_table, new Change.SetSuperRegion(new("x", ["west"])) },
    };

    public static TheoryData<DatabaseSpec, Change> Changes => new()
    {
        { s_zone, new Change.AddRegion("asia") },
        { s_zone, new Change.AddRegion("west") },
        { s_witness, new Change.AddRegion("europe") },
        { s_zone, new Change.DropRegion("europe") },
        { s_zone, new Change.DropRegion("west", Force: true) },
        { s_zone, new Change.Set("west", SurvivalGoal.Region, PlacementPolicy.Default, new("europe")) },
        { s_secondary, new Change.Set("west", SecondaryRegion: new("east")) },
        { s_secondary, new Change.Set(Survive: SurvivalGoal.Zone, SecondaryRegion: new(null)) },
        { s_zone with { Regions = ["east", "west"] }, new Change.Set(Survive: SurvivalGoal.Region, WitnessRegion: new("europe")) },
        { s_grouped, new Change.SetSuperRegion(new("usa", ["east", "west", "asia"])) },
        { s_zone, new Change.SetSuperRegion(new("usa", ["east", "west"])) },
        { s_grouped, new Change.DropSuperRegion("usa") },
        { s_grouped, new Change.Set(PrimaryRegion: "west") },
    };

    [Theory]
    [MemberData(nameof(Refusals))]
    public void Every_invalid_change_has_its_own_error_code(string code, DatabaseSpec before, TableSpec table, Change change)
    {
        var error = DatabaseChangeRules.Check(before, [Made(table, before)], change, s_regions);
        Assert.Equal(code, error?.Code);
        Assert.NotNull(error!.Field);
    }

    [Fact]
    public void The_target_region_of_a_table_can_only_be_dropped_by_force()
    {
        var moving = Made(s_table with { Locality = ByRow("east") }, s_zone) with { Becomes = new TableLocality.Regional("west") };
        Assert.Equal("region-is-home", DatabaseChangeRules.Check(s_zone, [moving], new Change.DropRegion("west"), s_regions)?.Code);

        var forced = new Change.DropRegion("west", Force: true);
        Assert.Null(DatabaseChangeRules.Check(s_zone, [moving], forced, s_regions));
        Assert.Equal(new TableLocality.Regional(), TableLocalityChanges.Forced(moving, forced).Becomes);
    }

    [Theory]
    [MemberData(nameof(Changes))]
    public void A_change_can_be_undone_or_reports_that_it_cannot(DatabaseSpec before, Change change)
    {
        ImmutableArray<TableDescriptor> tables = [Made(s_table, before)];
        Assert.Null(DatabaseChangeRules.Check(before, tables, change, s_regions));
        var after = DatabaseChanges.Apply(before, change);
        Assert.True(DatabaseChanges.IsApplied(after, change));
        Assert.All(TableLocalityChanges.Follow(tables, after, change), table => Assert.Equal(after.PrimaryRegion, table.HomeRegion));
        if (DatabaseChanges.Undo(before, change) is { } undo)
        {
            Assert.Null(DatabaseChangeRules.Check(after, tables, undo, s_regions));
            Assert.True(DatabaseChanges.AreSame(Sorted(before), Sorted(DatabaseChanges.Apply(after, undo))));
        }
        else
        {
            Assert.True(change is Change.DropRegion { Force: true } || before.WitnessRegion is not null);
        }
    }

    [Fact]
    public void Tables_of_a_force_dropped_region_move_to_the_primary_region()
    {
        var table = s_table with { Locality = new TableLocality.Regional("west"), Failover = ["west", "europe"] };
        var change = new Change.DropRegion("west", Force: true);
        Assert.Null(DatabaseChangeRules.Check(s_zone, [Made(table, s_zone)], change, s_regions));
        var moved = Assert.Single(TableLocalityChanges.Follow([Made(table, s_zone)], DatabaseChanges.Apply(s_zone, change), change));
        Assert.Equal(new TableLocality.Regional(), moved.Spec.Locality);
        Assert.Equal(["europe"], moved.Spec.Failover);
        Assert.Equal("east", Assert.Single(moved.Partitions).Region);
    }

    [Fact]
    public void An_error_names_the_tables_that_block_a_change()
    {
        var homes = Enumerable.Range(0, 12).Select(i => Made(
            s_table with { Name = $"t{i}", Locality = new TableLocality.Regional("west") }, s_zone)).ToArray();
        var error = DatabaseChangeRules.Check(s_zone, homes, new Change.DropRegion("west"), s_regions)!;
        Assert.Equal("t0,t1,t10,t11,t2,t3,t4,t5,t6,t7,t8,t9", error.Facts!["tables"]);
        Assert.Contains("t0, t1, t10, t11, t2, t3, t4, t5, t6, t7, …", error.Detail, StringComparison.Ordinal);
    }

    private static TableLocality.RegionalByRow ByRow(string region) => new("k", new([new(region, [])]));

    private static TableDescriptor Made(TableSpec spec, DatabaseSpec database)
    {
        long next = 10;
        return TableLocalityChanges.Follow(
            new(1, database.Name, spec, [1], 1, database.PrimaryRegion, database.Survive), database, ref next);
    }

    private static DatabaseSpec Sorted(DatabaseSpec spec) => spec with { Regions = spec.Regions.Sort(StringComparer.Ordinal) };
}
