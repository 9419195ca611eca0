using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>Tests that a query reads few rows although the first column of its index has one value in many, or is mostly null.</summary>
public sealed class CompositeIndexTests
{
    private const int Rows = 6_000;

    private readonly MemoryEngine _indexed = CreateEngine(
        [Index("by_day", 1, 2, 0), Index("by_author", 1, 3), Index("by_reader", 1, 4), Index("by_end", 5)]);

    private readonly MemoryEngine _plain = CreateEngine([]);

    [Theory]
    [InlineData("(tenant, day) > (1, 1) ORDER BY tenant, day, id")]
    [InlineData("(tenant, day, id) > (1, 1, 3500) ORDER BY tenant, day, id")]
    [InlineData("(tenant, day, id) >= (1, 1, 3998) ORDER BY tenant, day, id")]
    [InlineData("(tenant, day, id) < (1, 0, 2002) ORDER BY tenant DESC, day DESC, id DESC")]
    [InlineData("(tenant, day, id) <= (1, 1, 3001) ORDER BY tenant DESC, day DESC, id DESC")]
    [InlineData("(tenant, day, id) > (2, 1, 5996) ORDER BY tenant DESC, day DESC, id DESC")]
    [InlineData("(tenant, day, id) > (1, 1, 3996) ORDER BY tenant DESC, day DESC, id DESC")]
    [InlineData("(tenant, day, id) < (1, 0, 2002) ORDER BY tenant, day, id")]
    [InlineData("tenant = 1 AND (day, id) > (0, 2997) ORDER BY day, id")]
    [InlineData("tenant = 1 AND (day > 0 OR day = 0 AND id > 2997) ORDER BY day, id")]
    [InlineData("tenant = 1 AND (0 = day AND id > 2900 OR 0 < day) ORDER BY day, id")]
    [InlineData("tenant > 1 OR tenant = 1 AND day > 1 OR tenant = 1 AND day = 1 AND id > 3997 ORDER BY tenant, day, id")]
    public Task A_page_begins_at_its_whole_key(string rest) => CheckAsync($"SELECT id FROM t WHERE {rest} LIMIT 5");

    [Theory]
    [InlineData("tenant = 1 AND (author = 7 OR reader = 7)")]
    [InlineData("tenant = 1 AND (author < 2 OR author > 497)")]
    public Task The_branches_of_an_or_use_indexes_that_begin_with_a_shared_column(string condition) =>
        CheckAsync($"SELECT id FROM t WHERE {condition} ORDER BY id");

    [Fact]
    public Task An_or_with_indexes_is_found_behind_many_that_have_none() => CheckAsync(
        $"SELECT id FROM t WHERE {string.Join(" AND ", Enumerable.Range(20, 9).Select(static n => $"day NOT BETWEEN {n} AND {n + 1}"))} "
        + "AND (id = 5 OR ends = -5007) ORDER BY id + 0");

    [Theory]
    [InlineData("JOIN t ON t.tenant = o.tenant AND (t.author = o.reader OR t.reader = o.author)")]
    [InlineData("LEFT JOIN t ON t.tenant = o.tenant AND (t.author = o.id OR t.reader = o.author)")]
    public Task A_join_by_a_shared_column_uses_the_branches_of_its_or(string join) =>
        CheckAsync($"SELECT o.id, t.id FROM t o {join} WHERE o.id = 2007 ORDER BY 1, 2");

    [Theory]
    [InlineData("tenant IN (2, 0, 2, 9) ORDER BY tenant, day, id LIMIT 5")]
    [InlineData("tenant IN (0, 1) ORDER BY day DESC, id DESC LIMIT 3 OFFSET 2")]
    [InlineData("tenant = ANY ('{1,NULL,2}') AND id % 2 = 0 ORDER BY day, id LIMIT 4")]
    [InlineData("tenant = 1 AND day IN (0, 1) ORDER BY id DESC LIMIT 5")]
    public Task Each_value_of_a_list_gives_only_its_first_rows(string rest) => CheckAsync($"SELECT id, author FROM t WHERE {rest}");

    [Theory]
    [InlineData("(author, tenant) = (# * 7, # % 3)")]
    [InlineData("tenant = 1 AND author BETWEEN # * 50 AND # * 50")]
    [InlineData("id >= # * 500 AND id < # * 500 + 3")]
    [InlineData("id > 100 + # AND id <= 103 + # * 2")]
    [InlineData("tenant = # % 2 AND day = 1 AND id > 1997 + # % 2 * 2000")]
    [InlineData("ends < -5000 - # * 100")]
    public Task Each_branch_of_a_long_or_has_its_own_span(string branch) => CheckAsync(
        $"SELECT id FROM t WHERE {string.Join(" OR ", Enumerable.Range(0, 9).Select(n => string.Join($"{n}", branch.Split('#'))))} "
        + "ORDER BY id + 0");

