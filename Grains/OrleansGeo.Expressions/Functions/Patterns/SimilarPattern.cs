using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>Translates a pattern of SIMILAR TO into a regular expression.</summary>
internal static class SimilarPattern
{
    public const string Name = "similar_to_escape";

    public static void AddTo(FunctionCatalog catalog)
    {
        var text = SqlType.Text;
        catalog.Add(Name, [text], text, static call => Translate(call[0].AsText, "\\"));
        catalog.Add(Name, [text, text], text, static call => Translate(call[0].AsText, call[1].AsText));
    }

    private static SqlValue Translate(string pattern, string escape)
    {
        if (CodePoints.Count(escape) > 1)
        {
            throw new SqlException(SqlStates.InvalidEscapeSequence, "the escape string must be empty or one character");
        }

        var result = new StringBuilder("^(?:");
        var (isEscaped, depth, classStart) = (false, 0, 0);
        foreach (var next in pattern.EnumerateRunes().Select(static rune => rune.ToString()))
        {
            if (isEscaped)
            {
                SqlException.UnsupportedIf(next == "\"" && depth == 0, "a marker in SIMILAR TO");
                result.AppendBounded($"\\{next}");
                isEscaped = false;
            }
            else if (next == escape)
            {
                isEscaped = true;
            }
            else if (depth > 0)
            {
                // A closing bracket is a member of the class if it comes first.
                var isFirst = result.Length == classStart || (result.Length == classStart + 1 && result[classStart] == '^');
                depth += next switch { "[" => 1, "]" when !isFirst => -1, _ => 0 };
                result.AppendBounded(next == "\\" ? @"\\" : next);
            }
            else
            {
                result.AppendBounded(next switch
                {
                    "%" => ".*",
                    "_" => ".",
                    "(" => "(?:",
                    "\\" or "." or "^" or "$" => $"\\{next}",
                    _ => next,
                });
                (depth, classStart) = (next == "[" ? 1 : 0, result.Length);
            }
        }

        return SqlValue.Text(result.Append(")$").ToString());
    }
}
