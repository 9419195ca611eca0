namespace OrleansGeo.Cli.Moving;

/// <summary>Quotes names and values for statements that PostgreSQL and OrleansGeo both read.</summary>
internal static class SqlText
{
    /// <summary>Returns a name with its schema, both in quotes.</summary>
    public static string Qualified(string schema, string name) => $"{QuotedNames.Quote(schema)}.{QuotedNames.Quote(name)}";

    /// <summary>Returns names in quotes, separated by commas.</summary>
    public static string Names(IEnumerable<string> names) => string.Join(", ", names.Select(QuotedNames.Quote));

    /// <summary>Returns a literal without a type. The connection must have <c>standard_conforming_strings</c>.</summary>
    public static string Literal(string value) => $"'{value.Replace("'", "''", StringComparison.Ordinal)}'";

    /// <summary>Returns the beginning of a long string, for a message.</summary>
    public static string Shorten(string text, int characters) => text.Length > characters ? text[..characters] + "…" : text;

    /// <summary>Returns literals, separated by commas.</summary>
    public static string Literals(IEnumerable<string> values) => string.Join(", ", values.Select(Literal));
}
