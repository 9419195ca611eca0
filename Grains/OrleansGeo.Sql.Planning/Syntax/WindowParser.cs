namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses windows. The only frame is the default one, which may be spelled out.</summary>
internal static class WindowParser
{
    /// <summary>Parses what follows OVER.</summary>
    public static WindowSyntax ParseOver(TokenCursor tokens)
    {
        var offset = tokens.Offset;
        return tokens.At("(") ? ParseDefinition(tokens) : new(tokens.TakeName(), [], [], offset);
    }

    public static NamedWindowSyntax ParseNamed(TokenCursor tokens)
    {
        var name = tokens.TakeName();
        tokens.Expect("as");
        return new(name, ParseDefinition(tokens));
    }

    private static WindowSyntax ParseDefinition(TokenCursor tokens)
    {
        var offset = tokens.Offset;
        tokens.Expect("(");
        var hasBase = Keywords.IsName(tokens.Current) && tokens.Current.Word is not ("partition" or "range" or "rows" or "groups");
        Identifier? name = hasBase ? tokens.TakeName() : null;
        ImmutableArray<ExpressionSyntax> partitionBy = [];
        if (tokens.Accept("partition"))
        {
            tokens.Expect("by");
            partitionBy = tokens.TakeList(ExpressionParser.Parse);
        }
        var orderBy = QueryParser.ParseOrderBy(tokens);
        if (!tokens.Accept("range", "unbounded", "preceding", ")")
            && !tokens.Accept("range", "between", "unbounded", "preceding", "and", "current", "row", ")"))
        {
            if (tokens.Current.Word is "range" or "rows" or "groups")
                throw SqlException.Unsupported($"a window frame with {tokens.Current.Word.ToUpperInvariant()}", tokens.Offset);
            tokens.Expect(")");
        }
        return new(name, partitionBy, orderBy, offset);
    }
}
