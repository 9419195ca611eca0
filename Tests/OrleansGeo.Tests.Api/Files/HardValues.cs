namespace OrleansGeo.Tests.Api.Files;

/// <summary>A declared type, and texts of its values that a file may confuse with null, with its own syntax, or with each other.</summary>
internal sealed record HardValues(string Type, params string[] Texts)
{
    private static readonly string[] s_texts =
    [
        "", " ", " a ", "null", "NULL", @"\N", @"\.", @"\", @"a\nb", @"\\", "a\nb", "\r", "a\r\nb", "\t", "\"", "\"a\"", "'a'", "a,b",
        "a;b", "{a}", "é😀", "\uFEFFa", "=1+1", "'=1", "-", "--", "Total", "id", "c0", "#", "007", "\b\f\v\u001A",
    ];

    private static readonly string[] s_json =
    [
        "null", "\"null\"", "\"\"", "\"1\"", "1.234", "true", "[]", "{}", "[null]", "[{\"a\": 1}]", "\"{a}\"", "\"\\\\N\"", "-1",
        """{"b": "x\ny\\", "a": null}""", """{"S": "x"}""", """{"$oid": "x"}""", "12345678901234567890123456789012345678901234567890",
        """{"price": 19.90, "n": [1.0, -0.0, 1e2]}""", " null ", "{\r\n\t\"b\" : 1,\n\"a\":\"\\u00e9\\/\"}\n", """{"a": 1, "a": 2}""",
    ];

    private static readonly string[] s_nonFinite = ["NaN", "Infinity", "-Infinity", "-0"];

    private static readonly string[] s_times =
        ["2024-02-29 12:00:00.123456", "0001-01-01 00:00", "9999-12-31 23:59:59", "1999-12-31 23:59:59.5", "infinity", "-infinity"];

    private static readonly HardValues[] s_scalars =
    [
        new("boolean", "true", "false"),
        new("smallint", "0", "-32768", "32767"),
        new("integer", "1000", "-2147483648"),
        new("bigint", "9007199254740993", "-9223372036854775808"),
        new("real", ["1.234", "4.1", "1e-45", "3.4028235e38", "1234567", .. s_nonFinite]),
        new("double precision", ["1.234", "0.1", "1e300", "-5e-324", "100000000000000000000", .. s_nonFinite]),
        new("numeric", ["1.000", "17.500", "-0.000001", $"{new string('9', 40)}.50", "1e-60", $"1.{new string('0', 40)}", .. s_nonFinite]),
        new("numeric(10,3)", "2", "17.5", "-1234567.891", "NaN"),
        new("numeric(5)", "12345", "-1"),
        new("text", s_texts),
        new("varchar(20)", s_texts),
        new("char(8)", s_texts),
        new("bytea", @"\x", @"\x00ff10", @"\xdeadbeef", @"\x75e69d6de79f", @"\xd31d35", @"\x5c4e", @"\x9ee965", @"\xf800"),
        new("uuid", "00000000-0000-0000-0000-000000000000", "123e4567-e89b-12d3-a456-426614174000"),
        new("date", "0001-01-01", "2024-01-02", "9999-12-31", "infinity", "-infinity"),
        new("time", "00:00", "08:30", "23:59:59.999999", "24:00"),
        new("time(1)", "08:30:00.25"),
        new("timestamp", s_times),
        new("timestamp(0)", s_times),
        new("timestamptz", s_times),
        new("interval", "0", "-1 day +02:00", "1 year 2 mons 3 days 04:05:06.789", "-00:00:00.000001", "100 hours"),
    ];

    /// <summary>All types that a column can have.</summary>
    public static ImmutableArray<HardValues> All { get; } =
        [.. s_scalars, new("jsonb", s_json), new("json", s_json), .. s_scalars.Select(ArrayOf)];

    public bool IsArray => Type.EndsWith("[]", StringComparison.Ordinal);

    public bool CanBeKey => !IsArray && Type is not ("interval" or "json" or "jsonb");

    /// <summary>Returns one of the values as a literal of SQL, or NULL after the last.</summary>
    public string LiteralAt(int position) => Texts.ElementAtOrDefault(position % (Texts.Length + 1)) is { } text
        ? $"'{text.Replace("'", "''", StringComparison.Ordinal)}'"
        : "NULL";

    private static HardValues ArrayOf(HardValues scalar)
    {
        var elements = Array.ConvertAll(scalar.Texts, static text =>
            $"\"{text.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"");
        return new($"{scalar.Type}[]", "{}", "{NULL}", $"{{{elements[0]}}}", $"{{{string.Join(',', elements)},NULL}}");
    }
}
