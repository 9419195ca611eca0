namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>
/// Finds a DO that only changes settings. Clients send one as a SET LOCAL that gives no warning outside a transaction. It is executed as
/// SET is, so it needs no rights, no transaction and no other node.
/// </summary>
internal static class DoSettings
{
    /// <summary>Returns the SET that has the effect of a statement, or else the statement.</summary>
    public static SqlStatement Simplify(DefinitionStatement statement)
    {
        if (statement is not DoStatement { Code: var code } || Lexer.SplitBeginning(code, SyntaxLimits.TokensMax).HasMistake)
            return statement;
        var (tokens, changes) = (new TokenCursor(code), ImmutableArray.CreateBuilder<SessionStatement.Set>());
        if (!tokens.Accept("begin"))
            return statement;
        while (!tokens.At("end"))
        {
            if (tokens.Accept("null", ";"))
                continue;
            if (!tokens.Accept("perform") || TakeChange(tokens) is not { } change)
                return statement;
            changes.Add(change);
        }

        var isWhole = (tokens.Accept("end", ";") || tokens.Accept("end")) && tokens.Current.Kind == TokenKind.End;
        return !isWhole || changes.Count == 0 ? statement
            : changes[^1] with { Earlier = [.. changes.SkipLast(1)], Offset = statement.Offset, Length = statement.Length };
    }

    private static SessionStatement.Set? TakeChange(TokenCursor tokens)
    {
        tokens.Accept(BuiltInObjects.CatalogSchema, ".");
        if (!tokens.Accept(GatewayFunction.SetConfig, "(") || TakeText(tokens)?.ToLowerInvariant() is not { } name
            || TakeText(tokens) is not { } value)
            return null;

        // In PostgreSQL, DO is the first query of its transaction, after which these modes are fixed.
        var isLocal = tokens.Accept("true", ")");
        return (isLocal || tokens.Accept("false", ")")) && tokens.Accept(";")
            && !name.StartsWith("transaction_", StringComparison.Ordinal) ? new("DO", name, value, isLocal) : null;
    }

    // Takes a literal and its comma.
    private static string? TakeText(TokenCursor tokens) =>
        tokens.Current.Kind == TokenKind.String && tokens.Take() is var literal && tokens.Accept(",") ? literal.Text : null;
}
