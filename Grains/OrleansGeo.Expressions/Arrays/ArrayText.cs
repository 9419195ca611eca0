using System.Buffers;
using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>The text form of arrays of one dimension: <c>{a,"b c",NULL}</c>.</summary>
internal static class ArrayText
{
    private const string Spaces = " \t\n\r\v\f";

    private static readonly SearchValues<char> s_needsQuotes = SearchValues.Create(Spaces + "{},\"\\");

    /// <summary>Returns the texts of the elements.</summary>
    public static List<string?> Parse(string text)
    {
        var rest = text.AsSpan().Trim(Spaces);
        SqlException.UnsupportedIf(rest is ['[', ..] && rest.Contains("]=", StringComparison.Ordinal), "an array with bounds");
        Require(rest is ['{', .., '}'], text);

        rest = rest[1..^1].TrimStart(Spaces);
        SqlException.UnsupportedIf(rest is ['{', ..], "an array of more than one dimension");
        var elements = new List<string?>();
        var element = new StringBuilder();
        while (!rest.IsEmpty)
        {
            ValueLimits.CheckArrayLength(elements.Count + 1);
            elements.Add(rest[0] == '"' ? ReadQuoted(ref rest, element.Clear(), text) : ReadBare(ref rest, element.Clear(), text));
            if (!rest.IsEmpty)
            {
                Require(rest[0] == ',', text);
                rest = rest[1..].TrimStart(Spaces);
                Require(!rest.IsEmpty, text);
            }
        }

        return elements;
    }

    public static string Format(IEnumerable<string?> elements)
    {
        var text = new StringBuilder("{");
        foreach (var element in elements)
        {
            text.Append(text.Length > 1 ? "," : "");
            if (element is null || !(element.Length == 0 || IsNullWord(element) || element.AsSpan().ContainsAny(s_needsQuotes)))
            {
                text.Append(element ?? "NULL");
            }
            else
            {
                text.Append('"').Append(element.Replace("\\", "\\\\").Replace("\"", "\\\"")).Append('"');
            }

            ValueLimits.CheckLength(text.Length);
        }

        return text.Append('}').ToString();
    }

    private static string ReadQuoted(ref ReadOnlySpan<char> rest, StringBuilder element, string text)
    {
        for (rest = rest[1..]; rest is not ['"', ..]; rest = rest[1..])
        {
            rest = rest is ['\\', ..] ? rest[1..] : rest;
            Require(!rest.IsEmpty, text);

            element.Append(rest[0]);
        }

        rest = rest[1..].TrimStart(Spaces);
        return element.ToString();
    }

    private static string? ReadBare(ref ReadOnlySpan<char> rest, StringBuilder element, string text)
    {
        var (length, hasEscape) = (0, false);
        for (; rest is [not ',', ..]; rest = rest[1..])
        {
            var isEscaped = rest[0] == '\\';
            Require(rest is not (['{' or '}' or '"', ..] or ['\\']), text);

            rest = isEscaped ? rest[1..] : rest;
            element.Append(rest[0]);
            length = isEscaped || !Spaces.Contains(rest[0]) ? element.Length : length;
            hasEscape |= isEscaped;
        }

        Require(length > 0, text);

        var value = element.ToString(0, length);
        return !hasEscape && IsNullWord(value) ? null : value;
    }

    private static bool IsNullWord(string text) => text.Equals("NULL", StringComparison.OrdinalIgnoreCase);

    private static void Require(bool isValid, string text)
    {
        if (!isValid)
        {
            throw new SqlException(SqlStates.InvalidTextRepresentation, $"malformed array literal: \"{ValueLimits.Excerpt(text)}\"");
        }
    }
}
