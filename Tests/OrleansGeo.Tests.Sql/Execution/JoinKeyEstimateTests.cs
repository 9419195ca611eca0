using System.Globalization;
using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>Tests the plans for equalities whose value is not known while planning, and whose key is mostly null or is computed.</summary>
public sealed class JoinKeyEstimateTests
{
    private readonly MemoryEngine _engine = CreateEngine();

    [Theory]
    [InlineData("count(e.kind) FROM generate_series(1, 4) g JOIN events e ON parent = g", "4")]
    [InlineData("count(e.kind) FROM generate_series(1, 4) g LEFT JOIN events e ON rare = g", "4")]
    [InlineData("count(kind) FROM events WHERE rare = (SELECT max(g) FROM generate_series(1, 3) g)", "1")]
    [InlineData("count(kind) FROM generate_series(1, 4) g JOIN events ON rare = g AND id > 100", "3")]
    [InlineData("count(kind) FROM generate_series(1, 4) g JOIN events ON -rare = -g", "4")]
    public Task Nulls_match_nothing(string query, string expected) => CheckAsync(query, expected, rowsMax: 4);

    [Theory]
    [InlineData("count(p.kind) FROM events e JOIN events p ON p.id = e.parent", "200", 400)]
    [InlineData("e.id FROM events e JOIN events p ON p.id = e.rare ORDER BY e.kind + p.kind DESC LIMIT 1", "15007", 8)]
    public Task An_inner_join_skips_the_nulls_of_its_key(string query, string expected, int rowsMax) =>
        CheckAsync(query, expected, rowsMax);

    [Theory]
    [InlineData("count(*) FROM generate_series(1, 4) g JOIN events ON id % 2 = g % 2 AND kind = g", "80", 80)]
    [InlineData("id FROM events JOIN (VALUES (0), (1)) v (k) ON k = id % 2 ORDER BY kind DESC, id DESC LIMIT 2", "19999 18999", 100)]
    [InlineData("id FROM events JOIN (VALUES (0), (2)) v (k) ON k = id % 7 ORDER BY kind DESC, id DESC LIMIT 1", "19999", 100)]
    public Task A_computed_key_can_have_fewer_values_than_its_column(string query, string expected, int rowsMax) =>
        CheckAsync(query, expected, rowsMax);

    [Theory]
    [InlineData("events e JOIN events p ON p.id = e.parent", 200)]
    [InlineData("events e JOIN events p ON p.id = e.parent WHERE e.parent IS NOT NULL", 200)]
    [InlineData("events e JOIN events p ON p.id = coalesce(e.parent, 0)", 20_000)]
    [InlineData("(SELECT coalesce(parent, 0) k FROM events OFFSET 0) e JOIN events p ON p.id = k", 20_000)]
    [InlineData("events e JOIN (VALUES (1), (3)) v (k) ON k = e.id WHERE e.id % 2 = 1", 1)]
    [InlineData("(SELECT id % 2 m FROM events OFFSET 0) e JOIN (VALUES (0), (1)) v (k) ON k = m", 20_000)]
    [InlineData("events WHERE parent IS NOT NULL AND parent / 100 = (SELECT 1)", 100)]
    [InlineData("events e CROSS JOIN generate_series(1, 100) WHERE parent > 0 AND EXISTS (SELECT FROM events WHERE id = e.parent)", 20_000)]
    [InlineData("events JOIN (VALUES ('0'), ('1')) v (k) ON k = data ->> 'odd'", 20_000)]
    public async Task An_estimate_is_near_the_rows(string source, int rows)
    {
        var plan = await _engine.QueryAsync($"EXPLAIN SELECT * FROM {source}");

        var estimate = plan.Split("(estimated: ")[1].Split(')')[0];
        Assert.InRange(int.Parse(estimate, CultureInfo.InvariantCulture), rows / 2, rows * 2);
    }

    // One event in 100 has a parent, and one in 5,000 a rare value. Each kind has 20 events. Most documents are missing, as long
    // ones are in a sample.
    private static MemoryEngine CreateEngine()
    {
        var tables = new MemoryTables { SampledRowsMax = 2_048 };
        SqlColumn[] columns =
            [Number("id", false), Number("kind", false), Number("parent", true), Number("rare", true), new("data", SqlType.Jsonb, true)];
        tables.Add(
            new SqlTable("events", [.. columns], [0], []).WithIndexes(
                ((string[])["(id % 2)", "kind", "parent", "rare", "(-rare)"]).Select((key, i) => $"CREATE INDEX i{i} ON events ({key})")),
            Enumerable.Range(0, 20_000).Select(id =>
                new[] { SqlValue.Int64(id), SqlValue.Int64(id % 1_000), Nth(id, 100), Nth(id, 5_000), Document(id) }));
        return new(tables);

        static SqlColumn Number(string name, bool isNullable) => new(name, SqlType.Integer, isNullable);

        static SqlValue Document(int id) => id % 10 < 2 ? SqlType.Jsonb.Parse($$"""{"odd": {{id % 2}}}""", new()) : SqlValue.Null;

        static SqlValue Nth(int id, int step) => id % step == 7 ? SqlValue.Int64(1 + (id / step)) : SqlValue.Null;
    }

    private async Task CheckAsync(string query, string expected, int rowsMax)
    {
        var (actual, rows) = (await _engine.QueryAsync($"SELECT {query}"), _engine.Tables.RowsRead);
        Assert.True(
            actual == expected && rows <= rowsMax, $"'{actual}' from {rows} rows:\n{await _engine.QueryAsync($"EXPLAIN SELECT {query}")}");
    }
}
