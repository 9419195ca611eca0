namespace OrleansGeo.Expressions;

/// <summary>Finds a text in another in linear time. The search of .NET can take the product of both lengths.</summary>
internal static class TextSearch
{
    private const int ShortLengthMax = 64;

    public static int IndexOf<T>(ReadOnlySpan<T> text, ReadOnlySpan<T> sought)
        where T : IEquatable<T>
    {
        if (sought.Length <= ShortLengthMax || sought.Length > text.Length)
        {
            return text.IndexOf(sought);
        }

        // Knuth, Morris and Pratt: borders[i] is the length of the longest proper prefix that also ends at i.
        var borders = new int[sought.Length];
        for (var i = 1; i < sought.Length; i++)
        {
            borders[i] = Extend(sought, borders, borders[i - 1], sought[i]);
        }

        for (int i = 0, matched = 0; i < text.Length; i++)
        {
            if ((matched = Extend(sought, borders, matched, text[i])) == sought.Length)
            {
                return i + 1 - matched;
            }
        }

        return -1;
    }

    /// <summary>Returns the parts between the separators, which must not be empty.</summary>
    public static IEnumerable<Range> Split(string text, string separator)
    {
        var start = 0;
        for (int length; (length = IndexOf(text.AsSpan(start), separator.AsSpan())) >= 0; start += length + separator.Length)
        {
            yield return start..(start + length);
        }

        yield return start..text.Length;
    }

    private static int Extend<T>(ReadOnlySpan<T> sought, int[] borders, int matched, T next)
        where T : IEquatable<T>
    {
        while (matched > 0 && !sought[matched].Equals(next))
        {
            matched = borders[matched - 1];
        }

        return sought[matched].Equals(next) ? matched + 1 : 0;
    }
}
