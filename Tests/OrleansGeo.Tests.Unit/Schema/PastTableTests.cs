using OrleansGeo.Localities;
using OrleansGeo.Protocol;
using OrleansGeo.Schema;

namespace OrleansGeo.Tests.Unit.Schema;

/// <summary>The record of a table that has left regional by row, also while some node ran a build that knows no former layouts.</summary>
public sealed class PastTableTests
{
    private static readonly HlcTimestamp s_end = HlcTimestamp.FromMillis(1_000_000_000_000);
    private static readonly DatabaseSpec s_database = new("app", "east", ["east", "west"]);
    private static readonly Key s_westernRow = TableKeys.Row(8, TableKeys.PrimaryIndex, [Datum.FromString("a")]);

    private static readonly TableDescriptor s_leaving = new(
        7, "app",
        new(
            "items", [new("id", DatumType.String, false), new("region", DatumType.String, false)], ["id"],
            new TableLocality.RegionalByRow("region")),
        [1, 2], 3, "east", SurvivalGoal.Zone)
    {
        Partitions = [new(7, "east"), new(8, "west") { TakesRows = false }],
        Becomes = new TableLocality.Regional(),
    };

    [Fact]
    public void The_stored_record_has_the_partitions_up_to_the_end_of_the_change()
    {
        var table = SystemRecords.DecodeTable(SystemRecords.Encode(PartitionMerge.Next(s_leaving, s_database, s_end)), s_end.Next);

        Assert.Equal(HlcTimestamp.Zero, PastTables.KnownFrom(table));
        Assert.Equal("west", PastTables.At(table.Info, s_end).HomeOf(8));
        Assert.Same(table.Info, PastTables.At(table.Info, s_end.Next));
    }

    [Fact]
    public void Without_the_time_of_the_change_earlier_reads_are_refused_and_feeds_find_the_region()
    {
        var left = TableHistory.Keep(s_leaving, PartitionMerge.Next(s_leaving, s_database, null));
        var (settledAt, forgottenAt) = (s_end.AddMillis(1_000), s_end.AddMillis(30 * 3_600_000));
        var settled = TableHistory.Settled(left, settledAt)!;
        var forgotten = TableHistory.Settled(settled, forgottenAt)!;

        Assert.Equal(s_end, PastTables.KnownFrom(new(left, s_end)));
        Assert.Equal(settledAt, PastTables.KnownFrom(new(settled, settledAt.AddMillis(60_000))));
        var known = PastTables.KnownFrom(new(forgotten, forgottenAt));
        Assert.True(known >= settledAt && known <= forgottenAt.AddMillis(-25 * 3_600_000), $"{known}");
        Assert.Equal("west", PastTables.OfRow(settled, s_westernRow, s_end.Previous)?.HomeOf(8));
        Assert.Null(PastTables.OfRow(forgotten, s_westernRow, s_end.Previous));
    }
}
