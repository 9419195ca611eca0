using OrleansGeo.Protocol;

namespace OrleansGeo.Tests.Unit.Schema;

/// <summary>Tests that the index of dependencies follows the catalog, and that a lookup reads no other records than it returns.</summary>
public sealed class ObjectGraphTests
{
    private const long Sequence = 1;

    [Fact]
    public void A_lookup_reads_only_the_records_that_it_returns()
    {
        var tables = Enumerable.Range(2, 500).Select(static id => Table(id, $"t{id}", id == 70 ? Sequence : null))
            .ToDictionary(static table => table.Spec.Name);
        var read = new List<string>();
        var index = tables.Values.Aggregate(DependencyIndex.Empty, static (index, table) => index.Replace(before: null, table));
        var objects = new ObjectGraph(index, "app", name =>
        {
            read.Add(name);
            return tables[name];
        });

        Assert.Equal(70, Assert.Single(objects.DependentsOf(ObjectId.OfSequence(Sequence))).Record.Id);
        Assert.Equal(9, Assert.Single(objects.OwnersOf(ObjectId.OfSerial("t9_id_seq"))).Record.Id);
        Assert.Null(objects.FindSequence(9));
        Assert.Equal(["t70", "t9"], read);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_index_follows_an_exchange_of_names_in_any_order(bool isReversed)
    {
        var builder = new SystemViewBuilder();
        var elsewhere = Table(4, "a", Sequence) with { Database = "other" };
        builder.Apply([Put(Table(2, "a", Sequence)), Put(Table(3, "b", null)), Put(elsewhere)], new(1));
        SystemChange[] exchange = [Put(Table(2, "b", Sequence)), Put(Table(3, "a", null))];

        var exchanged = builder.Apply(isReversed ? exchange.Reverse() : exchange, new(2));
        var dropped = builder.Apply([new(SystemKeys.Table("app", "b"), null, default)], new(3));

        Assert.Equal(["b"], UsersIn(exchanged));
        Assert.Empty(UsersIn(dropped));
        Assert.Equal(3, Assert.Single(DatabaseSchemas.TablesIn(dropped, "app", "public")).Id);

        static IEnumerable<string> UsersIn(SystemView view) =>
            ObjectGraph.Of(view, "app").DependentsOf(ObjectId.OfSequence(Sequence)).Select(static one => one.Record.Spec.Name);
    }

    private static SystemChange Put(TableDescriptor table) =>
        new(SystemKeys.Table(table.Database, table.Spec.Name), SystemRecords.Encode(table), default);

    private static TableDescriptor Table(long id, string name, long? used)
    {
        ImmutableArray<ColumnSpec> columns =
            [new("id", DatumType.Int64, false) { Sequence = new() }, new("n", DatumType.Int64) { UsedSequence = used }];
        return new(id, "app", new(name, columns, ["id"], new TableLocality.Regional()), [1, 2], 1, "east", SurvivalGoal.Zone);
    }
}
