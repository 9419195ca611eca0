namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses a SELECT up to its WINDOW clause.</summary>
internal static class SelectParser
{
    public static SelectSyntax Parse(TokenCursor tokens)
    {
        var offset = tokens.Offset;
        tokens.Expect("select");
        var isDistinct = !tokens.Accept("all") && tokens.Accept("distinct");
        var distinctOn = isDistinct && tokens.Accept("on") ? tokens.TakeListInParentheses(ExpressionParser.Parse) : [];
        var items = !isDistinct && EndsList(tokens.Current) ? [] : tokens.TakeList(ParseItem);
        if (tokens.Accept("into"))
            tokens.Targets.Add((offset, PersistenceParser.ParseTarget(tokens)));
        return new(items, offset)
        {
            IsDistinct = isDistinct && distinctOn.IsEmpty,
            DistinctOn = distinctOn,
            From = tokens.Accept("from") ? FromParser.Parse(tokens) : null,
            AsOfSystemTime = tokens.Accept("as", "of", "system", "time") ? ExpressionParser.Parse(tokens) : null,
            Where = tokens.Accept("where") ? ExpressionParser.Parse(tokens) : null,
            HasDistinctGroupingSets = tokens.At("group", "by", "distinct"),
            GroupBy = tokens.Accept("group") ? ParseGroupBy(tokens) : [],
            Having = tokens.Accept("having") ? ExpressionParser.Parse(tokens) : null,
            Windows = tokens.Accept("window") ? tokens.TakeList(WindowParser.ParseNamed) : [],
        };
    }

    /// <summary>Tells whether the token can follow a select list.</summary>
    public static bool EndsList(Token token) => token.Kind == TokenKind.End || token.Is(";") || token.Is(")")
        || token.Word is "from" or "into" or "where" or "group" or "having" or "window" or "union" or "intersect" or "except" or "order"
            or "limit" or "offset" or "fetch" or "for" or "on" or "returning";

    public static SelectItemSyntax ParseItem(TokenCursor tokens)
    {
        if (tokens.At("*"))
            return new(new StarSyntax([], tokens.Take().Offset), null);
        var expression = ExpressionParser.ParseBeforeLabel(tokens);
        var hasAlias = !tokens.At("as", "of", "system") && (tokens.Accept("as") || Keywords.IsBareLabel(tokens.Current));
        return new(expression, hasAlias ? tokens.TakeLabel() : null) { End = tokens.TakenEnd };
    }

    private static ImmutableArray<ExpressionSyntax> ParseGroupBy(TokenCursor tokens)
    {
        tokens.Expect("by");
        _ = tokens.Accept("all") || tokens.Accept("distinct");
        return tokens.TakeList(ParseGroupKey);
    }

    private static ExpressionSyntax ParseGroupKey(TokenCursor tokens)
    {
        var offset = tokens.Offset;
        if (tokens.At("rollup", "(") || tokens.At("cube", "("))
            return new KeywordCallSyntax(tokens.Take().Text, tokens.TakeListInParentheses(ExpressionParser.Parse), offset);
        if (tokens.Accept("grouping", "sets"))
        {
            var entered = tokens.Nesting.Enter(offset);
            var sets = tokens.TakeListInParentheses(ParseGroupKey);
            tokens.Nesting.Leave(entered);
            return new KeywordCallSyntax("sets", sets, offset);
        }
        return tokens.Accept("(", ")") ? new RowSyntax([], HasKeyword: false, offset) : ExpressionParser.Parse(tokens);
    }
}
