namespace OrleansGeo.Primitives;

/// <summary>Names in texts that have separators. As in SQL, such a name stands in double quotes, and its own quotes are doubled.</summary>
public static class QuotedNames
{
    /// <summary>Returns a name in quotes.</summary>
    public static string Quote(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    /// <summary>Returns the name of a text that is one quoted name, and any other text unchanged.</summary>
    public static string Unquote(string text) =>
        text.Length > 0 && LengthAtStart(text) == text.Length ? text[1..^1].Replace("\"\"", "\"", StringComparison.Ordinal) : text;

    /// <summary>Returns the length of the quoted name at the start of a text; zero if there is none, or if it is not closed.</summary>
    public static int LengthAtStart(ReadOnlySpan<char> text)
    {
        var length = 0;
        while (text[length..] is ['"', .. var rest])
        {
            if (rest.IndexOf('"') is not (>= 0 and var end))
            {
                return 0;
            }

            length += end + 2;
        }

        return length;
    }

    /// <summary>Returns the index of the first separator outside of quotes, or -1.</summary>
    public static int IndexOf(ReadOnlySpan<char> text, char separator)
    {
        for (var at = 0; text[at..].IndexOfAny(separator, '"') is >= 0 and var next;)
        {
            at += next;
            if (text[at] == separator)
            {
                return at;
            }

            // A doubled quote ends one such piece, and begins the next.
            at += text[(at + 1)..].IndexOf('"') + 2;
        }

        return -1;
    }

    /// <summary>Divides a text at its separators outside of quotes. The parts keep their quotes.</summary>
    public static string[] Split(string text, char separator)
    {
        var (parts, start) = (new List<string>(), 0);
        while (IndexOf(text.AsSpan(start), separator) is >= 0 and var length)
        {
            parts.Add(text.Substring(start, length));
            start += length + 1;
        }

        return [.. parts, text[start..]];
    }

    /// <summary>Returns the text from which <see cref="ReadList"/> reads some names.</summary>
    public static string WriteList(IEnumerable<string> names) =>
        string.Join(',', names.Select(static name => name.AsSpan().ContainsAny(',', '"') || name.Trim() != name ? Quote(name) : name));

    /// <summary>Returns the names in a list with commas. Spaces around them are ignored.</summary>
    public static string[] ReadList(string text) => Array.ConvertAll(Split(text, ','), static part => Unquote(part.Trim()));
}
