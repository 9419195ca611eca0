namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>SEARCH, which adds a column by which the rows of a recursive query can be sorted.</summary>
internal sealed record SearchSyntax(bool IsDepthFirst, ImmutableArray<Identifier> Keys, Identifier Sequence)
{
    public static SearchSyntax? TryParse(TokenCursor tokens)
    {
        if (!tokens.Accept("search"))
            return null;
        var isDepthFirst = tokens.Accept("depth");
        if (!isDepthFirst)
            tokens.Expect("breadth");
        tokens.Expect("first", "by");
        var keys = tokens.TakeList(static t => t.TakeName());
        tokens.Expect("set");
        return new(isDepthFirst, keys, tokens.TakeName());
    }
}

/// <summary>CYCLE, which marks a row whose keys are already on its path, and ends the recursion there.</summary>
/// <param name="Marks">The value for a row that closes a cycle, and that for other rows; empty for true and false.</param>
internal sealed record CycleSyntax(
    ImmutableArray<Identifier> Keys, Identifier Mark, ImmutableArray<ExpressionSyntax> Marks, Identifier Path)
{
    public static CycleSyntax? TryParse(TokenCursor tokens)
    {
        if (!tokens.Accept("cycle"))
            return null;
        var keys = tokens.TakeList(static t => t.TakeName());
        tokens.Expect("set");
        var mark = tokens.TakeName();
        ImmutableArray<ExpressionSyntax> marks = tokens.At("to") ? [ParseMark(tokens, "to"), ParseMark(tokens, "default")] : [];
        tokens.Expect("using");
        return new(keys, mark, marks, tokens.TakeName());
    }

    private static ExpressionSyntax ParseMark(TokenCursor tokens, string keyword)
    {
        tokens.Expect(keyword);
        var mark = ExpressionParser.ParseSigned(tokens);
        if (mark is not (LiteralSyntax or CastSyntax { Operand: LiteralSyntax }))
            throw new SqlException(SqlStates.SyntaxError, "the mark of CYCLE must be a constant", mark.Offset);
        return mark;
    }
}
