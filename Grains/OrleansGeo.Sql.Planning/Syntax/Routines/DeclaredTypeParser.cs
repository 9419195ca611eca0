namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses a <see cref="DeclaredType"/>.</summary>
internal static class DeclaredTypeParser
{
    public static DeclaredType Parse(TokenCursor tokens)
    {
        var (start, name) = (tokens.Offset, PeekName(tokens));
        var after = tokens.Peek(Math.Max(0, (2 * name.Length) - 1));
        if (name.IsEmpty || !after.Is("%"))
        {
            var type = TypeParser.Parse(tokens);
            return new($"{tokens.TextFrom(start)}", name, type, start);
        }

        while (!tokens.Accept("%"))
            tokens.Take();
        var isOfColumn = tokens.TakeOneOf("type", "rowtype") == "type";
        return new($"{tokens.TextFrom(start)}", name, Type: null, start) { IsOfColumn = isOfColumn };
    }

    private static ImmutableArray<Identifier> PeekName(TokenCursor tokens)
    {
        var parts = ImmutableArray.CreateBuilder<Identifier>();
        for (var i = 0; tokens.Peek(i) is { Kind: TokenKind.Word or TokenKind.QuotedName or TokenKind.Parameter } part; i += 2)
        {
            parts.Add(new(VariableNames.NameOf(part), part.Kind == TokenKind.QuotedName, part.Offset));
            if (!tokens.Peek(i + 1).Is("."))
                break;
        }

        return parts.DrainToImmutable();
    }
}
