namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>A part of a <see cref="RandomIndex"/>.</summary>
/// <param name="Column">The position of its column.</param>
/// <param name="Form">Its expression, in which # stands for the column.</param>
/// <param name="Order">The words after it.</param>
internal sealed record RandomPart(int Column, string Form = "#", string Order = "")
{
    /// <summary>The orders in pairs, of which each is the reverse of the other.</summary>
    private static readonly string[] s_orders = ["", " DESC", " NULLS FIRST", " DESC NULLS LAST"];

    public string ReverseOrder => s_orders[Array.IndexOf(s_orders, Order) ^ 1];

    public static string DrawOrder(Prng random) => random.Pick(s_orders);

    /// <summary>Returns expressions that no value of a column makes fail.</summary>
    public static string[] FormsOf(RandomColumn column, Prng random)
    {
        var value = RandomTable.Literal(random.Pick(column.Sample.Values));
        string[] own = column.Type switch
        {
            { IsString: true } => ["lower(#)", "lower(#)", "upper(#)", "left(#, 1)", "length(#)", "(#::text || 'x')", "(#::char(1))"],
            { IsInteger: true } => ["(# / 2)", "(# % 2 + 1)", "(# * 1.5)", "(#::text)", "(# > 0)"],
            { Kind: TypeKind.Numeric } => ["round(#)", "(#::float8)", "(# + 1)"],
            { IsFloat: true } => ["(-#)", "floor(#)"],
            { Kind: TypeKind.Date or TypeKind.Timestamp } => ["(#::date)", "extract(year FROM #)", "date_trunc('day', #::timestamp)"],
            { Kind: TypeKind.Jsonb } => ["(# ->> 'c')", "((# ->> 'c')::int)", "jsonb_typeof(#)", "(# -> 'c')", "(# #>> '{c}')"],
            _ => ["(# IS NULL)"],
        };
        return [.. own, $"coalesce(#, {value})", $"nullif(#, {value})"];
    }

    /// <summary>Returns the expression for a value of the column.</summary>
    public string Of(string value) => Form.Replace(" #>>", "\0").Replace("#", value).Replace("\0", " #>>");
}

/// <summary>A key or index of a <see cref="RandomTable"/>.</summary>
internal sealed record RandomIndex(string Name, RandomPart[] Parts, bool IsUnique = false)
{
    /// <summary>Conditions of which some imply others. Each reads one column, whose name follows #.</summary>
    public static readonly string[] Predicates =
    [
        "#a > 1", "#a >= 2", "#a >= 1", "#a <= 2", "#a < 3", "#a = 2", "#a <> 2", "#a IN (1, 2)", "#a NOT IN (1, 2)", "#a IS NOT NULL",
        "(#a < 2 OR #a IS NULL)", "#a BETWEEN 1 AND 3", "#b IS NULL", "#b % 2 = 0", "#t = 'a'", "#t LIKE 'a%'", "lower(#t) <> 'a'",
    ];

    /// <summary>One of <see cref="Predicates"/>, or null.</summary>
    public string? Predicate { get; init; }

    public bool NullsNotDistinct { get; init; }

    /// <summary>The clause INCLUDE, or nothing.</summary>
    public string Included { get; init; } = "";

    /// <summary>The clause WHERE, or nothing.</summary>
    public string Where => Predicate is null ? "" : $" WHERE {Predicate.Replace("#", "")}";

    public static RandomIndex On(string name, params int[] columns) => new(name, [.. columns.Select(column => new RandomPart(column))]);
}
