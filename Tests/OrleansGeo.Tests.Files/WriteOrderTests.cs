using System.Text;
using OrleansGeo.Files.Ordering;

namespace OrleansGeo.Tests.Files;

/// <summary>The order of the rows of a table that refers to itself. Its columns a and b both refer to its key.</summary>
public sealed class WriteOrderTests
{
    [Theory]
    [InlineData("1,,/2,1,/3,9,3", "1,,/2,1,/3,9,3", "")]
    [InlineData("1,3,/2,,/3,4,2/4,,", "4,,/2,,/3,4,2/1,3,", "")]
    [InlineData("1,2,/2,1,", "2,,/1,2,", "2,1")]
    [InlineData("1,3,/2,,/3,,/2,1,/3,2,", "3,,/1,3,/2,,/2,1,/3,2,", "")]
    [InlineData("1,2,/2,1,/2,,", "2,1,/1,2,/2,,", "")]
    [InlineData("1,2,/x,,/2,,", "/2,,/1,2,", "")]
    public void Parent_comes_first_and_a_cycle_is_completed_later(string rows, string ordered, string completions)
    {
        using var order = Order(rows.Split('/'));
        Assert.Equal((ordered, completions), (Show(order.Read()), Show(order.ReadCompletions())));
    }

    [Fact]
    public void Cycle_is_divided_at_a_reference_that_can_be_null()
    {
        using var order = Order(["1,1,2", "2,1,"], "id:int64,a:int64:required,b:int64");
        Assert.Equal(("1,1,/2,1,", "1,2"), (Show(order.Read()), Show(order.ReadCompletions())));
    }

    [Fact]
    public void Every_write_of_a_random_graph_finds_its_parents()
    {
        foreach (var seed in TestSeeds.Take(100))
        {
            var prng = new Prng(seed);
            var count = 1 + prng.Below(30);
            string[] rows =
                [.. Enumerable.Range(0, count).Select(id => $"{id},{prng.Below(count)},{(prng.Chance(0.5) ? prng.Below(count) : "")}")];
            using var order = Order(rows, seed % 2 == 0 ? "id:int64,a:int64:required,b:int64" : "id:int64,a:int64,b:int64");
            Assert.Equal(rows, Replay(order));
        }
    }

    [Fact]
    [Long]
    public void Long_chain_is_ordered_in_a_scratch_file_if_the_disk_has_room()
    {
        string[] rows = [.. Enumerable.Range(0, 40_000).Select(static id => $"{id},{(id + 1) % 40_000},")];
        Assert.Equal(FileRefusedException.NoRoomCode, Assert.Throws<FileRefusedException>(() => Order(rows, hasRoom: false)).Code);
        using var order = Order(rows);
        Assert.Equal(rows, Replay(order));
    }

    // Writes the rows as a table would, and returns them in the order of their keys.
    private static IEnumerable<string> Replay(WriteOrder order)
    {
        var table = new SortedDictionary<Datum, Datum[]>();
        foreach (var row in order.Read().Concat(order.ReadCompletions()))
        {
            table.TryAdd(row.Values[0].Value, new Datum[3]);
            foreach (var (position, value) in row.Values)
            {
                Assert.True(value.IsNull || table.ContainsKey(value));
                table[row.Values[0].Value][position] = value;
            }
        }

        return table.Values.Select(Show);
    }

    private static WriteOrder Order(string[] rows, string columns = "id:int64,a:int64,b:int64", bool hasRoom = true)
    {
        var table = Sample.Table(columns) with { SelfReferences = [new([1], [0]), new([2], [0])] };
        var options = new ImportOptions(static _ => null) { HasScratchRoom = _ => hasRoom };
        var content = new MemoryStream(Encoding.UTF8.GetBytes($"id,a,b\n{string.Join('\n', rows)}"));
        var file = RowFile.Open(content, table, options, TestContext.Current.CancellationToken);
        return WriteOrder.Of(file, file.Read(), options, TestContext.Current.CancellationToken);
    }

    private static string Show(IEnumerable<FileRow> rows) =>
        string.Join('/', rows.Select(static row => Show([.. row.Values.Select(static one => one.Value)])));

    private static string Show(Datum[] values) => string.Join(',', values.Select(static value => value.IsNull ? "" : $"{value}"));
}
