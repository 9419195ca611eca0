using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>Four small tables with the same columns and different keys. Their values repeat often, and many are null.</summary>
internal sealed class RandomSchema
{
    private static readonly string?[] s_texts = [null, "", "a", "A", "ab", "Ab", "b", "ba"];

    private static readonly SqlTable[] s_tables =
    [
        Define("p", [0], Index("p_a", 1), Index("p_t_b", 3, 2)),
        Define("q", [1, 0], Index("q_b_id", 2, 0), new("q_lower", [new(3, IsLower: true)], IsUnique: false)),
        Define("r", [0], Index("r_a_b", 1, 2), Index("r_b_id", 2, 0) with { IsUnique = true }),
        Define("s", []),
    ];

    private readonly List<List<SqlValue[]>> _rows;

    public RandomSchema(Prng random) => _rows = [.. s_tables.Select(table => CreateRows(table, random))];

    /// <summary>The statements that create the same tables in PostgreSQL. Indexes do not change its results.</summary>
    public string Script => string.Concat(s_tables.Zip(_rows, (table, rows) =>
        $"DROP TABLE IF EXISTS {table.Name}; CREATE TABLE {table.Name} (id integer, a smallint, b bigint, t text);\n"
        + string.Concat(rows.Select(row => $"INSERT INTO {table.Name} VALUES ({string.Join(", ", row.Select(Literal))});\n"))));

    public MemoryTables CreateTables()
    {
        var tables = new MemoryTables();
        foreach (var (table, rows) in s_tables.Zip(_rows))
        {
            tables.Add(table, rows);
        }

        return tables;
    }

    private static SqlIndex Index(string name, params int[] columns) => new(name, [.. columns.Select(c => new SqlIndexColumn(c))], false);

    private static SqlTable Define(string name, ImmutableArray<int> key, params ImmutableArray<SqlIndex> indexes) => new(
        name,
        [new("id", SqlType.Integer, false), new("a", SqlType.SmallInt, !key.Contains(1)),
        new("b", SqlType.BigInt, true), new("t", SqlType.Text, true)],
        key,
        indexes);

    private static string Literal(SqlValue value) =>
        value.IsNull ? "NULL" : value.Reference is string text ? $"'{text}'" : $"{value.AsInt64}";

    private static List<SqlValue[]> CreateRows(SqlTable table, Prng random)
    {
        var ids = Enumerable.Range(0, random.Chance(0.05) ? 0 : 4 + random.Below(6)).ToArray();
        random.Shuffle(ids.AsSpan());
        return [.. ids.Select(id =>
            new[] { SqlValue.Int64(id), Number(1), Number(2), SqlValue.Text(s_texts[random.Below(s_texts.Length)]) })];

        SqlValue Number(int column) => table.Columns[column].IsNullable && random.Chance(0.2) ? default : SqlValue.Int64(random.Below(5));
    }
}
