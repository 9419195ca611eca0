using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Requests;

/// <summary>
/// Decodes percent-encoded text strictly: an invalid escape, or bytes that are not UTF-8, are errors. The framework's own decoders leave
/// such escapes unchanged, so that one key could be written in two ways.
/// </summary>
internal static partial class PercentText
{
    /// <summary>Decodes a text. Returns false if it is malformed.</summary>
    public static bool TryDecode(ReadOnlySpan<char> text, bool plusIsSpace, out string decoded)
    {
        if (text.IndexOfAny('%', '+') < 0 && Ascii.IsValid(text))
        {
            decoded = text.ToString();
            return true;
        }

        var escaped = Encoding.UTF8.GetBytes(text.ToString().Replace("+", plusIsSpace ? " " : "%2B", StringComparison.Ordinal));
        var bytes = WebUtility.UrlDecodeToBytes(escaped, 0, escaped.Length);
        var isValid = DatumText.IsWellFormed(text) && !BadEscape().IsMatch(text) && Utf8.IsValid(bytes);
        decoded = isValid ? Encoding.UTF8.GetString(bytes) : "";
        return isValid;
    }

    [GeneratedRegex("%(?![0-9A-Fa-f]{2})")]
    private static partial Regex BadEscape();
}
