namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>
/// Four tables with the same names of columns, and different keys. The columns id, a, b and t have fixed types; u, v and w have drawn
/// ones; the last names a region. Values repeat often, and many are null.
/// </summary>
internal sealed class RandomSchema
{
    private static readonly string[] s_numbers = ["0", "1", "2", "3", "4"];

    private static readonly (string Name, TypeFamily Family)[] s_fixed =
    [
        ("id", TypeFamily.Of(SqlType.Integer, s_numbers)), ("a", TypeFamily.Of(SqlType.SmallInt, s_numbers)),
        ("b", TypeFamily.Of(SqlType.BigInt, s_numbers)), ("t", TypeFamily.Of(SqlType.Text, "", "a", "A", "ab", "Ab", "b", "ba")),
    ];

    private static readonly (string Name, int[] Key, RandomIndex[] Indexes)[] s_tables =
    [
        ("p", [0], [RandomIndex.On("p_a", 1), RandomIndex.On("p_t_b", 3, 2)]),
        ("q", [1, 0], [RandomIndex.On("q_b_id", 2, 0), new("q_lower", [new(3, "lower(#)")])]),
        ("r", [0], [RandomIndex.On("r_a_b", 1, 2), RandomIndex.On("r_b_id", 2, 0) with { IsUnique = true }]),
        ("s", [], [new("s_a_b", [new(1), new(2, Order: " DESC")]), RandomIndex.On("s_t", 3) with { Predicate = "#a IS NOT NULL" }]),
    ];

    public RandomSchema(Prng random)
    {
        IsLarge = random.Chance(0.1);
        (string Name, TypeFamily Family)[] families =
            [.. s_fixed, .. "uvw".Select(name => ($"{name}", TypeFamily.Draw(random))), ("region", TypeFamily.Regions)];
        Tables = [.. s_tables.Select(usual => new RandomTable(random, usual, Columns(), RowCount()))];

        int RowCount() => random.Chance(0.05) ? 0 : 4 + random.Below(IsLarge ? 60 : 6);

        RandomColumn[] Columns() =>
        [
            .. families.Select(one =>
                new RandomColumn(one.Name, one.Family, random.Pick(one.Family.Types), IsNullable: one.Name is not ("id" or "region"))),
        ];
    }

    public RandomTable[] Tables { get; }

    /// <summary>Whether the tables have too many rows for joins of more than two.</summary>
    public bool IsLarge { get; }

    /// <summary>The statements that create the tables in PostgreSQL. Indexes that are not unique do not change its results.</summary>
    public string Script => string.Join(";\n", Tables.SelectMany(IEnumerable<string> (table) =>
    [
        $"DROP TABLE IF EXISTS {table.Name}", $"CREATE TABLE {table.Name} ({table.Body})", .. table.CreateIndexes(unique: true),
        .. table.Rows.Chunk(100).Select(table.Insert), $"ANALYZE {table.Name}",
    ]));

    public MemoryTables CreateTables()
    {
        var tables = new MemoryTables();
        foreach (var table in Tables)
        {
            tables.Add(table.Definition, table.Rows.Select(row => row.Select(table.Parse).ToArray()));
        }

        return tables;
    }
}
