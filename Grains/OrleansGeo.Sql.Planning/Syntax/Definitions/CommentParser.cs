namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses COMMENT ON, after its first word.</summary>
internal static class CommentParser
{
    public static CommentStatement Parse(TokenCursor tokens, int start)
    {
        tokens.Expect("on");
        var kind = tokens.Take(TokenKind.Word).Text;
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

    private static CommentStatement ParseConstraint(TokenCursor tokens)
    {
        var name = tokens.TakeName();
        tokens.Expect("on");
        if (tokens.At("domain") && !tokens.Peek(1).Is("is") && !tokens.Peek(1).Is("."))
            throw SqlException.Unsupported("a comment on a constraint of a domain", tokens.Offset);
        return new(CommentSubject.Constraint, DefinitionParser.ParseName(tokens), name, null);
    }
}
