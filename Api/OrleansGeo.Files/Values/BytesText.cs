using System.Buffers;
using System.Buffers.Text;

namespace OrleansGeo.Files.Values;

/// <summary>Reads bytes in base64, or in hexadecimal digits as databases write them: <c>\x0102</c>, <c>0x0102</c>, <c>0102</c>.</summary>
internal static class BytesText
{
    // Base64 of this length has only hexadecimal digits of one case in fewer than one of 30,000 values.
    private const int TellingChars = 8;

    private static readonly SearchValues<char> s_digits = SearchValues.Create("0123456789abcdefABCDEF");

    /// <summary>Returns the bytes in base64 by each reading.</summary>
    public static Readings Read(string text)
    {
        var digits = text.AsSpan(HasPrefix(text) ? 2 : 0);
        return digits.Length % 2 == 1 || digits.ContainsAnyExcept(s_digits) ? new(text, null)
            : new(Base64.IsValid(text) ? text : null, Convert.ToBase64String(Convert.FromHexString(digits)));
    }

    /// <summary>Whether a text with both readings is unlikely to be base64. A run of zeros in base64 is AAAA.</summary>
    public static bool LooksHexadecimal(string text) => HasPrefix(text) || (text.Length >= TellingChars
        && text.AsSpan().Count('A') * 2 < text.Length && !(text.Any(char.IsAsciiLetterLower) && text.Any(char.IsAsciiLetterUpper)));

    private static bool HasPrefix(string text) => text is ['\\' or '0', 'x', ..];
}
