using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>A column of a <see cref="RandomTable"/>. Columns of the same name have the same family in all tables.</summary>
internal sealed record RandomColumn(string Name, TypeFamily Family, TypeSample Sample, bool IsNullable = true)
{
    public SqlType Type => Sample.Type;

    /// <summary>Returns the text of a value, or null.</summary>
    public string? Draw(Prng random) => IsNullable && random.Chance(0.2) ? null : random.Pick(Sample.Values);
}

/// <summary>A table with drawn types, keys and rows. No two rows have the same id, whatever the primary key is.</summary>
internal sealed class RandomTable
{
    /// <summary>The position of the first column that <see cref="RandomQueries"/> does not know. The last column is the region.</summary>
    public const int FirstTyped = 4;

    private readonly Prng _random;
    private readonly Dictionary<string, string> _included = [];

    /// <summary>Draws the keys and the rows.</summary>
    /// <param name="random">The source of all choices.</param>
    /// <param name="usual">The name, the usual primary key and the indexes of the first columns.</param>
    /// <param name="columns">All columns.</param>
    /// <param name="rowCount">The number of rows, before those are left out that repeat a key.</param>
    public RandomTable(Prng random, SqlTable usual, RandomColumn[] columns, int rowCount)
    {
        _random = random;
        int[] keyable = [.. Enumerable.Range(FirstTyped, columns.Length - FirstTyped).Where(column => columns[column].Sample.FitsKeys)];
        ImmutableArray<int> key = random.Chance(0.5) ? usual.PrimaryKey : [.. DrawKey(keyable, idChance: 0.6)];
        Columns = [.. columns.Select((column, i) => key.Contains(i) ? InPrimaryKey(column) : column)];
        var drawn = Enumerable.Range(0, 1 + random.Below(3)).Select(i => DrawIndex($"{usual.Name}_{i}", keyable));
        var described = Columns.Select(column => new SqlColumn(column.Name, column.Type, column.IsNullable));
        Definition = new(usual.Name, [.. described], key, [.. usual.Indexes, .. drawn]);

        var ids = Enumerable.Range(0, rowCount).ToArray();
        random.Shuffle(ids.AsSpan());
        foreach (var row in ids.Select(DrawRow).Where(row => !Rows.Exists(other => RepeatsKey(row, other))))
        {
            Rows.Add(row);
        }
    }

    public string Name => Definition.Name;

    public SqlTable Definition { get; }

    public RandomColumn[] Columns { get; }

    /// <summary>The texts of the values of the first rows.</summary>
    public List<string?[]> Rows { get; } = [];

    /// <summary>The primary key, if there is one, and the indexes.</summary>
    public IEnumerable<SqlIndex> Keys => Definition.PrimaryKey.IsEmpty ? Definition.Indexes
        : Definition.Indexes.Prepend(new(Definition.PrimaryKeyName, Definition.KeyOf(null), IsUnique: true));

    /// <summary>The text between the parentheses of CREATE TABLE.</summary>
    public string Body =>
        string.Join(", ", Columns.Select(column => $"{column.Name} {column.Type}{(column.IsNullable ? "" : " NOT NULL")}"))
        + (Definition.PrimaryKey.IsEmpty ? "" : $", PRIMARY KEY ({ColumnsOf(Keys.First())})");

    public static string Literal(string? text) => text is null ? "NULL" : $"'{text}'";

    public string ColumnsOf(SqlIndex index) =>
        string.Join(", ", index.Columns.Select(part => part.IsDerived ? $"lower({Columns[part.Column].Name})" : Columns[part.Column].Name));

    public IEnumerable<string> CreateIndexes(bool unique) => Definition.Indexes.Where(index => index.IsUnique == unique).Select(index =>
        $"CREATE {(unique ? "UNIQUE " : "")}INDEX {index.Name} ON {Name} ({ColumnsOf(index)}){_included.GetValueOrDefault(index.Name)}");

    public string Insert(IEnumerable<string?[]> rows) =>
        $"INSERT INTO {Name} VALUES {string.Join(", ", rows.Select(row => $"({string.Join(", ", row.Select(Literal))})"))}";

    public string?[] DrawRow(int id) => [$"{id}", .. Columns.Skip(1).Select(column => column.Draw(_random))];

    public SqlValue Parse(string? text, int column) => text is null ? default : Columns[column].Type.Parse(text, new());

    // A numeric without a scale loses its trailing zeros in a primary key, as docs/sql.md says.
    private static RandomColumn InPrimaryKey(RandomColumn column) => column with
    {
        IsNullable = false,
        Sample = column.Type != SqlType.Numeric ? column.Sample
            : column.Sample with { Values = [.. column.Sample.Values.Where(text => !(text.Contains('.') && text.EndsWith('0')))] },
    };

    private int[] DrawKey(int[] keyable, double idChance)
    {
        var key = _random.Some(2, keyable);
        return !_random.Chance(idChance) ? key : _random.Chance(0.8) ? [.. key, 0] : [0, .. key];
    }

    private SqlIndex DrawIndex(string name, int[] keyable)
    {
        var isUnique = _random.Chance(0.25);
        var key = DrawKey(keyable, idChance: isUnique ? 0.3 : 0.1);
        var others = Columns.Where((_, position) => !key.Contains(position)).Select(column => column.Name);
        _included[name] = _random.Maybe(0.4, () => $" INCLUDE ({string.Join(", ", _random.Some(5, others))})");
        var parts = key.Select(column =>
            new SqlIndexColumn(column, Columns[column].Type.IsString && _random.Chance(0.25) ? TextCase.Lower : TextCase.Kept));
        return new(name, [.. parts], isUnique);
    }

    private bool RepeatsKey(string?[] row, string?[] other) => Keys.Any(index => index.IsUnique && index.Columns.All(part =>
        (Fold(row, part), Fold(other, part)) is ({ } x, { } y)
        && Columns[part.Column].Type.Compare(Parse(x, part.Column), Parse(y, part.Column)) == 0));

    private static string? Fold(string?[] row, SqlIndexColumn part) =>
        part.IsDerived ? row[part.Column]?.ToLowerInvariant() : row[part.Column];
}
