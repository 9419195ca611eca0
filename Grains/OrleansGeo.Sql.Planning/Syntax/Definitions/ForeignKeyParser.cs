namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses REFERENCES and what follows it.</summary>
internal static class ForeignKeyParser
{
    public static ForeignKeySyntax Parse(TokenCursor tokens, Identifier? name, ImmutableArray<Identifier> columns, int offset)
    {
        tokens.Expect("references");
        var table = DefinitionParser.ParseName(tokens);
        var key = new ForeignKeySyntax(name, columns, table, tokens.At("(") ? DefinitionParser.ParseNames(tokens) : [], offset);

        // With one column, both mean the same.
        if (columns.Length > 1 || !tokens.Accept("match", "full"))
        {
            tokens.Refuse("MATCH FULL", "match", "full");
            tokens.Refuse("MATCH PARTIAL", "match", "partial");
            tokens.Accept("match", "simple");
        }

        var onUpdate = TryParseAction(tokens, "update");
        var onDelete = TryParseAction(tokens, "delete");
        onUpdate ??= TryParseAction(tokens, "update");
        return key with { OnDelete = onDelete ?? default, OnUpdate = onUpdate ?? default };
    }

    private static ReferentialAction? TryParseAction(TokenCursor tokens, string change)
    {
        if (!tokens.Accept("on", change))
            return null;
        tokens.Refuse("SET DEFAULT as the action of a foreign key", "set", "default");
        tokens.Refuse("SET NULL with a list of columns", "set", "null", "(");
        return tokens.Accept("no", "action") ? ReferentialAction.NoAction
            : tokens.Accept("restrict") ? ReferentialAction.Restrict
            : tokens.Accept("cascade") ? ReferentialAction.Cascade
            : tokens.Accept("set", "null") ? ReferentialAction.SetNull
            : throw tokens.Unexpected();
    }
}
