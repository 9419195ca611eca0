using System.Text;

namespace OrleansGeo.Testing;

/// <summary>Changes valid input of a parser in a few places, as damage, a newer version or a typing error would.</summary>
public static class Mutator
{
    private static readonly byte[] s_bytes = [0, 1, 2, 0x7F, 0x80, 0xC0, 0xFE, 0xFF];

    // Lengths and counts above the range of an int, a long and 64 bits.
    private static readonly byte[][] s_numbers =
    [
        [0xFF, 0xFF, 0xFF, 0xFF, 0x07], [0xFF, 0xFF, 0xFF, 0xFF, 0x0F], [0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0x7F],
        [0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0x01], [0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80],
    ];

    private static readonly string[] s_texts =
    [
        "", " ", "\0", "\t", "\r\n", "'", "\"", "\\", "\\u", "%", "%2", "%zz", "%00", "%C3", "+", "-", "--", ".", "..", ",", ",,", ";", ":",
        "=", "==", "/", "//", "&", "#", "*", "(", ")", "{", "}", "[", "]", "<", ">", "!", "~", "é", "\u0000", "\uFEFF", "\uFFFF", "\uD800",
        "\uDC00", "\U0001F600", "\u0660", "\u2028", "0", "00", "-0", "1e999999999", "1e-999999999", "9223372036854775808",
        "-9223372036854775809", "18446744073709551616", "79228162514264337593543950336", "NaN", "Infinity", "null", "true", "0x10", "1_000",
        "9999-12-31T23:59:60Z", "Z",
    ];

    /// <summary>Returns a changed copy. Parts of the other valid input may be inserted.</summary>
    public static byte[] Change(byte[] valid, byte[] other, Prng prng)
    {
        var bytes = new List<byte>(valid);
        for (var changes = 1 + prng.Below(3); changes > 0; changes--)
        {
            Change(bytes, other, prng, s_bytes[prng.Below(s_bytes.Length)], s_numbers[prng.Below(s_numbers.Length)]);
            if (bytes.Count > 0 && prng.Chance(0.3))
            {
                bytes[prng.Below(bytes.Count)] ^= (byte)(1 << prng.Below(8));
            }
        }

        return [.. bytes];
    }

    /// <summary>Returns changed text, which may contain an unpaired surrogate.</summary>
    public static string Change(string valid, string other, Prng prng)
    {
        var text = new List<char>(valid);
        for (var changes = 1 + prng.Below(3); changes > 0; changes--)
        {
            var token = s_texts[prng.Below(s_texts.Length)];
            Change(text, other.ToCharArray(), prng, (char)prng.Between(32, 126), token.ToCharArray());
        }

        return new StringBuilder().Append([.. text]).ToString();
    }

    private static void Change<T>(List<T> items, T[] other, Prng prng, T item, T[] token)
    {
        var at = prng.Below(items.Count + 1);
        var count = Math.Min(items.Count - at, 1 + prng.Below(8));
        switch (prng.Below(9))
        {
            case 0:
                items.RemoveRange(at, items.Count - at);
                break;
            case 1:
                items.RemoveRange(at, count);
                break;
            case 2:
                items.InsertRange(at, items.GetRange(at, count));
                break;
            case 3 when count > 0:
                items[at] = item;
                break;
            case 4:
                items.RemoveRange(at, Math.Min(count, token.Length));
                items.InsertRange(at, token);
                break;
            case 5 when other.Length > 0:
                var from = prng.Below(other.Length);
                items.RemoveRange(at, count);
                items.InsertRange(at, other[from..Math.Min(other.Length, from + 1 + prng.Below(16))]);
                break;
            case 6:
                // Deep nesting, and long runs of anything else.
                var times = 1 + prng.Below(prng.Chance(0.05) ? 20_000 : 40);
                items.InsertRange(at, Enumerable.Repeat(token, times).SelectMany(static part => part));
                break;
            default:
                items.InsertRange(at, token);
                break;
        }
    }
}
