using OrleansGeo.Cli.Requests;

namespace OrleansGeo.Cli.Commands;

/// <summary>The stored names of a database and of one of its tables.</summary>
internal readonly record struct TableName(string Database, string Table)
{
    /// <summary>Reads <c>DATABASE.TABLE</c> or <c>DATABASE.SCHEMA.TABLE</c>. Returns null for another form.</summary>
    public static TableName? Parse(string text) =>
        QuotedNames.Split(text, '.') is { Length: 2 or 3 } parts && Array.TrueForAll(parts, static part => part.Length > 0)
            ? new(PartOf(parts[0]), StoredOf(text[(parts[0].Length + 1)..]))
            : null;

    /// <summary>Returns the stored name for <c>TABLE</c> or <c>SCHEMA.TABLE</c>. Any part may stand in double quotes.</summary>
    public static string StoredOf(string text) =>
        Array.ConvertAll(QuotedNames.Split(text, '.'), PartOf) is var parts && parts is [QualifiedNames.Public, var table]
            ? table
            : string.Join('.', parts);

    /// <summary>Returns the path of the table, or of something below it.</summary>
    public string Path(params IEnumerable<string> below)
    {
        string[] rest = [.. below];
        if (rest is [var kind, var name, ..] && PathNames.Follows(kind))
        {
            rest[1] = PathNames.SegmentOf(name);
        }

        return RestPath.Of(["databases", Database, "tables", Table, .. rest]);
    }

    public override string ToString() => $"{Database}.{Table}";

    // Without quotes, a part may name a dropped or unfinished table.
    private static string PartOf(string text) => QuotedNames.Unquote(text) is var name && name != text ? QualifiedNames.PartOf(name) : text;
}
