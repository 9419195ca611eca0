namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses windows and their frames.</summary>
internal static class WindowParser
{
    /// <summary>Parses what follows OVER.</summary>
    public static WindowSyntax ParseOver(TokenCursor tokens)
    {
        var offset = tokens.Offset;
        return tokens.At("(") ? ParseDefinition(tokens) : new(tokens.TakeName(), [], [], offset) { IsName = true };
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
        var frame = ParseFrame(tokens);
        tokens.Expect(")");
        return new(name, partitionBy, orderBy, offset) { Frame = frame?.Frame == WindowFrame.Default ? null : frame };
    }

    private static FrameSyntax? ParseFrame(TokenCursor tokens)
    {
        if (tokens.Current.Word is not ("range" or "rows" or "groups"))
            return null;
        var unit = tokens.Take().Word switch { "range" => FrameUnit.Range, "rows" => FrameUnit.Rows, _ => FrameUnit.Groups };
        var (hasEnd, offset) = (tokens.Accept("between"), tokens.Offset);
        var start = ParseBound(tokens);
        if (hasEnd)
            tokens.Expect("and");
        var end = hasEnd ? ParseBound(tokens) : (Bound: FrameBound.CurrentRow, Offset: null);
        if (start.Bound == FrameBound.UnboundedFollowing || end.Bound == FrameBound.UnboundedPreceding || end.Bound < start.Bound)
            throw new SqlException(SqlStates.WindowingError, "a frame cannot end before it starts", offset);
        return new(new(unit, start.Bound, end.Bound, ParseExclusion(tokens)), start.Offset, end.Offset);
    }

    private static (FrameBound Bound, ExpressionSyntax? Offset) ParseBound(TokenCursor tokens)
    {
        if (tokens.Accept("unbounded", "preceding"))
            return (FrameBound.UnboundedPreceding, null);
        if (tokens.Accept("unbounded", "following"))
            return (FrameBound.UnboundedFollowing, null);
        if (tokens.Accept("current", "row"))
            return (FrameBound.CurrentRow, null);

        var distance = ExpressionParser.Parse(tokens);
        if (tokens.Accept("preceding"))
            return (FrameBound.Preceding, distance);
        if (tokens.Accept("following"))
            return (FrameBound.Following, distance);
        throw tokens.Unexpected();
    }

    private static FrameExclusion ParseExclusion(TokenCursor tokens)
    {
        if (!tokens.Accept("exclude") || tokens.Accept("no", "others"))
            return FrameExclusion.NoOthers;
        if (tokens.Accept("current", "row"))
            return FrameExclusion.CurrentRow;
        if (tokens.Accept("group"))
            return FrameExclusion.Group;
        if (tokens.Accept("ties"))
            return FrameExclusion.Ties;
        throw tokens.Unexpected();
    }
}
