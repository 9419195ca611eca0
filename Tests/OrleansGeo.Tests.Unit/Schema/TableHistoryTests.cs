using OrleansGeo.Protocol;
using OrleansGeo.Schema;

namespace OrleansGeo.Tests.Unit.Schema;

/// <summary>The earlier schemas that the record of a table keeps, and for how long.</summary>
public sealed class TableHistoryTests
{
    private static readonly HlcTimestamp s_now = HlcTimestamp.FromMillis(1_000_000_000_000);

    private static readonly TableDescriptor s_table = new(
        7, "app",
        new(
            "items", [new("id", DatumType.String, false), new("region", DatumType.String, false)], ["id"],
            new TableLocality.RegionalByRow("region")),
        [1, 2], 3, "east", SurvivalGoal.Zone)
    {
        Partitions = [new(7, "east")],
    };

    [Fact]
    public void The_old_schema_of_a_table_is_kept_for_a_day()
    {
        var after = TableHistory.Keep(s_table, Next(s_table) with { Partitions = [new(7, "east"), new(8, "west") { TakesRows = false }] });
        Assert.Equal((s_table, HlcTimestamp.Zero), (after.Earlier[0].Table, after.Earlier[0].LeftAt));
        Assert.Equal(after.SchemaVersion, after.MinSchemaVersion);
        var read = SystemRecords.DecodeTable(SystemRecords.Encode(after), s_now).Info;
        Assert.Equal((1, s_table.SchemaVersion), (read.Earlier.Length, read.Earlier[0].Table.SchemaVersion));
        Assert.Equal(s_table.Partitions, read.Earlier[0].Table.Partitions);

        var settled = TableHistory.Settled(after, s_now)!;
        Assert.Equal(s_now, settled.Earlier[0].LeftAt);
        Assert.Null(TableHistory.Settled(settled, s_now.AddMillis(24 * 3_600_000 + 600_000)));
        Assert.Empty(TableHistory.Settled(settled, s_now.AddMillis(26 * 3_600_000))!.Earlier);
    }

    [Fact]
    public void Only_schemas_that_may_locate_request_records_are_kept()
    {
        TableDescriptor open = s_table with { Partitions = [new(7, "east"), new(8, "west")] };
        TableDescriptor closed = open with { Partitions = [new(7, "east"), new(8, "west") { TakesRows = false }] };
        Assert.Empty(TableHistory.Keep(open, Next(closed)).Earlier);
        Assert.Empty(TableHistory.Keep(open, Next(open) with { HomeRegion = "west" }).Earlier);

        // If the region is part of the key, an insert without a region gets one from the schema.
        (open, closed) = (InKey(open), InKey(closed));
        Assert.Single(TableHistory.Keep(open, Next(open) with { HomeRegion = "west" }).Earlier);
        var table = open;
        for (var i = 0; i < 10; i++)
        {
            table = TableHistory.Keep(table, Next(table) with { Partitions = i % 2 == 0 ? closed.Partitions : open.Partitions });
        }

        Assert.Equal(2, table.Earlier.Length);
        Assert.Equal(table.SchemaVersion - 1, table.Earlier[^1].Table.SchemaVersion);
    }

    private static TableDescriptor Next(TableDescriptor table) => table with { SchemaVersion = table.SchemaVersion + 1 };

    private static TableDescriptor InKey(TableDescriptor table) => table with { Spec = table.Spec with { PrimaryKey = ["region", "id"] } };
}
