namespace OrleansGeo.Primitives;

/// <summary>
/// Converts values to and from text, as used in path segments and query literals. Numbers are culture-invariant, UUIDs have hyphens,
/// timestamps are RFC 3339 in UTC, dates and datetimes are the first parts of that form, bytes are base64, strings are unchanged, and JSON
/// is its text. Parsing returns a reason instead of throwing, for any text.
/// </summary>
public static class DatumText
{
    private const int QuotedMax = 40;

    /// <summary>Returns the text of a value that is not null.</summary>
    public static string Format(Datum value)
    {
        if (value.IsNull)
        {
            throw new ArgumentException("null has no text form", nameof(value));
        }

        return ColumnType.Of(value.Type).Format(value);
    }

    /// <summary>Reads the text of a value of the given type. If it returns false, <paramref name="why"/> says what was expected.</summary>
    public static bool TryParse(DatumType type, ReadOnlySpan<char> text, out Datum value, out string why) =>
        TryParse(type, text, ValueForm.Canonical, out value, out why);

    /// <summary>Does the same for a column of any form.</summary>
    public static bool TryParse(DatumType type, ReadOnlySpan<char> text, ValueForm form, out Datum value, out string why) =>
        ColumnType.Of(type).TryParse(text, form, out value, out why);

    /// <summary>Describes the expected text of a type, for error messages.</summary>
    public static string Expected(DatumType type) => ColumnType.Of(type).Expected;

    /// <summary>Says why a column without a declared type refuses a value that <see cref="Datum.NeedsDeclaredType"/>.</summary>
    public static string WhyUndeclaredRefuses(Datum value) => value is { IsLongDecimal: true, IsNonFiniteNumber: false }
        ? "a decimal without a declared type has at most 28 digits; round the value, or give the column the SQL type numeric"
        : $"a {ColumnType.NameOf(value.Type)} without a declared type cannot be {value}; give the column a SQL type";

    /// <summary>Returns text in quotes, shortened, for error messages.</summary>
    public static string Quote(ReadOnlySpan<char> text)
    {
        if (text.Length <= QuotedMax)
        {
            return $"\"{text}\"";
        }

        var length = char.IsHighSurrogate(text[QuotedMax - 1]) ? QuotedMax - 1 : QuotedMax;
        return $"\"{text[..length]}…\" ({text.Length} characters)";
    }

    /// <summary>True if the text has no unpaired surrogate, so that UTF-8 can represent it.</summary>
    public static bool IsWellFormed(ReadOnlySpan<char> text)
    {
        while (true)
        {
            var at = text.IndexOfAnyInRange('\uD800', '\uDFFF');
            if (at < 0)
            {
                return true;
            }

            if (at + 1 >= text.Length || !char.IsSurrogatePair(text[at], text[at + 1]))
            {
                return false;
            }

            text = text[(at + 2)..];
        }
    }

    /// <summary>Compares by code point, which is also the order of UTF-8 bytes. UTF-16 order would put U+E000 to U+FFFF last.</summary>
    public static int CompareCodePoints(ReadOnlySpan<char> a, ReadOnlySpan<char> b)
    {
        var same = a.CommonPrefixLength(b);
        if (same == a.Length || same == b.Length)
        {
            return a.Length.CompareTo(b.Length);
        }

        var (x, y) = (a[same], b[same]);
        return char.IsSurrogate(x) == char.IsSurrogate(y) ? x.CompareTo(y) : char.IsSurrogate(x) ? 1 : -1;
    }
}
