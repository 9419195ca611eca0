using OrleansGeo.Localities;
using OrleansGeo.Protocol;
using OrleansGeo.Schema;
using OrleansGeo.Schema.Operations;

namespace OrleansGeo.Tests.Unit.Localities;

/// <summary>Writes to a unique index that is being filled, when rows already have equal values.</summary>
public sealed class IncompleteIndexEntriesTests
{
    private static readonly TableDescriptor s_plain = new(
        7, "app", new("items", [new("id", DatumType.String, false), new("n", DatumType.Int64)], ["id"], new TableLocality.Regional()),
        [1, 2], 4, "east", SurvivalGoal.Zone);

    private static readonly TableDescriptor s_table = IndexSteps.Set(
        IndexSteps.Added(s_plain, new("by-n", ["n"], Unique: true), 9), new(9, IndexPhase.Filling));

    [Fact]
    public void A_row_removes_only_its_own_index_entry()
    {
        var (writes, refused) = Change("b", 5, 6);
        Assert.Null(refused);
        Assert.Equal([Entry("b", 6).Key], writes.Keys);
        (writes, refused) = Change("a", 5, 6);
        Assert.Null(refused);
        Assert.Equal([Entry("a", 5).Key, Entry("a", 6).Key], writes.Keys);
        Assert.Null(writes[Entry("a", 5).Key].Value);
    }

    [Fact]
    public void A_row_may_keep_a_duplicate_value_but_not_take_one()
    {
        var (writes, refused) = Change("b", 5, 5);
        Assert.Null(refused);
        Assert.Empty(writes);
        Assert.Equal(RefusalReason.NotUnique, Change("b", 6, 5).Refused?.Reason);
        Assert.Equal(Entry("a", 5).Value, Change("a", 5, 5).Writes[Entry("a", 5).Key].Value);
    }

    [Fact]
    public void A_changed_row_still_needs_an_entry_when_another_entry_blocks_it()
    {
        Assert.False(NeedsEntry("a", 5));
        Assert.True(NeedsEntry("b", 5));
        Assert.False(NeedsEntry("b", 6));

        static bool NeedsEntry(string id, long now)
        {
            var (there, row) = (Entry("a", 5), new FoundValue(Place(id), new(9), Value(now)));
            return EntryTransactions.NeedsEntry(
                RowLayout.Of(s_table).Indexes[0], new(Place(id), new(1), Value(5)),
                new Dictionary<Key, FoundValue> { [row.Key] = row, [there.Key] = new(there.Key, new(3), there.Value) });
        }
    }

    // Only row a has an entry, for value 5.
    private static (IReadOnlyDictionary<Key, EntryWrite> Writes, RangeOutcome.Refused? Refused) Change(string id, long before, long after)
    {
        var (changes, there) = (new IndexChanges(), Entry("a", 5));
        changes.Add(0, (s_table, [Datum.FromString(id)]), Place(id), Value(before), Value(after));
        var found = new Dictionary<Key, FoundValue> { [there.Key] = new(there.Key, new(3), there.Value) };
        foreach (var (place, _, _, _) in changes.Incomplete.Needed)
        {
            found.TryAdd(place, new(place, HlcTimestamp.Zero, null));
        }

        var refused = changes.Settle(found)?.Refusal;
        Assert.True(refused is not null || changes.Incomplete.Needed.Any(one => one.Key == there.Key));
        return (changes.Writes, refused);
    }

    private static IndexEntry Entry(string id, long n) =>
        RowLayout.Of(s_table).Indexes[0].EntryOf(new FoundValue(Place(id), new(1), Value(n)))!.Value;

    private static Key Place(string id) => TableKeys.Row(s_table.Id, TableKeys.PrimaryIndex, Datum.FromString(id));

    private static byte[] Value(long n) => RowCodec.Encode([new(2, Datum.FromInt64(n))]);
}
