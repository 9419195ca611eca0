using System.Runtime.CompilerServices;

namespace OrleansGeo.Expressions;

/// <summary>The functions that return all matches of a regular expression, or the parts between them.</summary>
internal static class RegexSetFunctions
{
    // A table function has no state of its own, and must not compile its pattern for each row.
    private static readonly ConditionalWeakTable<EvaluationContext, RegexCache> s_caches = [];

    public static void AddTo(FunctionCatalog catalog)
    {
        var (text, citext) = (SqlType.Text, SqlType.Citext);
        ImmutableArray<SqlType>[] overloads = [[text, text], [text, text, text], [citext, citext], [citext, citext, text]];
        foreach (var parameters in overloads)
        {
            catalog.Add(new TableFunction(
                "regexp_matches", parameters, text.ToArray(), FunctionTraits.None, static call => Bounded(call, Matches)));
            catalog.Add(new TableFunction(
                "regexp_split_to_table", parameters, text, FunctionTraits.None, static call => Bounded(call, Split)));
            catalog.Add("regexp_split_to_array", parameters, text.ToArray(), static call => ArrayOf(Split(call)));
        }
    }

    private static IEnumerable<SqlValue> Matches(Invocation call)
    {
        var (pattern, flags) = PatternOf(call, allowsGlobal: true);
        return pattern.Matches(call[0].AsText, call.Context).Take(flags.IsGlobal ? int.MaxValue : 1)
            .Select(match => PatternFunctions.CapturesOf(call[0].AsText, match, pattern));
    }

    // A search cannot yield, so it gets the limit of work of an expression.
    private static SqlValue[] Bounded(Invocation call, Func<Invocation, IEnumerable<SqlValue>> search) =>
        call.Context.EvaluateBounded((_, _) => ArrayOf(search(call)), []).AsArray;

    private static SqlValue ArrayOf(IEnumerable<SqlValue> found)
    {
        var parts = found.Take(ValueLimits.ArrayLengthMax + 1).ToArray();
        ValueLimits.CheckArrayLength(parts.Length);
        return SqlValue.Array(parts);
    }

    // An empty match divides nothing at an end of the text, or directly after another match.
    private static IEnumerable<SqlValue> Split(Invocation call)
    {
        var (text, start) = (call[0].AsText, 0);
        foreach (var match in PatternOf(call, allowsGlobal: false).Pattern.Matches(text, call.Context))
        {
            if (match.Index < text.Length && match.Index + match.Length > start)
            {
                yield return SqlValue.Text(text[start..match.Index]);
                start = match.Index + match.Length;
            }
        }

        yield return SqlValue.Text(text[start..]);
    }

    private static (RegexPattern Pattern, RegexFlags Flags) PatternOf(Invocation call, bool allowsGlobal)
    {
        var flags = PatternFunctions.FlagsAt(call, 2, allowsGlobal);
        if (call.TypeOf(0).Kind == TypeKind.Citext && !(call.Count > 2 && call[2].AsText.Contains('c')))
        {
            flags = flags with { IgnoresCase = true };
        }

        return (s_caches.GetValue(call.Context, static _ => new()).PatternOf(call, flags), flags);
    }
}
