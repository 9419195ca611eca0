using OrleansGeo.Consensus;
using OrleansGeo.Protocol;

namespace OrleansGeo.Tests.Unit.Localities;

/// <summary>
/// Tests that catalog records keep the localities of tables, and that older builds can read the records that use no newer features.
/// </summary>
public sealed class CatalogRecordTests
{
    private static readonly HlcTimestamp s_version = HlcTimestamp.FromMillis(5);

    private static readonly TableDescriptor s_plain = new(
        7, "app", new("items", [new("id", DatumType.String, false)], ["id"], new TableLocality.Regional()), [1], 1, "east",
        SurvivalGoal.Zone);

    [Fact]
    public void A_regional_by_row_table_keeps_its_rule_and_partitions()
    {
        RegionRule rule = new([new("west", [new("country", [Datum.FromString("US"), Datum.FromInt64(1)])]), new("east", [])]);
        var table = s_plain with
        {
            Spec = s_plain.Spec with
            {
                Locality = new TableLocality.RegionalByRow("region", rule, RehomePolicy.OnWrite),
                Failover = ["west", "east"],
            },
            Partitions = [new(7, "east"), new(8, "west")],
        };
        var bytes = SystemRecords.Encode(table);
        var read = SystemRecords.DecodeTable(bytes, s_version).Info;

        Assert.Equal(table.Partitions, read.Partitions);
        Assert.Equal(table.Spec.Failover, read.Spec.Failover);
        Assert.Equal("west", read.HomeOf(8));
        Assert.Equal(7, read.PartitionIn("east")?.Id);
        Assert.Null(read.HomeOf(9));
        var locality = Assert.IsType<TableLocality.RegionalByRow>(read.Spec.Locality);
        Assert.Equal(("region", RehomePolicy.OnWrite), (locality.Column, locality.Rehome));
        Assert.Equal(rule.Cases[0].When[0].Among, locality.As?.Cases[0].When[0].Among);
        Assert.Empty(locality.As!.Cases[1].When);
    }

    [Fact]
    public void Records_without_newer_features_have_the_version_of_the_previous_release()
    {
        Assert.Equal((byte)ClusterVersions.Minimum, SystemRecords.Encode(s_plain)[1]);
        Assert.Equal((byte)ClusterVersions.Minimum, SystemRecords.Encode(3, new("app", "east", ["east", "west"]))[1]);
        Assert.Equal([new TablePartition(7, "east")], SystemRecords.DecodeTable(SystemRecords.Encode(s_plain), s_version).Info.Partitions);
    }

    [Fact]
    public void A_table_keeps_the_defaults_of_columns_added_later()
    {
        var table = s_plain with { AddedDefaults = [new(3, Datum.FromString("active")), new(5, Datum.FromDecimal(1.50m))] };
        var bytes = SystemRecords.Encode(table);
        Assert.Equal(table.AddedDefaults, SystemRecords.DecodeTable(bytes, s_version).Info.AddedDefaults);
        Assert.Equal(bytes, SystemRecords.Encode(SystemRecords.DecodeTable(bytes, s_version).Info));
    }

    [Fact]
    public void A_table_that_changes_its_locality_keeps_the_progress_in_its_record()
    {
        var table = s_plain with { Partitions = [new(7, "east"), new(8, "west") { TakesRows = false }] };
        Assert.Equal(table.Partitions, SystemRecords.DecodeTable(SystemRecords.Encode(table), s_version).Info.Partitions);
        table = s_plain with { Becomes = new TableLocality.Global() };
        Assert.Equal(table.Becomes, SystemRecords.DecodeTable(SystemRecords.Encode(table), s_version).Info.Becomes);
    }

    [Fact]
    public void A_database_keeps_its_super_regions()
    {
        var spec = new DatabaseSpec("app", "east", ["east", "west"]) { SuperRegions = [new("all", ["east", "west"])] };
        var read = SystemRecords.DecodeDatabase(SystemRecords.Encode(3, spec), s_version).Spec;
        Assert.Equal("all", Assert.Single(read.SuperRegions).Name);
        Assert.Equal(spec.SuperRegions[0].Regions, read.SuperRegions[0].Regions);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_range_record_keeps_whether_the_range_is_global(bool isGlobal)
    {
        var range = new RangeDescriptor(
            new(9), TableKeys.Span(7), 1, Configuration.Of([new(1)]), 7, SurvivalGoal.Zone, ["east"])
        { IsGlobal = isGlobal };
        Assert.Equal(isGlobal ? 2 : 1, range.Encode()[0]);
        Assert.Equal(isGlobal, RangeDescriptor.Decode(range.Encode()).IsGlobal);
    }
}
