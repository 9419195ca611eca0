using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>
/// Generates skewed rows, indexes and queries. Each query runs with all indexes, and then with each alone and with none. The chosen plan
/// must not read more than ten times the rows of the best of these.
/// </summary>
public sealed class GeneratedPlanTests
{
    private const int Rows = 12_000;
    private const int Columns = 6;

    // The sample has every sixth row, so it cannot tell apart much smaller numbers. They also cost less than the call that reads them.
    private const int IndistinctRows = 10;

    [Fact]
    public Task The_chosen_plan_is_near_the_best() => CompareAsync(seeds: 1, queries: 10);

    [Fact]
    [Long]
    public Task The_chosen_plan_is_near_the_best_for_many_tables() => CompareAsync(seeds: 10, queries: 40);

    private static async Task CompareAsync(int seeds, int queries)
    {
        var (failures, cliffs) = (new List<string>(), 0);
        foreach (var seed in TestSeeds.Take(seeds))
        {
            var random = new Prng(seed);
            var (rows, table) = (CreateRows(random), CreateTable(random));
            var chosen = EngineOf(table, rows, sampledRowsMax: 2_048);

            // Without statistics, a plan uses the only index if it fits at all.
            var forced = table.Indexes.Select(index => table with { Indexes = [index] }).Append(table with { Indexes = [] })
                .Select(one => EngineOf(one, rows, sampledRowsMax: 0)).ToList();
            for (var i = 0; i < queries; i++)
            {
                var sql = CreateQuery(random, rows);
                var (result, read) = await RunAsync(chosen, sql);
                var others = await Task.WhenAll(forced.Select(engine => RunAsync(engine, sql)));
                var limit = 10 * Math.Max(others.Min(static other => other.Read), IndistinctRows);
                Assert.All(others, other => Assert.Equal(result, other.Result));
                cliffs += others.Any(other => other.Read > limit) ? 1 : 0;
                if (read > limit)
                {
                    var plan = await chosen.QueryAsync($"EXPLAIN {sql}");
                    failures.Add($"GEO_SEED={seed}: {sql} read {read} rows, and the best {limit / 10}: {plan}");
                }
            }
        }

        Assert.True(failures.Count == 0, $"{failures.Count} plans are bad:\n{string.Join('\n', failures.Take(8))}");
        Assert.True(cliffs >= seeds * queries / 5, $"Only {cliffs} queries had a bad plan to avoid.");
    }

    // An entry of an index that lacks a column counts twice, because its row is read too.
    private static async Task<(string Result, long Read)> RunAsync(MemoryEngine engine, string sql)
    {
        var result = await engine.QueryAsync(sql);
        return (result, engine.Tables.RowsRead * (engine.Tables.Reads.Exists(static read => read.Index is not null) ? 2L : 1));
    }

    private static MemoryEngine EngineOf(SqlTable table, List<SqlValue[]> rows, int sampledRowsMax)
    {
        var tables = new MemoryTables { SampledRowsMax = sampledRowsMax, AppliesHints = false, BatchRowsMax = 16 };
        tables.Add(table, rows);
        return new(tables);
    }

    private static SqlTable CreateTable(Prng random) => new(
        "t", [.. Enumerable.Range(0, Columns + 1).Select(static i => new SqlColumn($"c{i}", SqlType.Integer, IsNullable: false))], [0],
        [
            .. Enumerable.Range(0, 4).Select(i => new SqlIndex(
                $"i{i}",
                [.. Enumerable.Range(0, 1 + random.Below(2)).Select(_ => new SqlIndexColumn(1 + random.Below(Columns - 1))).Distinct()],
                IsUnique: false)),
        ]);

    // The first column is the key, and the last is in no index.
    private static List<SqlValue[]> CreateRows(Prng random)
    {
        var makers = Enumerable.Range(0, Columns).Select(_ => MakerOf(random)).ToList();
        makers.Insert(0, static id => id);
        return [.. Enumerable.Range(0, Rows).Select(id => makers.Select(make => SqlValue.Int64(make(id))).ToArray())];
    }

    private static Func<int, int> MakerOf(Prng random)
    {
        var values = (int)Math.Pow(10, 1 + random.Below(4));
        return random.Below(5) switch
        {
            0 => _ => random.Below(values),
            1 => _ => random.Chance(0.95) ? 0 : random.Below(values),
            2 => _ => values / (1 + random.Below(values)),
            3 => id => (int)((long)id * values / Rows),
            _ => id => id < Rows * 0.9 ? 0 : 1 + random.Below(values),
        };
    }

    // The values come from one row, so the conditions have a match.
    private static string CreateQuery(Prng random, List<SqlValue[]> rows)
    {
        var row = rows[random.Below(Rows)];
        var conditions = string.Join(" AND ", Enumerable.Range(0, 1 + random.Below(3)).Select(_ => random.Chance(0.15)
            ? $"({CreateCondition(random, row, rows)} OR {CreateCondition(random, row, rows)})"
            : CreateCondition(random, row, rows)));
        var order = $"c{random.Below(Columns)}{(random.Chance(0.5) ? " DESC" : "")}";
        return random.Chance(0.6) ? $"SELECT count(*), sum(c{Columns}) FROM t WHERE {conditions}"
            : $"SELECT c0, c{Columns} FROM t WHERE {conditions} ORDER BY {order}, c0 LIMIT 10";
    }

    private static string CreateCondition(Prng random, SqlValue[] row, List<SqlValue[]> rows)
    {
        var column = random.Below(Columns);
        var value = row[column].AsInt64;
        return random.Below(6) switch
        {
            0 => $"c{column} BETWEEN {value} AND {value + (int)Math.Pow(10, random.Below(4))}",
            1 => $"c{column} {(random.Chance(0.5) ? "<=" : ">=")} {value}",
            2 => $"c{column} IN ({value}, {rows[random.Below(Rows)][column].AsInt64})",
            _ => $"c{column} = {value}",
        };
    }
}
