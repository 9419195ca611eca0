namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses INSERT, UPSERT, UPDATE, DELETE and TRUNCATE, and the parts that MERGE shares with them.</summary>
internal static class WriteParser
{
    /// <summary>Parses any write but TRUNCATE. Returns null, and takes nothing, if none comes next.</summary>
    public static WriteSyntax? TryParse(TokenCursor tokens)
    {
        WriteSyntax? write = tokens.Current.Word switch
        {
            "insert" or "upsert" => ParseInsert(tokens),
            "update" => ParseUpdate(tokens),
            "delete" => ParseDelete(tokens),
            "merge" => MergeParser.Parse(tokens),
            _ => null,
        };
        return write is not null && tokens.Accept("returning") ? write with { Returning = tokens.TakeList(SelectParser.ParseItem) } : write;
    }

    public static TruncateSyntax ParseTruncate(TokenCursor tokens)
    {
        var offset = tokens.Take().Offset;
        tokens.Accept("table");
        var tables = tokens.TakeList(FromParser.ParseTableName);
        var restartsIdentity = !tokens.Accept("continue", "identity") && tokens.Accept("restart", "identity");
        return new(tables, restartsIdentity, DefinitionParser.ParseCascade(tokens), offset);
    }

    public static Overriding ParseOverriding(TokenCursor tokens) => tokens.Accept("overriding", "system", "value") ? Overriding.SystemValue
        : tokens.Accept("overriding", "user", "value") ? Overriding.UserValue
        : Overriding.Nothing;

    private static InsertSyntax ParseInsert(TokenCursor tokens)
    {
        var verb = tokens.Take();
        tokens.Expect("into");
        var table = FromParser.ParseQualifiedName(tokens) with { Alias = tokens.Accept("as") ? new(tokens.TakeName(), []) : null };
        if (tokens.Accept("default"))
        {
            tokens.Expect("values");
            return ParseConflict(tokens, new(table, [], null, verb.Offset) { IsUpsert = verb.Is("upsert") });
        }

        var columns = tokens.At("(") && !tokens.AtQueryInParentheses ? tokens.TakeListInParentheses(ParseTarget) : [];
        var overriding = ParseOverriding(tokens);
        var source = QueryParser.Parse(tokens);
        return ParseConflict(tokens, new(table, columns, source, verb.Offset) { Overriding = overriding, IsUpsert = verb.Is("upsert") });
    }

    private static InsertSyntax ParseConflict(TokenCursor tokens, InsertSyntax insert)
    {
        if (insert.IsUpsert || !tokens.At("on"))
            return insert;
        var conflict = new ConflictSyntax(tokens.Offset);
        tokens.Expect("on", "conflict");
        if (tokens.At("("))
            conflict = conflict with { Keys = tokens.TakeListInParentheses(ParseConflictKey), IndexCondition = ParseCondition(tokens) };
        else if (tokens.Accept("on", "constraint"))
            conflict = conflict with { Constraint = tokens.TakeName() };
        tokens.Expect("do");
        if (tokens.Accept("nothing"))
            return insert with { OnConflict = conflict };
        tokens.Expect("update");
        return insert with { OnConflict = conflict with { Assignments = ParseAssignments(tokens), Where = ParseCondition(tokens) } };
    }

    private static ExpressionSyntax ParseConflictKey(TokenCursor tokens)
    {
        var offset = tokens.Offset;
        ExpressionSyntax key;
        if (tokens.Accept("("))
        {
            key = ExpressionParser.Parse(tokens);
            tokens.Expect(")");
        }
        else
            key = CallParser.TryParse(tokens) ?? new ColumnSyntax([], tokens.TakeName(), offset);
        if (tokens.Current.Word is "asc" or "desc" or "nulls")
            throw new SqlException(SqlStates.InvalidColumnReference, "an order is not allowed in an ON CONFLICT clause", tokens.Offset);
        if (tokens.At("collate") || Keywords.IsName(tokens.Current))
            throw SqlException.Unsupported("a collation or an operator class in ON CONFLICT", tokens.Offset);
        return key;
    }

    private static UpdateSyntax ParseUpdate(TokenCursor tokens)
    {
        var offset = tokens.Take().Offset;
        var table = ParseTable(tokens);
        var assignments = ParseAssignments(tokens);
        return new(table, assignments, tokens.Accept("from") ? FromParser.Parse(tokens) : null, ParseWhere(tokens), offset);
    }

    private static DeleteSyntax ParseDelete(TokenCursor tokens)
    {
        var offset = tokens.Take().Offset;
        tokens.Expect("from");
        return new(ParseTable(tokens), tokens.Accept("using") ? FromParser.Parse(tokens) : null, ParseWhere(tokens), offset);
    }

    public static TableSyntax ParseTable(TokenCursor tokens)
    {
        var table = FromParser.ParseTableName(tokens);
        RefuseSystemTime(tokens);
        return tokens.Accept("as") || (Keywords.IsName(tokens.Current) && !tokens.At("set"))
            ? table with { Alias = new(tokens.TakeName(), []) }
            : table;
    }

    private static ExpressionSyntax? ParseWhere(TokenCursor tokens)
    {
        RefuseSystemTime(tokens);
        tokens.Refuse("WHERE CURRENT OF", "where", "current", "of");
        return ParseCondition(tokens);
    }

    public static void RefuseSystemTime(TokenCursor tokens)
    {
        if (tokens.At("as", "of", "system"))
            throw new SqlException(SqlStates.ReadOnlyTransaction, "a statement that writes cannot have AS OF SYSTEM TIME", tokens.Offset);
    }

    private static ExpressionSyntax? ParseCondition(TokenCursor tokens) => tokens.Accept("where") ? ExpressionParser.Parse(tokens) : null;

    public static ImmutableArray<AssignmentSyntax> ParseAssignments(TokenCursor tokens)
    {
        tokens.Expect("set");
        return tokens.TakeList(ParseAssignment);
    }

    private static AssignmentSyntax ParseAssignment(TokenCursor tokens)
    {
        if (tokens.Peek(1).Is("["))
            return ParseElementAssignment(tokens);
        var isRow = tokens.At("(");
        var columns = isRow ? tokens.TakeListInParentheses(ParseTarget) : [ParseTarget(tokens)];
        tokens.Expect("=");
        return new(columns, isRow, ExpressionParser.Parse(tokens));
    }

    private static AssignmentSyntax ParseElementAssignment(TokenCursor tokens)
    {
        var name = tokens.TakeName();
        var path = new List<ExpressionSyntax>();
        while (tokens.Accept("["))
        {
            var index = tokens.At(":") ? null : ExpressionParser.Parse(tokens);
            if (index is null || tokens.At(":") || tokens.At("]", "."))
                throw SqlException.Unsupported("an assignment to a slice, or to a part of an element,", tokens.Offset);
            tokens.Expect("]");
            path.Add(index);
        }
        tokens.Expect("=");
        tokens.Refuse("DEFAULT for an element", "default");
        var value = new ElementAssignmentSyntax([.. path], ExpressionParser.Parse(tokens), name.Offset);
        return new([new(name, HasField: false)], false, value);
    }

    public static TargetSyntax ParseTarget(TokenCursor tokens)
    {
        var target = new TargetSyntax(tokens.TakeName(), HasField: tokens.At("."));
        while (tokens.Accept("."))
            tokens.TakeLabel();
        tokens.Refuse("an assignment to a subscript", "[");
        return target;
    }
}
