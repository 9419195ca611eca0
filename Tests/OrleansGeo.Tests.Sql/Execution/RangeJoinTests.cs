using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>Tests that the ranges of many left rows, which share one read, find the rows that each would find alone.</summary>
public sealed class RangeJoinTests
{
    private const int Values = 12;

    [Theory]
    [InlineData("SELECT l.id, r.id FROM l LEFT JOIN r ON # ORDER BY 1, 2")]
    [InlineData("SELECT id FROM l WHERE EXISTS (SELECT FROM r WHERE #) ORDER BY 1")]
    [InlineData("SELECT id, (SELECT x FROM r WHERE # ORDER BY x DESC LIMIT 1) FROM l ORDER BY 1")]
    [InlineData("SELECT id, ARRAY(SELECT x FROM r WHERE x > l.above AND x >= l.least ORDER BY x LIMIT 3) FROM l ORDER BY 1")]
    [InlineData("SELECT id, ARRAY(SELECT x FROM r WHERE x < l.below AND x <= l.most ORDER BY x DESC LIMIT 3) FROM l ORDER BY 1")]
    [InlineData("SELECT x, (SELECT sum(r.id) FROM l JOIN r ON # WHERE l.id >= o.x) FROM r o WHERE id IN (2, 4, 8) ORDER BY 1")]
    [InlineData(
        "SELECT ARRAY(SELECT (SELECT min(x) FROM r WHERE x > l.above + l.least) FROM l WHERE id > g ORDER BY id) "
        + "FROM generate_series(0, 2) g ORDER BY g")]
    public async Task Ranges_that_overlap_touch_or_have_gaps_find_the_same_rows_as_without_an_index(string query)
    {
        // At each end one of two bounds counts, so the rows differ in whether their range includes that end.
        var sql = query.Replace("#", "x > l.above AND x >= l.least AND x < l.below AND x <= l.most", StringComparison.Ordinal);
        var divided = 0;
        foreach (var seed in TestSeeds.Take(60))
        {
            var (plain, indexed) = (CreateEngine(seed, hasIndex: false), CreateEngine(seed, hasIndex: true));

            Assert.Equal((seed, await plain.QueryAsync(sql)), (seed, await indexed.QueryAsync(sql)));

            divided += indexed.Tables.Reads.Count(static read => read.Spans.Count > 1);
        }

        Assert.True(divided > 30, $"Only {divided} reads had several spans.");
    }

    private static MemoryEngine CreateEngine(ulong seed, bool hasIndex)
    {
        var (random, tables) = (new Prng(seed), new MemoryTables { ReturnsSupersets = true });
        var index = new SqlIndex("r_x", [new(1)], IsUnique: false)
        {
            Orders = [new(IsDescending: seed % 2 == 0, HasNullsLast: seed % 4 < 2)],
        };
        tables.Add(
            new("l", [Number("id"), Number("above"), Number("least"), Number("below"), Number("most")], [0], []),
            [.. Enumerable.Range(0, 8).Select(id => CreateRange(id, random))]);
        tables.Add(
            new("r", [Number("id"), Number("x")], [0], hasIndex ? [index] : []),
            Enumerable.Range(0, 2 * Values).Select(static id => new[] { SqlValue.Int64(id), id == 0 ? default : SqlValue.Int64(id / 2) }));
        return new(tables);
    }

    private static SqlValue[] CreateRange(int id, Prng random)
    {
        var lower = random.Below(Values);
        var upper = lower + random.Below(3);
        int[] values =
        [
            id,
            .. random.Below(2) == 0 ? new[] { lower, -1 } : [-1, lower],
            .. random.Below(2) == 0 ? new[] { upper, 2 * Values } : [2 * Values, upper],
        ];
        return Array.ConvertAll(values, static value => SqlValue.Int64(value));
    }

    private static SqlColumn Number(string name) => new(name, SqlType.Integer, IsNullable: name == "x");
}
