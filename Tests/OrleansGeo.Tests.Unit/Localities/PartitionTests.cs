using OrleansGeo.Localities;
using OrleansGeo.Protocol;

namespace OrleansGeo.Tests.Unit.Localities;

/// <summary>Row locations in tables that are regional by row, and the plans of requests. These tests need no cluster.</summary>
public sealed class PartitionTests
{
    private static readonly TableDescriptor s_table = TableOf(new("region"));
    private static readonly RowRegions s_regions = RowLayout.Of(s_table).Regions!;
    private static readonly byte[] s_value = RowCodec.Encode([new(2, Datum.FromInt64(7))]);

    [Fact]
    public void A_row_name_maps_to_a_key_in_each_partition_and_back()
    {
        foreach (var text in new[] { "", "a", "zz", "\uffff" })
        {
            var name = Name(text);
            foreach (var partition in s_table.Partitions)
            {
                var key = s_regions.In(partition, name);
                Assert.Equal(TableKeys.Row(partition.Id, TableKeys.PrimaryIndex, Datum.FromString(text)), key);
                Assert.Equal((partition, name), (s_regions.PartitionOf(key), s_regions.NameOf(key)));
            }
        }

        var all = TableKeys.Row(s_table.Id, TableKeys.PrimaryIndex);
        foreach (var partition in s_table.Partitions)
        {
            var span = s_regions.In(partition, new KeySpan(all, all.PrefixEnd));
            Assert.True(span.Contains(s_regions.In(partition, Name("\uffff"))));
            Assert.All(
                s_table.Partitions.Where(other => other != partition),
                other => Assert.False(span.Contains(s_regions.In(other, Name("a")))));
        }
    }

    [Fact]
    public void Pages_of_partitions_merge_up_to_the_first_incomplete_one()
    {
        var prng = new Prng(5);
        for (var round = 0; round < 200; round++)
        {
            var descending = prng.Chance(0.5);
            var span = new KeySpan(Name("a"), Name("z"));
            var rows = Enumerable.Range(0, 40).Select(
                i => (Name: Name($"r{i:D2}"), Partition: s_table.Partitions[prng.Below(3)])).ToArray();
            var limit = 1 + prng.Below(20);
            var parts = s_table.Partitions.Select(partition =>
            {
                var own = rows.Where(row => row.Partition == partition).Select(row => s_regions.In(partition, row.Name)).ToArray();
                own = descending ? [.. own.Reverse()] : own;
                var place = s_regions.In(partition, span);
                KeySpan? rest = own.Length <= limit ? null
                    : descending ? new(place.Start, own[limit - 1]) : new(own[limit - 1].Successor, place.End);
                return (partition, own.Take(limit).Select(key => new FoundValue(key, new(1), s_value)).ToImmutableArray(), rest);
            });
            var (merged, resume) = PartitionPages.Merge(s_regions, parts, span, descending);
            var names = merged.Select(row => s_regions.NameOf(row.Key)).ToArray();
            var expected = rows.Select(row => row.Name).Where(name => resume is not { } left || !left.Contains(name)).ToArray();
            Assert.Equal(descending ? expected.Reverse() : expected, names);
            Assert.True(resume is null || names.Length >= limit);
        }
    }

    [Theory]
    [InlineData(RefusalReason.Check, 0, "row-overtaken")]
    [InlineData(RefusalReason.Missing, 2, "row-overtaken")]
    [InlineData(RefusalReason.Missing, -1, "row-overtaken")]
    [InlineData(RefusalReason.Missing, 0, "row-not-found")]
    public void Recorded_refusal_with_a_position_outside_the_request_is_a_conflict(RefusalReason reason, int position, string code)
    {
        var request = new TransactionRequest(TransactionIsolation.Serializable, [], [], [new("t", Write(WriteKind.Merge, null))]);
        var tables = new Dictionary<string, TableDescriptor> { ["t"] = s_table };
        Assert.Null(PlannedRequest.TryMap(request, tables, new byte[16], null, out var placed));
        Assert.Equal(code, placed.ErrorOf(new(position, reason, HlcTimestamp.Zero) { IsRecorded = true }).Code);
    }

