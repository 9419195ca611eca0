using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>Treats UTF-16 as the sequence of code points that PostgreSQL counts and compares.</summary>
internal static class CodePoints
{
    public static int Count(ReadOnlySpan<char> text)
    {
        var count = text.Length;
        for (var i = FirstSurrogate(text); i < text.Length; i += WidthAt(text, i))
        {
            count -= WidthAt(text, i) - 1;
        }

        return count;
    }

    /// <summary>Returns the index after so many code points, or the length of a shorter text.</summary>
    public static int Skip(ReadOnlySpan<char> text, long count)
    {
        var index = FirstSurrogate(text[..(int)Math.Clamp(count, 0, text.Length)]);
        for (count -= index; count > 0 && index < text.Length; count--)
        {
            index += WidthAt(text, index);
        }

        return index;
    }

    public static int WidthAt(ReadOnlySpan<char> text, int index) =>
        index + 1 < text.Length && char.IsSurrogatePair(text[index], text[index + 1]) ? 2 : 1;

    public static int At(ReadOnlySpan<char> text, int index) =>
        WidthAt(text, index) == 2 ? char.ConvertToUtf32(text[index], text[index + 1]) : text[index];

    public static int Compare(ReadOnlySpan<char> left, ReadOnlySpan<char> right)
    {
        var same = left.CommonPrefixLength(right);
        return same == left.Length || same == right.Length ? left.Length - right.Length : Rank(left[same]) - Rank(right[same]);
    }

    /// <summary>Follows the Unicode of <see cref="CaseFolding"/>: a letter stays if only a later version has given it a capital.</summary>
    public static string ToUpper(string text)
    {
        var upper = text.ToUpperInvariant();
        if (Ascii.IsValid(text))
        {
            return upper;
        }

        if (CaseFolding.Fold(upper) != CaseFolding.Fold(text))
        {
            upper = string.Concat(text.EnumerateRunes().Zip(upper.EnumerateRunes(), static (given, capital) =>
                CaseFolding.Fold($"{given}") == CaseFolding.Fold($"{capital}") ? capital : given));
        }

        // The invariant culture leaves out the mappings between ASCII or Latin-1 and other letters, which the C library has.
        return upper.Replace('ı', 'I').Replace('ſ', 'S').Replace('\u00B5', '\u039C');
    }

    public static string ToLower(string text) => LowerCase.Of(text);

    /// <summary>Also maps U+0130, as the C library does. No index may be searched for the result.</summary>
    public static string ToLowerWithDottedI(string text) => LowerCase.Of(text).Replace('İ', 'i');

    private static int FirstSurrogate(ReadOnlySpan<char> text) =>
        text.IndexOfAnyInRange('\uD800', '\uDFFF') is >= 0 and var index ? index : text.Length;

    /// <summary>A surrogate belongs to a code point above all others.</summary>
    private static int Rank(char unit) => char.IsSurrogate(unit) ? unit + 0x10000 : unit;
}
