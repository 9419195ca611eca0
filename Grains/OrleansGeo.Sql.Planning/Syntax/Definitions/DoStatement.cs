namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>DO. As in PostgreSQL, its code is parsed when the statement is reached.</summary>
/// <param name="Code">A block of PL/pgSQL.</param>
/// <param name="CodeOffset">The place of the code in the text. Places within it are exact unless it has escapes.</param>
internal sealed record DoStatement(string Code, int CodeOffset) : DefinitionStatement("DO")
{
    public override bool NeedsBlock => true;

    public CodeOutline Outline { get; } = CodeOutline.Of(Code);

    /// <summary>Parses the statement after its first word.</summary>
    public static DoStatement Parse(TokenCursor tokens)
    {
        var hasLanguage = AcceptLanguage(tokens);
        var code = tokens.Take(TokenKind.String);
        _ = hasLanguage || AcceptLanguage(tokens);
        return new(code.Text, code.ContentOffset);
    }

    private static bool AcceptLanguage(TokenCursor tokens)
    {
        if (!tokens.Accept("language"))
            return false;
        var name = tokens.Take();
        if (name.Text != "plpgsql")
            throw SqlException.Unsupported("DO with another language than plpgsql", name.Offset);
        return true;
    }
}