    [Fact]
    public void A_new_row_requires_all_partitions_to_be_empty()
    {
        var insert = Decide(Write(WriteKind.Insert, "west"), null).ToCommit(null);
        Assert.Equal([Place("west")], insert.Writes.Select(write => write.Key));
        Assert.Equal(["east", "europe", "west"], Regions(insert.Checks, Precondition.Absent));

        var here = new FoundValue(Place("east"), new(9), s_value);
        var stays = Decide(Write(WriteKind.Put, null), here).ToCommit(null);
        Assert.Equal([here.Key], stays.Writes.Select(write => write.Key));
        var moves = Decide(Write(WriteKind.Merge, "west"), here).ToCommit(null);
        Assert.Equal([(WriteKind.Put, Place("west")), (WriteKind.Delete, here.Key)], moves.Writes.Select(write => (write.Kind, write.Key)));
        Assert.Equal(["west"], Regions(moves.Checks, Precondition.Absent));
        Assert.Contains(moves.Checks, check => check.Key == here.Key && check.Precondition.IfMatch.Contains(here.Version));
        Assert.Equal(RefusalReason.Exists, Decide(Write(WriteKind.Insert, "west"), here).Refusal?.Reason);
        Assert.Equal(RefusalReason.Missing, Decide(Write(WriteKind.Merge, "west"), null).Refusal?.Reason);
    }

    [Fact]
    public void The_region_comes_from_the_first_matching_case()
    {
        var rule = new RegionRule([new("west", [new("n", [Datum.FromInt64(1), Datum.FromInt64(2)])]), new("europe", [])]);
        var regions = RowLayout.Of(TableOf(new("region", rule))).Regions!;
        Assert.Equal("west", regions.Compute([Datum.FromString("k"), Datum.FromInt64(2), Datum.Null]));
        Assert.Equal("europe", regions.Compute([Datum.FromString("k"), Datum.FromInt64(3), Datum.Null]));
        Assert.Equal("europe", regions.Compute([Datum.FromString("k"), Datum.Null, Datum.Null]));
        Assert.False(regions.FollowsFromKey);
    }

    [Fact]
    public void A_row_moves_after_repeated_uses_without_interruption()
    {
        var counter = new RehomeCounter();
        for (ulong version = 1; version <= 20; version++)
        {
            Assert.False(counter.Note(Name("shared"), new(2 * version), new((2 * version) + 1), (long)version * 100));
        }

        for (var use = 1; use < RehomeCounter.UsesMin; use++)
        {
            Assert.False(counter.Note(Name("own"), new(5), new(5), use * 100));
        }

        Assert.False(counter.Note(Name("own"), new(5), new(5), 60_000));
        Assert.False(counter.Note(Name("own"), new(5), new(6), 60_100));
        Assert.False(counter.Note(Name("own"), new(6), new(7), 60_200));
        Assert.True(counter.Note(Name("own"), new(7), new(7), 60_300));
        Assert.False(counter.Note(Name("own"), new(7), new(7), 60_400));
    }

    private static TableDescriptor TableOf(TableLocality.RegionalByRow locality) => new(
        7, "app",
        new(
            "t", [new("k", DatumType.String, Nullable: false), new("n", DatumType.Int64), new("region", DatumType.String, Nullable: false)],
            ["k"], locality),
        [1, 2, 3], 1, "east", SurvivalGoal.Zone)
    {
        Partitions = [new(7, "east"), new(300, "west"), new(70_000, "europe")],
    };

    private static Key Name(string key) => TableKeys.Row(s_table.Id, TableKeys.PrimaryIndex, Datum.FromString(key));

    private static Key Place(string region) => s_regions.In(s_table.PartitionIn(region)!, Name("k"));

    private static RowWrite Write(WriteKind kind, string? region) => new(
        kind, [Datum.FromString("k")], region is null ? [] : [new("region", Datum.FromString(region))], Precondition.None);

    private static RequestPlan Decide(RowWrite write, FoundValue? here)
    {
        Assert.Null(RegionalWrite.TryMap(s_table, write, new byte[16], s_table.Partitions[0], out var mapped));
        var found = here is null ? [] : new Dictionary<Key, FoundValue> { [here.Key] = here };
        return new(PlannedRequest.Of(write, StepWrite.Of(s_table, mapped)), found, new("europe", null));
    }

    private static IEnumerable<string> Regions(IEnumerable<KeyCheck> checks, Precondition condition) =>
        checks.Where(check => check.Precondition == condition).Select(check => s_regions.PartitionOf(check.Key).Region)
            .Order(StringComparer.Ordinal);
}
