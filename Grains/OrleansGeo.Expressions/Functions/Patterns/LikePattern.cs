using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>Matches the patterns of LIKE. After a mismatch it returns only to the last %, so the work is never exponential.</summary>
internal static class LikePattern
{
    /// <summary>One step takes about as long as reading this many bytes.</summary>
    private const int StepBytes = 8;

    public static bool Matches(string text, string pattern, EvaluationContext context)
    {
        var (t, p, retryText, retryPattern) = (0, 0, 0, -1);
        while (t < text.Length)
        {
            context.Spend(StepBytes);
            if (p < pattern.Length && pattern[p] == '%')
            {
                (retryText, retryPattern) = (t, ++p);
                if (p == pattern.Length)
                {
                    return true;
                }
            }
            else if (p < pattern.Length && pattern[p] == '_')
            {
                (t, p) = (t + CodePoints.WidthAt(text, t), p + 1);
            }
            else if (p < pattern.Length && LiteralAt(pattern, p) == text[t])
            {
                (t, p) = (t + 1, p + (pattern[p] == '\\' ? 2 : 1));
            }
            else if (retryPattern < 0 || (retryText = NextStart(text, retryText, pattern, retryPattern)) < 0)
            {
                return false;
            }
            else
            {
                (t, p) = (retryText, retryPattern);
            }
        }

        return !pattern.AsSpan(p).ContainsAnyExcept('%');
    }

    /// <summary>Rewrites a pattern with another escape character, or with none, to one with the backslash.</summary>
    public static string WithBackslash(string pattern, string escape)
    {
        if (CodePoints.Count(escape) > 1)
        {
            throw new SqlException(SqlStates.InvalidEscapeSequence, "invalid escape string: it must be empty or one character");
        }

        var (result, isEscaped) = (new StringBuilder(), false);
        for (var i = 0; i < pattern.Length; i += CodePoints.WidthAt(pattern, i))
        {
            var character = pattern.AsSpan(i, CodePoints.WidthAt(pattern, i));
            var escapes = !isEscaped && character.SequenceEqual(escape);
            result.AppendBounded(escapes ? @"\" : !isEscaped && character is @"\" ? @"\\" : character);
            isEscaped = escapes;
        }

        return result.ToString();
    }

    private static int NextStart(string text, int previous, string pattern, int p)
    {
        var next = previous + CodePoints.WidthAt(text, previous);
        return pattern[p] == '_' ? next : text.IndexOf(LiteralAt(pattern, p), next);
    }

    private static char LiteralAt(string pattern, int p)
    {
        if (pattern[p] != '\\')
        {
            return pattern[p];
        }

        SqlException.ThrowIf(p + 1 >= pattern.Length, SqlStates.InvalidEscapeSequence, "LIKE pattern must not end with escape character");
        return pattern[p + 1];
    }
}
