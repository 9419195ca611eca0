using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>Tests that IN, ANY and ALL do not compare each row with each value, and still give the results of those comparisons.</summary>
public sealed class MembershipTests
{
    private const string Rows = "WITH t AS (SELECT n, nullif(n % 1500, 7) AS k FROM generate_series(1, 3000) n) ";

    // Comparing all pairs takes hundreds.
    private const int YieldsMax = 30;

    [Theory]
    [InlineData("(o.x, o.y) IN (SELECT x, y FROM t #)")]
    [InlineData("(o.x, 1, o.z) NOT IN (SELECT x, y, z FROM t #)")]
    [InlineData("o.x IN (SELECT y FROM t #)")]
    [InlineData("o.x < ANY (SELECT y FROM t #)")]
    [InlineData("o.x >= ANY (SELECT y::bigint FROM t #)")]
    [InlineData("o.x <> ANY (SELECT y FROM t #)")]
    [InlineData("o.x > ALL (SELECT y / 2.0 FROM t #)")]
    [InlineData("o.x <= ALL (SELECT y FROM t #)")]
    [InlineData("o.x = ALL (SELECT y FROM t #)")]
    [InlineData("ARRAY[o.x, o.y] > ALL (SELECT ARRAY[x, y] FROM t #)")]
    public async Task A_subquery_that_runs_once_gives_the_results_of_a_correlated_one(string test)
    {
        var results = new HashSet<string?>();
        foreach (var seed in TestSeeds.Take(40))
        {
            var engine = CreateEngine(new(seed));
            var (once, correlated) = (await RunAsync(engine, "WHERE id < $1"), await RunAsync(engine, "WHERE id < $1 + 0 * o.id"));

            Assert.Equal(correlated, once);

            results.UnionWith(once);

            async Task<List<string?>> RunAsync(MemoryEngine on, string condition)
            {
                var sql = $"SELECT {test.Replace("#", condition, StringComparison.Ordinal)} FROM t o ORDER BY id";
                return (await on.RunAsync(sql, (SqlType.Integer, SqlValue.Int64((long)(seed % 5))))).Rows.ConvertAll(static row => row[0]);
            }
        }

        Assert.Superset(new HashSet<string?> { "t", "f" }, results);
    }

    [Theory]
    [InlineData("(n, k) NOT IN (SELECT k, n FROM t WHERE n <> 1507)", "1500")]
    [InlineData("n = 0 OR (n, k) IN (SELECT k, n FROM t)", "1498")]
    [InlineData("n > ALL (SELECT n / 2 FROM t)", "1500")]
    [InlineData("n < ANY (SELECT k FROM t)", "1498")]
    public async Task A_subquery_is_not_compared_with_each_row(string condition, string expected)
    {
        var engine = new MemoryEngine(new()) { YieldsMax = YieldsMax };

        Assert.Equal(expected, await engine.QueryAsync($"{Rows} SELECT count(*) FROM t WHERE {condition}"));
    }

    [Theory]
    [InlineData("1 < ANY (SELECT 10 / (5 - x) FROM generate_series(1, 9) x)", "t")]
    [InlineData("0 > ALL (SELECT 10 / (5 - x) FROM generate_series(1, 9) x)", "f")]
    [InlineData("5 < ANY (WITH RECURSIVE z (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM z) TABLE z)", "t")]
    public async Task A_subquery_is_read_only_to_the_row_that_decides(string test, string expected) =>
        Assert.Equal(expected, await new MemoryEngine(new()) { YieldsMax = YieldsMax }.QueryAsync($"SELECT {test}"));

    [Fact]
    public async Task A_row_that_fails_before_one_decides_fails_the_statement()
    {
        const string Sql = "SELECT n < ANY (SELECT 10 / (5 - x) FROM generate_series(1, 9) x) FROM generate_series(1, 10) n";

        var error = await Assert.ThrowsAsync<SqlException>(() => new MemoryEngine(new()).RunAsync(Sql));

        Assert.Equal(SqlStates.DivisionByZero, error.State);
    }

    [Theory]
    [InlineData("n")]
    [InlineData("n::numeric")]
    public async Task A_list_of_parameters_is_not_compared_with_each_row(string operand)
    {
        var engine = new MemoryEngine(new()) { YieldsMax = YieldsMax };
        var numbers = Enumerable.Range(1, 2_000).ToList();
        var sql = $"{Rows} SELECT count(*) FROM t WHERE {operand} IN ({string.Join(", ", numbers.Select(static n => $"${n}"))})";

        Assert.Equal("1500", await engine.QueryAsync(sql, [.. numbers.Select(static n => (SqlType.Integer, SqlValue.Int64(2 * n)))]));
    }

    [Fact]
    public void Each_execution_has_the_list_of_its_own_parameters()
    {
        var list = new InList(new Constant(SqlValue.Int64(1), SqlType.Integer), [new Parameter(0, SqlType.Integer)]);
        var evaluate = ExpressionCompiler.Compile(list, static _ => -1);

        Assert.True(evaluate([], new() { Parameters = [SqlValue.Int64(1)] }).IsTrue);
        Assert.False(evaluate([], new() { Parameters = [SqlValue.Int64(2)] }).IsTrue);
    }

    private static MemoryEngine CreateEngine(Prng random)
    {
        var tables = new MemoryTables();
        string[] columns = ["id", "x", "y", "z"];
        tables.Add(
            new("t", [.. columns.Select(static name => new SqlColumn(name, SqlType.Integer, IsNullable: name != "id"))], [0], []),
            [.. Enumerable.Range(0, 12).Select(id => new[] { SqlValue.Int64(id), Draw(), Draw(), Draw() })]);
        return new(tables);

        SqlValue Draw() => random.Chance(0.25) ? SqlValue.Null : SqlValue.Int64(random.Below(3));
    }
}
