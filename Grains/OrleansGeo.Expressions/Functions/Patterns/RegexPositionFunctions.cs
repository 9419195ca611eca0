using System.Text.RegularExpressions;

namespace OrleansGeo.Expressions;

/// <summary>The functions of regular expressions that begin at a position, and count their matches or choose one.</summary>
internal static class RegexPositionFunctions
{
    public static void AddTo(FunctionCatalog catalog)
    {
        var (text, integer) = (SqlType.Text, SqlType.Integer);
        Add("regexp_count", [text, text, integer, text], integer, required: 2,
            static (call, pattern, _) => SqlValue.Int64(Matches(call, pattern, startAt: 2).Count()));
        Add("regexp_substr", [text, text, integer, integer, text, integer], text, required: 2,
            static (call, pattern, _) => SqlValue.Text(RegexPattern.ValueOf(call[0].AsText, Find(call, pattern, captureAt: 5))));
        Add("regexp_instr", [text, text, integer, integer, integer, text, integer], integer, required: 2,
            static (call, pattern, _) => Position(call, pattern));
        Add("regexp_replace", [text, text, text, integer, integer, text], text, required: 4,
            static (call, pattern, _) => Replace(call, pattern));

        // The last text parameter has the options.
        void Add(
            string name, ImmutableArray<SqlType> all, SqlType result, int required,
            Func<Invocation, RegexPattern, RegexFlags, SqlValue> body)
        {
            var (flagsAt, allowsGlobal) = (all.LastIndexOf(text), name == "regexp_replace");
            for (var count = required; count <= all.Length; count++)
            {
                PatternFunctions.AddRegex(
                    catalog, name, all[..count], result, call => PatternFunctions.FlagsAt(call, flagsAt, allowsGlobal), body);
            }
        }
    }

    private static SqlValue Position(Invocation call, RegexPattern pattern)
    {
        var wantsEnd = NumberAt(call, 4, least: 0, most: 1) == 1;
        return SqlValue.Int64(Find(call, pattern, captureAt: 6) is { } found
            ? 1 + CodePoints.Count(call[0].AsText.AsSpan(0, found.Index + (wantsEnd ? found.Length : 0)))
            : 0);
    }

    // The number 0 means all matches.
    private static SqlValue Replace(Invocation call, RegexPattern pattern)
    {
        var number = call.Count > 4 ? NumberAt(call, 4, least: 0) : 1;
        var matches = Matches(call, pattern, startAt: 3);
        return PatternFunctions.ReplaceMatches(call, number == 0 ? matches : matches.Skip(number - 1).Take(1));
    }

    // In a pattern without captures, the whole match is the first one.
    private static Group? Find(Invocation call, RegexPattern pattern, int captureAt)
    {
        var capture = NumberAt(call, captureAt, least: 0);
        var match = Matches(call, pattern, startAt: 2).ElementAtOrDefault(NumberAt(call, 3, least: 1) - 1);
        return match is null ? null : RegexPattern.GroupOf(match, capture == 1 && pattern.Captures == 0 ? 0 : capture);
    }

    private static IEnumerable<Match> Matches(Invocation call, RegexPattern pattern, int startAt)
    {
        var (text, skipped) = (call[0].AsText, NumberAt(call, startAt, least: 1) - 1);
        return skipped > CodePoints.Count(text) ? [] : pattern.Matches(text, call.Context, CodePoints.Skip(text, skipped));
    }

    // An argument that is left out has its least value.
    private static int NumberAt(Invocation call, int index, int least, int most = int.MaxValue)
    {
        var number = index < call.Count ? (int)call[index].AsInt64 : least;
        if (number < least || number > most)
        {
            throw new SqlException(SqlStates.InvalidParameterValue, $"argument {index + 1} must be {least} to {most}, not {number}");
        }

        return number;
    }
}
