namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>A type of a column, with texts of values that it can hold. Some are rounded, and some are equal but look different.</summary>
internal sealed record TypeSample(SqlType Type, params string[] Values)
{
    /// <summary>The name of the type in a cast, without modifiers.</summary>
    public string Cast => Type.ShortName + (Type.Element is null ? "" : "[]");

    public bool FitsKeys => Type.Kind is not (TypeKind.Interval or TypeKind.Array);

    public bool HasExtremes => Type.Kind is not (TypeKind.Boolean or TypeKind.Uuid or TypeKind.Bytea or TypeKind.Jsonb);

    /// <summary>Whether the type has a sum that does not depend on the order of the rows.</summary>
    public bool HasSum => Type.IsInteger || Type.Kind is TypeKind.Numeric or TypeKind.Interval;

    /// <summary>Returns an expression that looks the same for equal values. A group or a tie may show any of its values.</summary>
    public string Canonical(string value) => Type switch
    {
        { Kind: TypeKind.Numeric, Scale: null } => $"round({value}, 28)",
        { Kind: TypeKind.Interval } => $"extract(epoch FROM {value})",
        _ => value,
    };
}

/// <summary>Types that can be compared with each other. Their values are those whose stored form could mislead.</summary>
internal sealed record TypeFamily(params TypeSample[] Types)
{
    private static readonly string[] s_texts = ["", " ", "a", "a ", "a\t", "A", "ab", "Ab", "a%", "b", "σ", "Σ", "\uFFFD", "\U0001F600"];

    private static readonly string[] s_times =
        ["0001-01-01", "1969-12-31 23:59:59.999999", "1970-01-01", "2024-02-29", "2024-02-29 09:30:00.5"];

    private static readonly string[] s_clocks =
        ["00:00", "00:00:00.000001", "09:30", "09:30:00.25", "09:30:00.5", "23:59:59.999999", "24:00"];

    private static readonly TypeFamily s_numbers = new(
        new(SqlType.SmallInt, "-32768", "-1", "0", "1", "2", "32767"),
        new(SqlType.Integer, "-2147483648", "0", "1", "2", "16777217", "2147483647"),
        new(SqlType.BigInt, "-9223372036854775808", "-1", "0", "1", "9007199254740992", "9007199254740993", "9223372036854775807"),
        new(SqlType.Named("numeric", 6, 2), "-1.5", "-0.001", "0", "0.1", "1", "1.005", "1.5", "100", "9999.99"),
        new(SqlType.Named("numeric", 19), "-1", "0", "1", "1.5", "100", "9007199254740993", "9223372036854775808"),
        new(SqlType.Numeric, "-1.50", "0", "0.00", "1e-28", "0.1", "1", "1.0", "1.5", "1.50", "100", "9999999999999999999999999999"),

        // A column stores minus zero as zero.
        new(SqlType.Real, "-1.5", "0", "1e-40", "0.1", "1", "1.5", "16777216", "1e30"),
        new(SqlType.Double, "-1.5", "0", "5e-324", "0.1", "0.10000000149011612", "1", "1.5", "9007199254740992", "1e300"))
    {
        Others =
        [
            "0", "1", "0.5", "1.5", "32768", "1.500000000000000000000000000000001", "9223372036854775808", "-1e31", "'NaN'::numeric",
            "'NaN'::float8", "'Infinity'::numeric", "'-Infinity'::float4", "'-0'::float4",
        ],
        Casts = ["numeric", "float8"],
    };

    private static readonly TypeFamily s_strings = new(
        new(SqlType.Text, [.. s_texts, "abc"]),
        new(SqlType.Named("varchar", 2), [.. s_texts, "ab  "]),
        new(SqlType.Named("char", 2), [.. s_texts, "ab  "]),
        new(SqlType.Named("char", 3), [.. s_texts, "abc"]))
    {
        Others = ["'a  '", "'abcd'", "'ς'", "repeat('a', 5000)"],
        Casts = ["text", "varchar", "bpchar", "varchar(1)"],
        Tests =
        [
            "# LIKE 'a%'", "# LIKE 'a %'", "# LIKE 'a'", "# LIKE 'a_'", @"# LIKE 'a\%'", "# LIKE '\uFFFD%'", "# ILIKE 'A%'", "# ~ '^a'",
            "lower(#) = 'ab'", "lower(#) IN ('a', 'a ', 'A', 'σ')", "lower(#) IN ('ς', '')", "lower(#) > 'a'", "length(#) = 1",
        ],
    };

