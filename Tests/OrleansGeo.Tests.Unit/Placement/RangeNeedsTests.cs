using OrleansGeo.Placement;
using OrleansGeo.Protocol;

namespace OrleansGeo.Tests.Unit.Placement;

/// <summary>The placement needs of a partition, derived from its database and table records.</summary>
public sealed class RangeNeedsTests
{
    private static readonly DatabaseSpec s_database = new("d", "r0", ["r0", "r1", "r2", "r3"], SurvivalGoal.Region, SecondaryRegion: "r2")
    {
        SuperRegions = [new("east", ["r0", "r1", "r2"])],
    };

    [Fact]
    public void A_table_inherits_settings_from_its_database()
    {
        var needs = Of(new TableLocality.Regional(), "r0");
        Assert.Equal(("r0", SurvivalGoal.Region, "r2"), (needs.HomeRegion, needs.Goal, needs.SecondaryRegion));
        var moved = s_database with { PrimaryRegion = "r1" };
        Assert.Equal("r1", TableNeeds.Of(moved, Table(new TableLocality.Regional(), "r0"), 7)!.HomeRegion);

        // A table whose home is the secondary region has no secondary region.
        Assert.Null(Of(new TableLocality.Regional("r2"), "r2").SecondaryRegion);
        var own = Table(new TableLocality.Regional(), "r0");
        own = own with { Spec = own.Spec with { Survive = SurvivalGoal.Zone } };
        needs = TableNeeds.Of(s_database, own, 7)!;
        Assert.Equal((SurvivalGoal.Zone, null), (needs.Goal, needs.SecondaryRegion));
    }

    [Fact]
    public void A_partition_stays_in_the_super_region_of_its_region()
    {
        var table = Table(new TableLocality.RegionalByRow("region"), "r0") with { Partitions = [new(7, "r0"), new(8, "r3")] };
        Assert.Equal(["r0", "r1", "r2"], TableNeeds.Of(s_database, table, 7)!.Regions);
        Assert.Equal(("r3", 4), (TableNeeds.Of(s_database, table, 8)!.HomeRegion, TableNeeds.Of(s_database, table, 8)!.Regions.Length));
        Assert.Null(TableNeeds.Of(s_database, table, 9));
    }

    [Fact]
    public void A_global_table_has_a_replica_in_every_region()
    {
        var database = s_database with { Survive = SurvivalGoal.Zone, Placement = PlacementPolicy.Restricted, SecondaryRegion = null };
        var needs = TableNeeds.Of(database, Table(new TableLocality.Global(), "r0"), 7)!;
        Assert.Equal((4, PlacementPolicy.Default, true), (needs.Regions.Length, needs.Policy, needs.IsGlobal));
    }

    [Fact]
    public void Failover_regions_replace_the_secondary_region()
    {
        var table = Table(new TableLocality.Regional(), "r0");
        table = table with { Spec = table.Spec with { Failover = ["r3", "r1", "r0"] } };
        var needs = TableNeeds.Of(s_database, table, 7)!;
        Assert.Equal(["r1"], needs.Failover);
        Assert.Null(needs.SecondaryRegion);
    }

    private static RangeNeeds Of(TableLocality locality, string home) => TableNeeds.Of(s_database, Table(locality, home), 7)!;

    private static TableDescriptor Table(TableLocality locality, string home) => new(
        7, "d", new("t", [new("k", DatumType.String, Nullable: false)], ["k"], locality), [1], 1, home, SurvivalGoal.Region);
}
