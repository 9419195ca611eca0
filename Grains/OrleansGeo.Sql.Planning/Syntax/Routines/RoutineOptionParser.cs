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
            if (!subjects.Add(subject))
                throw new SqlException(SqlStates.SyntaxError, "conflicting or redundant options", start);
            changes.Add(change);
        }

        return changes.DrainToImmutable();
    }

    private static (string Subject, Change Change)? TryParse(TokenCursor tokens, bool isCreate)
    {
        if (tokens.Current.Word is "window" or "support" or "transform" or "depends")
            throw SqlException.Unsupported($"{tokens.Current.Text.ToUpperInvariant()} for a function", tokens.Offset);
        if (isCreate && tokens.Accept("language") && ParseLanguage(tokens) is var language)
            return ("language", one => one with { Language = language });
        if (isCreate && tokens.Accept("as") && tokens.Take(TokenKind.String) is var body)
        {
            tokens.Refuse("a function in a library", ",");
            return ("body", one => one with { Body = body.Text, BodyOffset = body.ContentOffset });
        }

        if (tokens.Current.Word is "set" or "reset")
            return ParseSetting(tokens);
        if ((tokens.Accept("external", "security") || tokens.Accept("security")) && tokens.TakeOneOf("definer", "invoker") is var mode)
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
        if (tokens.Accept("parallel") && tokens.TakeOneOf("safe", "restricted", "unsafe") is var mode)
            return (word, one => one with { Parallel = mode });
        if (!tokens.Accept("cost") && !tokens.Accept("rows"))
            return null;
        var number = tokens.Take(TokenKind.Number).Text;
        return (word, one => word == "cost" ? one with { Cost = number } : one with { Rows = number });
    }

    private static string ParseLanguage(TokenCursor tokens) => tokens.Take() switch
    {
        { Text: RoutineSyntax.Sql or RoutineSyntax.PlPgSql } name => name.Text,
        var other => throw SqlException.Unsupported("another language than sql and plpgsql", other.Offset),
    };

    private static (string Subject, Change Change) ParseSetting(TokenCursor tokens)
    {
        var start = tokens.Offset;
        return SessionParser.TryParse(tokens) switch
        {
            SessionStatement.ResetAll => ("settings", one => one with { SearchPath = null, Settings = [] }),
            SessionStatement.Set { Name: SearchPath.Setting, IsLocal: false } set => ("path", one => one with { SearchPath = set.Value }),
            SessionStatement.Set { IsLocal: false } set => ($"set {set.Name}", one => one with { Settings = With(one.Settings, set) }),
            _ => throw SqlException.Unsupported("this SET as an option of a function", start),
        };
    }

    private static ImmutableArray<(string Name, string Value)> With(
        ImmutableArray<(string Name, string Value)> all, SessionStatement.Set set)
    {
        var others = all.RemoveAll(one => one.Name == set.Name);
        return set.Value is null ? others : others.Add((set.Name, set.Value));
    }
}