    private static readonly TypeFamily s_moments = new(
        new(SqlType.Date, "0001-01-01", "1969-12-31", "1970-01-01", "2024-02-29", "9999-12-31"),
        new(SqlType.Timestamp, [.. s_times, "9999-12-31 23:59:59.4"]),
        new(SqlType.Named("timestamp", 0), s_times),
        new(SqlType.TimestampTz, [.. s_times, "2024-02-29 01:00+01"]),
        new(SqlType.Named("timestamptz", 3), [.. s_times, "1970-01-01 00:00:00.0005"]))
    {
        Others = ["'infinity'", "'-infinity'::date", "'infinity'::timestamptz", "'1970-01-01 00:00:00.000001'::timestamp"],
        Casts = ["date", "timestamp", "timestamptz", "timestamp(0)"],
        Tests = ["extract(year FROM #) = 1970", "date_trunc('day', #) = '2024-02-29'"],
    };

    private static readonly TypeFamily[] s_all =
    [
        s_numbers, s_numbers, s_numbers, s_numbers, s_numbers, s_strings, s_strings, s_strings, s_moments, s_moments, s_moments,
        new(new(SqlType.Time, s_clocks), new(SqlType.Named("time", 1), s_clocks)) { Casts = ["time(0)"] },
        new(new TypeSample(SqlType.Boolean, "false", "true")) { Tests = ["#", "NOT #", "# IS TRUE", "# IS NOT FALSE"] },
        new(new TypeSample(
            SqlType.Uuid, "00000000-0000-0000-0000-000000000000", "00000000-0000-0000-0000-0000000000ff",
            "00000001-0000-0000-0000-000000000000", "00000000-8000-0000-0000-000000000000", "80000000-0000-0000-0000-000000000000",
            "FFFFFFFF-FFFF-FFFF-FFFF-FFFFFFFFFFFF")),
        new(new TypeSample(SqlType.Bytea, @"\x", @"\x00", @"\x0000", @"\x0001", @"\x00ff", "a", @"\xff", @"\xffff")),
        new(new TypeSample(SqlType.Interval, "-1 day +02:00", "0", "0.000001 s", "9 hours", "24 hours", "1 day", "30 days", "1 mon")),
        new(new TypeSample(SqlType.Jsonb, "null", "true", "1", "1.5", "10", "\"a\"", "[]", "[1, \"a\"]", "{}", """{"bb": null, "c": 1}"""))
        {
            Tests = ["# ? 'a'", "# @> '1'", "# ->> 'c' = '1'", "jsonb_typeof(#) = 'null'"],
        },
        new(new TypeSample(SqlType.Integer.ToArray(), "{}", "{1}", "{1,2}", "{10}", "{2,NULL}")) { Tests = ["1 = ANY (#)"] },
        new(new TypeSample(SqlType.Text.ToArray(), "{}", "{a}", "{NULL}", """{"NULL",""}""", """{"a b",σ}""")) { Tests = ["# @> '{a}'"] },
        new(new TypeSample(SqlType.Real.ToArray(), "{}", "{0.1}", "{1e30,NULL}", "{-1.5,1}")),
        new(new TypeSample(SqlType.TimestampTz.ToArray(), "{}", "{0001-01-01}", """{"2024-02-29 09:30:00.5+01",NULL}""")),
    ];

    /// <summary>The names of the regions of the simulated cluster.</summary>
    public static TypeFamily Regions { get; } =
        new(new TypeSample(SqlType.Text, "us-east1", "us-west1", "europe-west1")) { Others = ["'mars'"], Tests = ["# LIKE 'us%'"] };

    /// <summary>Expressions to compare with, most of which no column can hold.</summary>
    public string[] Others { get; init; } = [];

    /// <summary>Types to which each value can be cast.</summary>
    public string[] Casts { get; init; } = [];

    /// <summary>Conditions on a column, for which # stands.</summary>
    public string[] Tests { get; init; } = [];

    public static TypeFamily Draw(Prng random) => random.Pick(s_all);

    /// <summary>Returns a value of the type with this name in a cast; null if no family has it.</summary>
    public static string? DrawValue(Prng random, string cast) =>
        s_all.SelectMany(family => family.Types).FirstOrDefault(type => type.Cast == cast) is { } found ? random.Pick(found.Values) : null;

    /// <summary>Returns a family of one type, for the columns whose values <see cref="RandomQueries"/> knows.</summary>
    public static TypeFamily Of(SqlType type, params string[] values) => new(new TypeSample(type, values));
}
