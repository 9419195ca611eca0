namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses COMMENT ON, after its first word.</summary>
internal static class CommentParser
{
    public static DefinitionStatement Parse(TokenCursor tokens, int start)
    {
        tokens.Expect("on");
        var kind = tokens.Take(TokenKind.Word).Text;
        if (kind == "database")
            return new AlterDatabaseStatement(tokens.TakeName(), new DatabaseAction.SetComment(ParseText(tokens))) { Command = "COMMENT" };
        if (kind == "constraint" && tokens.Peek(2).Is("domain") && !tokens.Peek(3).Is("is") && !tokens.Peek(3).Is("."))
            return ParseOfDomain(tokens);

        var statement = kind switch
        {
            "schema" => new(CommentSubject.Schema, Unqualified(tokens.TakeName()), null, null),
            "table" => new(CommentSubject.Table, DefinitionParser.ParseName(tokens), null, null),
            "view" => new(CommentSubject.View, DefinitionParser.ParseName(tokens), null, null),
            "index" => new(CommentSubject.Index, DefinitionParser.ParseName(tokens), null, null),
            "sequence" => new(CommentSubject.Sequence, DefinitionParser.ParseName(tokens), null, null),
            "column" => ParseColumn(tokens),
            "constraint" => ParseConstraint(tokens),
            _ => throw SqlException.Unsupported($"COMMENT ON {kind.ToUpperInvariant()}", start),
        };
        return statement with { Comment = ParseText(tokens) };
    }

    /// <summary>Parses IS and the comment. Returns null for none.</summary>
    public static string? ParseText(TokenCursor tokens)
    {
        tokens.Expect("is");
        var text = tokens.Accept("null") ? "" : tokens.Take(TokenKind.String).Text;
        return text.Length == 0 ? null : text;
    }

    private static TableSyntax Unqualified(Identifier name) => new(null, name, name.Offset);

    private static CommentStatement ParseColumn(TokenCursor tokens)
    {
        List<Identifier> names = [tokens.TakeName()];
        while (tokens.Accept("."))
            names.Add(tokens.TakeLabel());
        return names switch
        {
            [var column] => throw new SqlException(SqlStates.SyntaxError, "column name must be qualified", column.Offset),
            [var table, var column] => new(CommentSubject.Column, Unqualified(table), column, null),
            [var schema, var table, var column] => new(CommentSubject.Column, new(schema, table, schema.Offset), column, null),
            _ => throw SqlException.Unsupported("a name with a database", names[0].Offset),
        };
    }

    private static AlterTypeStatement ParseOfDomain(TokenCursor tokens)
    {
        var check = tokens.TakeName();
        tokens.Expect("on", "domain");
        return new("COMMENT", DefinitionParser.ParseName(tokens), true, new TypeAction.SetCheckComment(check, ParseText(tokens)));
    }

    private static CommentStatement ParseConstraint(TokenCursor tokens)
    {
        var name = tokens.TakeName();
        tokens.Expect("on");
        return new(CommentSubject.Constraint, DefinitionParser.ParseName(tokens), name, null);
    }
}
