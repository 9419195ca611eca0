namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses MERGE, with the clauses that PostgreSQL 17 has added.</summary>
internal static class MergeParser
{
    public static MergeSyntax Parse(TokenCursor tokens)
    {
        var offset = tokens.Take().Offset;
        tokens.Expect("into");
        var table = WriteParser.ParseTable(tokens);
        tokens.Expect("using");
        var source = FromParser.ParseNested(tokens);
        WriteParser.RefuseSystemTime(tokens);
        tokens.Expect("on");
        var on = ExpressionParser.Parse(tokens);
        var clauses = ImmutableArray.CreateBuilder<MergeClauseSyntax>();
        var exhausted = new HashSet<MergeMatch>();
        do
        {
            var clause = ParseClause(tokens, table);
            if (exhausted.Contains(clause.Match))
                throw new SqlException(SqlStates.SyntaxError, "unreachable WHEN clause: an earlier one has no condition", clause.Offset);
            if (clause.Condition is null)
                exhausted.Add(clause.Match);
            clauses.Add(clause);
        }
        while (tokens.At("when"));

        return new(table, source, on, clauses.DrainToImmutable(), offset);
    }

    private static MergeClauseSyntax ParseClause(TokenCursor tokens, TableSyntax table)
    {
        var offset = tokens.Offset;
        tokens.Expect("when");
        var match = ParseMatch(tokens);
        var condition = tokens.Accept("and") ? ExpressionParser.Parse(tokens) : null;
        tokens.Expect("then");
        return new(match, condition, ParseAction(tokens, table, match), offset);
    }

    private static MergeMatch ParseMatch(TokenCursor tokens)
    {
        if (tokens.Accept("matched"))
            return MergeMatch.Both;
        tokens.Expect("not", "matched");
        if (tokens.Accept("by", "source"))
            return MergeMatch.OnlyTarget;
        tokens.Accept("by", "target");
        return MergeMatch.OnlySource;
    }

    private static WriteSyntax? ParseAction(TokenCursor tokens, TableSyntax table, MergeMatch match)
    {
        var offset = tokens.Offset;
        if (tokens.Accept("do", "nothing"))
            return null;
        if (match == MergeMatch.OnlySource)
            return ParseInsert(tokens, table);
        if (tokens.Accept("delete"))
            return new DeleteSyntax(table, null, null, offset);
        tokens.Expect("update");
        return new UpdateSyntax(table, WriteParser.ParseAssignments(tokens), null, null, offset);
    }

    private static InsertSyntax ParseInsert(TokenCursor tokens, TableSyntax table)
    {
        var offset = tokens.Offset;
        tokens.Expect("insert");
        if (tokens.Accept("default", "values"))
            return new(table, [], null, offset);
        var columns = tokens.At("(") ? tokens.TakeListInParentheses(WriteParser.ParseTarget) : [];
        var overriding = WriteParser.ParseOverriding(tokens);
        tokens.Expect("values");
        var values = new ValuesSyntax([tokens.TakeListInParentheses(ExpressionParser.Parse)], offset);
        return new(table, columns, values, offset) { Overriding = overriding };
    }
}
