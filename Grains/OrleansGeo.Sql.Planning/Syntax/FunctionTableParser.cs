namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses a function in FROM, and ROWS FROM.</summary>
internal static class FunctionTableParser
{
    public static FunctionTableSyntax Parse(TokenCursor tokens)
    {
        var offset = tokens.Offset;
        var functions = tokens.Accept("rows", "from") ? tokens.TakeListInParentheses(ParseListed) : [new(ParseCall(tokens), [])];
        var table = new FunctionTableSyntax(functions, tokens.Accept("with", "ordinality"), offset) { End = tokens.TakenEnd };
        var name = tokens.At("as") ? 1 : 0;
        if (!tokens.At("as", "(") && !(Keywords.IsName(tokens.Peek(name)) && tokens.Peek(name + 1).Is("(")
            && tokens.Peek(name + 3).Kind is TokenKind.Word or TokenKind.QuotedName))
            return table with { Alias = FromParser.ParseAlias(tokens) };

        if (table.HasOrdinality || functions is not [{ Columns.IsEmpty: true } only])
        {
            throw new SqlException(
                SqlStates.SyntaxError, "write the column definition list after its function, inside ROWS FROM (…)", tokens.Offset);
        }

        tokens.Accept("as");
        var alias = tokens.At("(") ? null : new AliasSyntax(tokens.TakeName(), []);
        return table with { Alias = alias, Functions = [only with { Columns = tokens.TakeListInParentheses(ParseColumn) }] };
    }

    private static TableFunctionSyntax ParseListed(TokenCursor tokens) =>
        new(ParseCall(tokens), tokens.Accept("as") ? tokens.TakeListInParentheses(ParseColumn) : []);

    private static ExpressionSyntax ParseCall(TokenCursor tokens)
    {
        var call = CallParser.TryParse(tokens) ?? throw tokens.Unexpected();
        if (call is CallSyntax { Over: not null } or CallSyntax { Filter: not null })
            throw new SqlException(SqlStates.SyntaxError, "a function in FROM cannot have FILTER or OVER", call.Offset);
        return call;
    }

    private static FieldDefinitionSyntax ParseColumn(TokenCursor tokens)
    {
        var column = new FieldDefinitionSyntax(tokens.TakeName(), TypeParser.Parse(tokens));
        tokens.Refuse("COLLATE in a column definition list", "collate");
        return column;
    }
}
