using System.Text;
using System.Text.RegularExpressions;

namespace OrleansGeo.Expressions;

/// <summary>The operators of LIKE, and the operators and functions of regular expressions.</summary>
internal static class PatternFunctions
{
    public static void AddTo(FunctionCatalog catalog)
    {
        var (text, bytea) = (SqlType.Text, SqlType.Bytea);
        foreach (var (prefix, expected) in new[] { ("", true), ("!", false) })
        {
            // A char(n) keeps its padding here.
            foreach (var type in new[] { text, SqlType.Char })
            {
                AddLike(catalog, $"{prefix}~~", [type, text], expected, (value, _) => value.AsText);
                AddLike(catalog, $"{prefix}~~*", [type, text], expected, (value, collation) =>
                    collation?.ToLower(value.AsText) ?? CodePoints.ToLowerWithDottedI(value.AsText));
                foreach (var (suffix, flags) in new[] { ("", default), ("*", default(RegexFlags) with { IgnoresCase = true }) })
                {
                    AddRegex(catalog, $"{prefix}~{suffix}", [type, text], SqlType.Boolean, _ => flags, (call, pattern, _) =>
                        SqlValue.Boolean(pattern.IsMatch(call[0].AsText, call.Context) == expected));
                }
            }

            AddLike(catalog, $"{prefix}~~", [bytea, bytea], expected, (value, _) => Latin1(value));
        }

        catalog.Add("like_escape", text, text, text, (a, b) => SqlValue.Text(LikePattern.WithBackslash(a.AsText, b.AsText)));
        catalog.Add("like_escape", bytea, bytea, bytea, (a, b) =>
            SqlValue.Bytea(Encoding.Latin1.GetBytes(LikePattern.WithBackslash(Latin1(a), Latin1(b)))));
        AddRegex(catalog, "substring", [text, text], text, _ => default, (call, pattern, _) => FirstMatch(call, pattern) is { } match
            ? SqlValue.Text(RegexPattern.Capture(call[0].AsText, match, Math.Min(pattern.Captures, 1)))
            : default);
        foreach (var flags in new SqlType[][] { [], [text] })
        {
            AddRegex(catalog, "regexp_replace", [text, text, text, .. flags], text, call => FlagsAt(call, 3, allowsGlobal: true), Replace);
            AddRegex(
                catalog, "regexp_match", [text, text, .. flags], text.ToArray(), call => FlagsAt(call, 2, allowsGlobal: false), Captures);
            AddRegex(catalog, "regexp_like", [text, text, .. flags], SqlType.Boolean, call => FlagsAt(call, 2, allowsGlobal: false),
                (call, pattern, _) => SqlValue.Boolean(pattern.IsMatch(call[0].AsText, call.Context)));
        }

        catalog.AddUnsupported("substring", text, text, text);
    }

    /// <summary>True for options at the start of a pattern, which can turn case off, and for classes and borders of words.</summary>
    public static bool DependsOnCollation(string pattern) =>
        pattern.Contains("[:", StringComparison.Ordinal) || pattern is ['(', '?', >= 'a' and <= 'z', ..] or ['*', ..]
        || "dDsSwWmMyY".Any(letter => pattern.Contains($"\\{letter}", StringComparison.Ordinal));

    private static void AddLike(
        FunctionCatalog catalog, string symbol, ImmutableArray<SqlType> parameters, bool expected,
        Func<SqlValue, Collation?, string> read) =>
        catalog.Add(symbol, parameters, SqlType.Boolean, call =>
        {
            var collation = call.TypeOf(0).Collation;
            return SqlValue.Boolean(LikePattern.Matches(read(call[0], collation), read(call[1], collation), call.Context) == expected);
        });

    /// <summary>Adds a function whose second argument is a pattern. Each call in a statement keeps the patterns that it compiled.</summary>
    public static void AddRegex(
        FunctionCatalog catalog, string name, ImmutableArray<SqlType> parameters, SqlType result, Func<Invocation, RegexFlags> flagsOf,
        Func<Invocation, RegexPattern, RegexFlags, SqlValue> body, FunctionTraits traits = FunctionTraits.None) =>
        catalog.Add(new ScalarFunction(name, parameters, result, traits, _ =>
        {
            var cache = new RegexCache();
            return call =>
            {
                var flags = flagsOf(call);
                return body(call, cache.PatternOf(call, flags), flags);
            };
        }));

    private static string Latin1(SqlValue value) => Encoding.Latin1.GetString(value.AsBytes);

    /// <summary>Reads the options in an argument, which the call may lack.</summary>
    public static RegexFlags FlagsAt(Invocation call, int index, bool allowsGlobal)
    {
        if (index >= call.Count)
        {
            return default;
        }

        if (default(RegexFlags).With(call[index].AsText) is not { } flags || (!allowsGlobal && flags.IsGlobal))
        {
            throw new SqlException(
                SqlStates.InvalidParameterValue, $"invalid regular expression options: \"{ValueLimits.Excerpt(call[index].AsText)}\"");
        }

        return flags;
    }

    private static Match? FirstMatch(Invocation call, RegexPattern pattern) =>
        pattern.Matches(call[0].AsText, call.Context).FirstOrDefault();

    private static SqlValue Captures(Invocation call, RegexPattern pattern, RegexFlags flags) =>
        FirstMatch(call, pattern) is { } match ? CapturesOf(call[0].AsText, match, pattern) : default;

    /// <summary>Returns an array with the captures of a match, or with the whole match if its pattern has none.</summary>
    public static SqlValue CapturesOf(string text, Match match, RegexPattern pattern)
    {
        var numbers = pattern.Captures == 0 ? [0] : Enumerable.Range(1, pattern.Captures);
        ValueLimits.CheckLength(match.Groups.Values.Skip(1).Sum(group => (long)group.Length));
        return SqlValue.Array([.. numbers.Select(number => SqlValue.Text(RegexPattern.Capture(text, match, number)))]);
    }

    private static SqlValue Replace(Invocation call, RegexPattern pattern, RegexFlags flags) =>
        ReplaceMatches(call, pattern.Matches(call[0].AsText, call.Context).Take(flags.IsGlobal ? int.MaxValue : 1));

    /// <summary>Returns the first argument with the third in the place of each match.</summary>
    public static SqlValue ReplaceMatches(Invocation call, IEnumerable<Match> matches)
    {
        var (text, replacement, result, copied) = (call[0].AsText, call[2].AsText, new StringBuilder(), 0);
        foreach (var match in matches)
        {
            result.AppendBounded(text.AsSpan(copied..match.Index));
            copied = match.Index + match.Length;
            call.Context.Spend(8L * replacement.Length);
            for (var rest = replacement.AsSpan(); !rest.IsEmpty;)
            {
                var (part, width) = rest switch
                {
                    ['\\', >= '1' and <= '9' and var digit, ..] => (RegexPattern.Capture(text, match, digit - '0') ?? "", 2),
                    ['\\', '&', ..] => (RegexPattern.ValueOf(text, match), 2),
                    ['\\', '\\', ..] => (@"\", 2),
                    _ => (null, 1),
                };
                result.AppendBounded(part is null ? rest[..1] : part);
                rest = rest[width..];
            }
        }

        return SqlValue.Text(result.AppendBounded(text.AsSpan(copied)).ToString());
    }
}
