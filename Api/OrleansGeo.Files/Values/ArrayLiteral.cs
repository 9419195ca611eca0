using System.Text;

namespace OrleansGeo.Files.Values;

/// <summary>Reads arrays of one dimension as PostgreSQL writes them: <c>{a,"b c",NULL}</c>.</summary>
internal static class ArrayLiteral
{
    private const string Spaces = " \t\n\r\v\f";

    /// <summary>Returns the texts of the elements, with null for NULL; null if the text is not such an array.</summary>
    public static List<string?>? Read(string text)
    {
        if (text.AsSpan().Trim(Spaces) is not ['{', .. var inner, '}'])
        {
            return null;
        }

        var elements = new List<string?>();
        for (var rest = inner.TrimStart(Spaces); !rest.IsEmpty || elements.Count > 0; rest = rest[1..].TrimStart(Spaces))
        {
            if (!(rest is ['"', ..] ? TryTakeQuoted(ref rest, out var element) : TryTakeBare(ref rest, out element)))
            {
                return null;
            }

            elements.Add(element);
            if (rest is not [',', ..])
            {
                return rest.IsEmpty ? elements : null;
            }
        }

        return elements;
    }

    private static bool TryTakeQuoted(ref ReadOnlySpan<char> rest, out string? element)
    {
        var text = new StringBuilder();
        for (var at = 1; at < rest.Length; at++)
        {
            if (rest[at] == '"')
            {
                element = text.ToString();
                rest = rest[(at + 1)..].TrimStart(Spaces);
                return true;
            }

            at += rest[at] == '\\' && at + 1 < rest.Length ? 1 : 0;
            text.Append(rest[at]);
        }

        element = null;
        return false;
    }

    // PostgreSQL writes quotes around every element with a backslash.
    private static bool TryTakeBare(ref ReadOnlySpan<char> rest, out string? element)
    {
        var length = rest.IndexOf(',') is >= 0 and var comma ? comma : rest.Length;
        var text = rest[..length].TrimEnd(Spaces);
        rest = rest[length..];
        element = text.Equals("NULL", StringComparison.OrdinalIgnoreCase) ? null : text.ToString();
        return !text.IsEmpty && !text.ContainsAny("{}\"\\");
    }
}
