using Change = System.Func<OrleansGeo.Sql.Planning.Syntax.RoutineSyntax, OrleansGeo.Sql.Planning.Syntax.RoutineSyntax>;

namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Parses the options of CREATE FUNCTION and ALTER FUNCTION, each as a change of the definition.</summary>
internal static class RoutineOptionParser
{
    public static ImmutableArray<Change> ParseAll(TokenCursor tokens, bool isCreate)
    {
        var (changes, subjects) = (ImmutableArray.CreateBuilder<Change>(), new HashSet<string>(StringComparer.Ordinal));
        for (var start = tokens.Offset; TryParse(tokens, isCreate) is var (subject, change); start = tokens.Offset)
        {
            changes.Add(subjects.Add(subject) ? change
                : throw new SqlException(SqlStates.SyntaxError, "conflicting or redundant options", start));
        }

        return changes.DrainToImmutable();
    }

    public static Token TakeString(TokenCursor tokens) =>
        tokens.Current.Kind == TokenKind.String ? tokens.Take() : throw tokens.Unexpected();

    private static (string Subject, Change Change)? TryParse(TokenCursor tokens, bool isCreate)
    {
        if (tokens.Current.Word is "window" or "support" or "transform" or "depends")
            throw SqlException.Unsupported($"{tokens.Current.Text.ToUpperInvariant()} for a function", tokens.Offset);
        if (isCreate && tokens.Accept("language") && ParseLanguage(tokens) is var language)
            return ("language", one => one with { Language = language });
        if (isCreate && tokens.Accept("as") && TakeString(tokens) is var body)
        {
            tokens.Refuse("a function in a library", ",");
            return ("body", one => one with { Body = body.Text, BodyOffset = body.ContentOffset });
        }

        if (tokens.Current.Word is "set" or "reset" && ParseSetting(tokens) is var path)
            return ("path", one => one with { SearchPath = path });
        if ((tokens.Accept("external", "security") || tokens.Accept("security")) && TakeOneOf(tokens, "definer", "invoker") is var mode)
            return ("security", one => one with { IsSecurityDefiner = mode == "definer" });
        return TryParseOfFunction(tokens);
    }

    private static (string Subject, Change Change)? TryParseOfFunction(TokenCursor tokens)
    {
        var word = tokens.Current.Word;
        if (word is "immutable" or "stable" or "volatile" && tokens.Accept(word))
            return ("volatility", one => one with { Volatility = Enum.Parse<Volatility>(word, ignoreCase: true) });
        if (tokens.Accept("strict") || tokens.Accept("returns", "null", "on", "null", "input")
            || tokens.Accept("called", "on", "null", "input"))
            return ("strict", one => one with { IsStrict = word != "called" });
        if (tokens.Accept("leakproof") || tokens.Accept("not", "leakproof"))
            return ("leakproof", one => one with { IsLeakproof = word != "not" });
        if (tokens.Accept("parallel") && TakeOneOf(tokens, "safe", "restricted", "unsafe") is var mode)
            return (word, one => one with { Parallel = mode });
        if (!tokens.Accept("cost") && !tokens.Accept("rows"))
            return null;
        var number = tokens.Current.Kind == TokenKind.Number ? tokens.Take().Text : throw tokens.Unexpected();
        return (word, one => word == "cost" ? one with { Cost = number } : one with { Rows = number });
    }

    private static string TakeOneOf(TokenCursor tokens, params ReadOnlySpan<string> words) =>
        words.Contains(tokens.Current.Word) ? tokens.Take().Text : throw tokens.Unexpected();

    private static string ParseLanguage(TokenCursor tokens) => tokens.Take() switch
    {
        { Text: RoutineSyntax.Sql or RoutineSyntax.PlPgSql } name => name.Text,
        var other => throw SqlException.Unsupported("another language than sql and plpgsql", other.Offset),
    };

    private static string? ParseSetting(TokenCursor tokens)
    {
        var start = tokens.Offset;
        if (tokens.Accept("reset", "all") || tokens.Accept("reset", SearchPath.Setting))
            return null;
        return SessionParser.TryParse(tokens) is SessionStatement.Set { Name: SearchPath.Setting, IsLocal: false } set ? set.Value
            : throw SqlException.Unsupported("another setting of a function than search_path", start);
    }
}
