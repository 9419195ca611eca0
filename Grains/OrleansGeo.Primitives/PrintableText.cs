using System.Globalization;
using System.Text;

namespace OrleansGeo.Primitives;

/// <summary>Escapes text of users, so that it can neither forge a line of a log or a table nor control a terminal.</summary>
public static class PrintableText
{
    /// <summary>Returns a text with escapes for control characters, line separators and overrides of the writing direction.</summary>
    public static string Of(string text)
    {
        if (!text.Any(NeedsEscape))
        {
            return text;
        }

        var shown = new StringBuilder(text.Length + 8);
        foreach (var c in text)
        {
            _ = c switch
            {
                '\n' => shown.Append("\\n"),
                '\r' => shown.Append("\\r"),
                '\t' => shown.Append("\\t"),
                _ when NeedsEscape(c) => shown.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:x4}"),
                _ => shown.Append(c),
            };
        }

        return shown.ToString();
    }

    private static bool NeedsEscape(char c) => char.IsControl(c) || c is (>= '\u2028' and <= '\u202E') or (>= '\u2066' and <= '\u2069');
}
