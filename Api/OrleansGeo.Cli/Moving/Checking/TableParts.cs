using OrleansGeo.Cli.Moving.Source;

namespace OrleansGeo.Cli.Moving.Checking;

/// <summary>A column or a constraint within a <c>CREATE TABLE</c>.</summary>
/// <param name="Name">Its name, without quotes.</param>
/// <param name="Text">Its definition.</param>
/// <param name="IsColumn">False for a constraint.</param>
/// <param name="WithoutDefault">The definition of a column without its default; null if it has none.</param>
/// <param name="IsGenerated">True for a column that is computed from others.</param>
internal sealed record TablePart(string Name, string Text, bool IsColumn, string? WithoutDefault, bool IsGenerated)
{
    /// <summary>Returns whether its expression may read one of some columns.</summary>
    public bool Reads(IEnumerable<string> columns) =>
        (IsGenerated || !IsColumn) && TableParts.Names(Text, columns, skipped: IsColumn ? 1 : 2);
}

/// <summary>A table of a dump, divided so that each column, default and check can be tried or left out alone.</summary>
/// <param name="Table">The table.</param>
/// <param name="Head">Its first statement up to the list of parts.</param>
/// <param name="Parts">Its columns and constraints.</param>
/// <param name="Tail">The clauses after that list.</param>
internal sealed record TableParts(DumpedObject Table, string Head, ImmutableArray<TablePart> Parts, string Tail)
{
    /// <summary>Divides a table; null for another object, and for a table without such a list.</summary>
    public static TableParts? Of(DumpedObject table)
    {
        var creation = table.Statements[0];
        var words = table.Kind == DumpedObject.Table ? SqlWord.Split(creation) : [];
        var open = words.FindIndex(static word => word.Text == "(");
        var close = words.FindIndex(static word => word is { Text: ")", Depth: 0 });
        if (open < 0 || close <= open + 1)
        {
            return null;
        }

        int[] ends = [open, .. Enumerable.Range(open, close - open).Where(i => words[i] is { Text: ",", Depth: 1 }), close];
        var parts = ends.Zip(ends.Skip(1), (before, after) => PartOf(creation[words[before + 1].Start..words[after - 1].End]));
        return new(table, creation[..words[open].Start], [.. parts], creation[words[close].End..]);
    }

    /// <summary>Returns whether a text has the name of one of some columns, after some first words.</summary>
    public static bool Names(string text, IEnumerable<string> columns, int skipped = 0) =>
        SqlWord.Split(text).Skip(skipped).Select(static word => word.Name).Intersect(columns, StringComparer.Ordinal).Any();

    /// <summary>Returns the name of a part for users.</summary>
    public string TitleOf(TablePart part) => $"{(part.IsColumn ? "column" : "constraint")} {Table.FullName} {part.Name}";

    /// <summary>Returns the name of its default, in the form of a default that the dump has apart.</summary>
    public string TitleOfDefault(TablePart part) => $"default {Table.FullName} {part.Name}";

    /// <summary>Returns the statement that creates the table with other parts.</summary>
    public string Create(IEnumerable<string> parts, bool hasTail) =>
        $"{Head}(\n    {string.Join(",\n    ", parts)}\n){(hasTail ? Tail : "")}";

    private static TablePart PartOf(string text)
    {
        var words = SqlWord.Split(text).FindAll(static word => word.Depth == 0);
        if (words[0].Text is "CONSTRAINT" or "NOT")
        {
            return new(words[words[0].Text == "NOT" ? 2 : 1].Name, text, IsColumn: false, WithoutDefault: null, IsGenerated: false);
        }

        // The expression of a default has these words only within parentheses.
        var start = words.FindIndex(static word => word.Text == "DEFAULT");
        var end = start < 0 ? -1 : words.FindIndex(start, static word => word.Text is "CONSTRAINT" or "NOT" or "COLLATE");
        var plain = start < 0 ? null : $"{text[..words[start].Start]}{(end < 0 ? "" : text[words[end].Start..])}".TrimEnd();
        return new(words[0].Name, text, IsColumn: true, plain, words.Exists(static word => word.Text == "GENERATED"));
    }
}