    [Fact]
    public async Task A_long_or_keeps_the_condition_on_its_index_beside_many_others()
    {
        var engine = CreateEngine([Index("by_author", 1, 3, 2)]);
        var others = string.Join(" AND ", Enumerable.Range(1, 40).Select(static n => $"reader > -{n}"));
        var pairs = string.Join(", ", Enumerable.Range(0, 10).Select(static n => $"({n}, {n % 2})"));

        await engine.QueryAsync($"SELECT id FROM t WHERE {others} AND tenant = 1 AND (author, day) IN ({pairs})");

        Assert.Equal(20, engine.Tables.RowsRead);
    }

    [Theory]
    [InlineData("SELECT min(a), max(a) FROM (SELECT ends AS a, id / 2 FROM t) x")]
    [InlineData("SELECT max(a) FROM (SELECT ends FROM t UNION ALL SELECT author FROM t WHERE tenant = 1) x (a)")]
    [InlineData("SELECT min(a), max(b) FROM (SELECT id, ends FROM t UNION ALL SELECT ends, id FROM t) x (a, b)")]
    public Task Extremes_use_the_indexes_below_subqueries_and_unions(string sql) => CheckAsync(sql);

    [Fact]
    public Task An_extreme_is_not_computed_for_a_row_that_its_filter_drops() =>
        CheckAsync("SELECT max(1 / day) FROM t WHERE id = 5 AND day + 0 <> 0");

    [Theory]
    [InlineData("SELECT id FROM t WHERE ends IS NOT NULL ORDER BY id + 0")]
    [InlineData("SELECT min(ends), max(ends) FROM t")]
    [InlineData("SELECT id FROM t ORDER BY ends LIMIT 5")]
    public Task Nulls_that_are_not_needed_are_not_read(string sql) => CheckAsync(sql);

    [Theory]
    [InlineData("tenant = 1 AND ($1 IS NULL OR author = $1)")]
    [InlineData("tenant = 1 AND author = coalesce($1, author)")]
    [InlineData("tenant = 1 AND CASE WHEN $1 > 0 THEN author = $1 ELSE true END")]
    public Task A_parameter_can_switch_a_condition_on(string condition) =>
        CheckAsync($"SELECT id FROM t WHERE {condition} ORDER BY id", (SqlType.Integer, SqlValue.Int64(7)));

    [Fact]
    public async Task Replicas_still_count_the_rows_after_a_key()
    {
        var plan = await _indexed.QueryAsync("EXPLAIN SELECT count(*) FROM t WHERE (tenant, day) > (0, 0)");

        Assert.Contains("partial aggregates", plan, StringComparison.Ordinal);
    }

    private static SqlIndex Index(string name, params int[] columns) => new(name, [.. columns.Select(c => new SqlIndexColumn(c))], false);

    // Three tenants have two days each, with a thousand rows a day.
    private static MemoryEngine CreateEngine(ImmutableArray<SqlIndex> indexes)
    {
        var tables = new MemoryTables { SampledRowsMax = 2_048, AppliesHints = false, BatchRowsMax = 8 };
        string[] columns = ["id", "tenant", "day", "author", "reader", "ends"];
        tables.Add(
            new("t", [.. columns.Select(static name => new SqlColumn(name, SqlType.Integer, IsNullable: name == "ends"))], [0], indexes),
            Enumerable.Range(0, Rows).Select(static id => (SqlValue[])
            [
                .. new[] { id, id / 2_000, id / 1_000 % 2, id % 500, id * 3 % 500 }.Select(static value => SqlValue.Int64(value)),
                id % 300 == 1 ? SqlValue.Int64(-id) : default,
            ]));
        return new(tables);
    }

    private async Task CheckAsync(string sql, params (SqlType, SqlValue)[] parameters)
    {
        Assert.Equal(await _plain.QueryAsync(sql, parameters), await _indexed.QueryAsync(sql, parameters));
        var rows = _indexed.Tables.RowsRead;
        Assert.True(rows <= 40, $"{rows} rows were read: {await _indexed.QueryAsync($"EXPLAIN {sql}", parameters)}");
    }
}
