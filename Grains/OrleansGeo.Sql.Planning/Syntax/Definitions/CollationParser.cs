namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses the clause COLLATE, and the statements about collations after their first words.</summary>
internal static class CollationParser
{
    /// <summary>Returns the name after COLLATE, or null if that word does not come next.</summary>
    public static TableSyntax? TryParseClause(TokenCursor tokens) => tokens.Accept("collate") ? DefinitionParser.ParseName(tokens) : null;

    public static CreateCollationStatement ParseCreate(TokenCursor tokens)
    {
        var ifNotExists = tokens.Accept("if", "not", "exists");
        var name = DefinitionParser.ParseName(tokens);
        return tokens.Accept("from") ? new(name, ifNotExists, Options: null, DefinitionParser.ParseName(tokens))
            : new(name, ifNotExists, ParseOptions(tokens), Source: null);
    }

    public static DropCollationStatement ParseDrop(TokenCursor tokens)
    {
        var ifExists = tokens.Accept("if", "exists");
        return new(tokens.TakeList(DefinitionParser.ParseName), ifExists, DefinitionParser.ParseCascade(tokens));
    }

    public static CollationOptions ParseOptions(TokenCursor tokens)
    {
        var (offset, given) = (tokens.Offset, new Dictionary<string, string>(StringComparer.Ordinal));
        foreach (var (name, value) in tokens.TakeListInParentheses(ParseOption))
        {
            if (name.Text == "rules")
                throw SqlException.Unsupported("a collation with rules", name.Offset);
            if (name.Text is not ("provider" or "locale" or "lc_collate" or "lc_ctype" or "deterministic" or "version"))
                throw new SqlException(SqlStates.SyntaxError, $"collation attribute \"{name.Text}\" not recognized", name.Offset);
            if (!given.TryAdd(name.Text, value))
                throw Conflicting(name.Offset);
        }

        var locale = given.GetValueOrDefault("locale");
        if (locale is not null && (given.ContainsKey("lc_collate") || given.ContainsKey("lc_ctype")))
            throw Conflicting(offset);
        return given.GetValueOrDefault("provider", "libc").ToLowerInvariant() switch
        {
            "icu" when locale is not null =>
                new(locale, IsTrue(given.GetValueOrDefault("deterministic", "true"), offset), given.GetValueOrDefault("version"), offset),
            "icu" => throw new SqlException(SqlStates.InvalidObjectDefinition, "parameter \"locale\" must be specified", offset),
            "libc" or "builtin" => throw SqlException.Unsupported("a collation without provider = icu", offset),
            var other => throw new SqlException(SqlStates.InvalidObjectDefinition, $"unrecognized collation provider: {other}", offset),
        };
    }

    private static (Identifier Name, string Value) ParseOption(TokenCursor tokens)
    {
        var name = tokens.TakeLabel();
        if (name.Text == "deterministic" && !tokens.At("="))
            return (name, "true");
        tokens.Expect("=");
        return (name, tokens.Current.Kind is TokenKind.String or TokenKind.Number ? tokens.Take().Text : tokens.TakeLabel().Text);
    }

    private static bool IsTrue(string value, int offset) => value.ToLowerInvariant() switch
    {
        "true" or "on" or "1" => true,
        "false" or "off" or "0" => false,
        _ => throw new SqlException(SqlStates.SyntaxError, "deterministic requires a Boolean value", offset),
    };

    private static SqlException Conflicting(int offset) => new(SqlStates.SyntaxError, "conflicting or redundant options", offset);
}
