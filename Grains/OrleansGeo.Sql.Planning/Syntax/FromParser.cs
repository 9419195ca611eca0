namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses a FROM clause.</summary>
internal static class FromParser
{
    public static FromSyntax Parse(TokenCursor tokens)
    {
        var entered = tokens.Nesting.Enter(tokens.Offset);
        var left = ParseJoins(tokens, ParseItem(tokens));
        while (tokens.At(","))
        {
            var offset = tokens.Take().Offset;
            tokens.Nesting.Wrap(offset);
            left = new JoinSyntax(JoinForm.Comma, left, ParseNested(tokens), offset);
        }
        tokens.Nesting.Leave(entered);
        return left;
    }

    public static TableSyntax ParseTableName(TokenCursor tokens)
    {
        // No table inherits from another, so ONLY and the star change nothing.
        var isOnly = tokens.Accept("only");
        var hasParentheses = isOnly && tokens.Accept("(");
        var table = ParseQualifiedName(tokens);
        if (hasParentheses)
            tokens.Expect(")");
        else if (!isOnly)
            tokens.Accept("*");
        return table;
    }

    public static TableSyntax ParseQualifiedName(TokenCursor tokens)
    {
        var first = tokens.TakeName();
        var table = tokens.Accept(".") ? new TableSyntax(first, tokens.TakeLabel(), first.Offset) : new(null, first, first.Offset);
        return tokens.Accept(".") ? new(table.Name, tokens.TakeLabel(), first.Offset) { Database = first } : table;
    }

    public static AliasSyntax? ParseAlias(TokenCursor tokens)
    {
        if (!AcceptAs(tokens) && !Keywords.IsName(tokens.Current))
            return null;
        return new(tokens.TakeName(), tokens.At("(") ? tokens.TakeListInParentheses(static t => t.TakeName()) : []);
    }

    /// <summary>Parses one item with its joins.</summary>
    public static FromSyntax ParseNested(TokenCursor tokens)
    {
        var entered = tokens.Nesting.Enter(tokens.Offset);
        var item = ParseJoins(tokens, ParseItem(tokens));
        tokens.Nesting.Leave(entered);
        return item;
    }

    private static FromSyntax ParseJoins(TokenCursor tokens, FromSyntax left)
    {
        while (tokens.Current.Word is "join" or "inner" or "left" or "right" or "full" or "cross" or "natural")
        {
            var offset = tokens.Offset;
            tokens.Nesting.Wrap(offset);
            var isCross = tokens.Accept("cross");
            var isNatural = !isCross && tokens.Accept("natural");
            var form = isCross ? JoinForm.Inner : ParseForm(tokens);
            tokens.Expect("join");

            // A join that still waits for its condition takes further joins as its right side: a JOIN b JOIN c ON x ON y.
            left = isCross || isNatural
                ? new JoinSyntax(form, left, ParseItem(tokens), offset) { IsNatural = isNatural }
                : ParseCondition(tokens, new(form, left, ParseNested(tokens), offset));
        }
        return left;
    }

    private static JoinForm ParseForm(TokenCursor tokens)
    {
        var form = tokens.Accept("left") ? JoinForm.Left
            : tokens.Accept("right") ? JoinForm.Right
            : tokens.Accept("full") ? JoinForm.Full
            : JoinForm.Inner;
        tokens.Accept(form == JoinForm.Inner ? "inner" : "outer");
        return form;
    }

    private static JoinSyntax ParseCondition(TokenCursor tokens, JoinSyntax join)
    {
        if (tokens.Accept("on"))
            return join with { On = ExpressionParser.Parse(tokens) };
        tokens.Expect("using");
        var columns = tokens.TakeListInParentheses(static t => t.TakeName());
        return join with { Using = columns, UsingAlias = AcceptAs(tokens) ? tokens.TakeName() : null };
    }

    private static FromSyntax ParseItem(TokenCursor tokens)
    {
        var isLateral = tokens.Accept("lateral");
        var offset = tokens.Offset;
        if (tokens.AtQueryInParentheses)
        {
            var query = QueryParser.ParseInParentheses(tokens);
            var alias = ParseAlias(tokens) ?? throw new SqlException(SqlStates.SyntaxError, "subquery in FROM must have an alias", offset);
            return new DerivedTableSyntax(query, isLateral, offset) { Alias = alias };
        }
        if (!isLateral && tokens.Accept("("))
        {
            if (ParseNested(tokens) is not JoinSyntax { Alias: null } join)
                throw tokens.Unexpected();
            tokens.Expect(")");
            return join with { Alias = ParseAlias(tokens) };
        }
        if (isLateral || tokens.At("rows", "from") || AtFunction(tokens))
            return FunctionTableParser.Parse(tokens);
        var table = ParseTableName(tokens) with { Alias = ParseAlias(tokens) };
        tokens.Refuse("TABLESAMPLE", "tablesample");
        return table;
    }

    private static bool AtFunction(TokenCursor tokens) => (tokens.Peek(1).Is("(") && !tokens.At("only") && !tokens.At("("))
        || (tokens.Peek(1).Is(".") && tokens.Peek(3).Is("("))
        || CallParser.IsValueKeyword(tokens.Current) || tokens.At("collation", "for");

    private static bool AcceptAs(TokenCursor tokens) => !tokens.At("as", "of", "system") && tokens.Accept("as");
}
