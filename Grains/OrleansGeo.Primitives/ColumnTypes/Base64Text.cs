namespace OrleansGeo.Primitives;

/// <summary>Decodes base64 that users have written.</summary>
public static class Base64Text
{
    private const string Digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

    /// <summary>
    /// Returns the bytes, or null. As in PostgreSQL, the unused bits of the last digit can have any value; .NET refuses all but zeros.
    /// </summary>
    public static byte[]? Decode(ReadOnlySpan<char> text)
    {
        var chars = text.ToArray();
        var last = text.LastIndexOfAnyExcept("= \t\r\n");
        if (last >= 0 && Digits.IndexOf(text[last]) is >= 0 and var digit && text[last..].Count('=') is (1 or 2) and var padding)
        {
            chars[last] = Digits[digit >> (2 * padding) << (2 * padding)];
        }

        var bytes = new byte[text.Length / 4 * 3];
        return Convert.TryFromBase64Chars(chars, bytes, out var count) ? bytes[..count] : null;
    }
}
