namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>
/// The clauses of a column or table that PostgreSQL lacks. A dump has them in a comment after the type of a column, so only OrleansGeo
/// reads them. See docs/adr/0062.
/// </summary>
/// <param name="IsHidden">Whether the column is NOT VISIBLE.</param>
/// <param name="Table">The clauses of the table; null if the note has none.</param>
internal sealed record DumpNote(bool IsHidden, TableClauses? Table)
{
    private const string Start = "/* OrleansGeo: ";
    private const string End = " */";

    /// <summary>Returns the comment. No name in it can end it, because it has no asterisk.</summary>
    public static string Write(string clauses) => Start + clauses.Replace("%", "%25").Replace("*", "%2A") + End;

    /// <summary>Returns the clauses if the text between two tokens is such a comment; otherwise null.</summary>
    public static string? TryRead(ReadOnlySpan<char> gap) =>
        gap.Trim() is var comment && comment.Length > Start.Length + End.Length
        && comment.StartsWith(Start, StringComparison.Ordinal) && comment.EndsWith(End, StringComparison.Ordinal)
            ? $"{comment[Start.Length..^End.Length]}".Replace("%2A", "*").Replace("%25", "%")
            : null;

    /// <summary>Parses the note before the current token; null if there is none.</summary>
    public static DumpNote? TryParse(TokenCursor outer)
    {
        if (outer.FindNote() is not { } tokens)
            return null;
        var note = new DumpNote(tokens.Accept("not", "visible"), tokens.Accept("table") ? CreateTableParser.ParseClauses(tokens) : null);
        tokens.ExpectEnd();
        return note;
    }

    /// <summary>Parses the note after a constraint that only stands for FOLLOWS; null if there is none.</summary>
    public static ForeignKeySyntax? TryParseFollows(TokenCursor outer)
    {
        if (outer.FindNote() is not { } tokens)
            return null;
        var follows = CreateTableParser.ParseFollows(tokens);
        tokens.ExpectEnd();
        return follows;
    }
}

/// <summary>The clauses after the columns of CREATE TABLE. See <see cref="CreateTableStatement"/>.</summary>
internal sealed record TableClauses(ImmutableArray<StorageParameter> Parameters, LocalitySyntax? Locality, bool? SurvivesRegion);
