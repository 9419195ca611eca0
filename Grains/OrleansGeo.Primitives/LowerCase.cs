using System.Text;

namespace OrleansGeo.Primitives;

/// <summary>
/// Maps capital letters to small ones, as <c>lower</c> of SQL does. Indexes store the result, so the mapping must never change. A text and
/// its result have the same <see cref="CaseFolding"/>, so an index of folded texts finds the row too. That is why U+0130 stays as it is.
/// </summary>
public static class LowerCase
{
    /// <summary>Returns a text in lower case.</summary>
    public static string Of(string text) => Ascii.IsValid(text) ? text.ToLowerInvariant() : string.Create(text.Length, text, Write);

    // No mapping leaves its plane. An unpaired surrogate stays.
    private static void Write(Span<char> lower, string text)
    {
        text.CopyTo(lower);
        for (var i = 0; i < text.Length; i++)
        {
            if (Rune.TryGetRuneAt(text, i, out var rune))
            {
                i += new Rune(Of(rune.Value)).EncodeToUtf16(lower[i..]) - 1;
            }
        }
    }

    private static int Of(int codePoint) => codePoint switch
    {
        // Small letters that are folded to another form, such as the final sigma.
        0xB5 or 0x17F or 0x345 or 0x3C2 or 0x3D0 or 0x3D1 or 0x3D5 or 0x3D6 or 0x3F0 or 0x3F1 or 0x3F5 or 0x1E9B or 0x1FBE => codePoint,
        >= 0x1C80 and <= 0x1C88 => codePoint,

        // Cherokee is folded to its capitals.
        >= 0x13A0 and <= 0x13EF => codePoint - 0x13A0 + 0xAB70,
        >= 0x13F0 and <= 0x13F5 => codePoint + 8,
        (>= 0x13F8 and <= 0x13FD) or (>= 0xAB70 and <= 0xABBF) => codePoint,
        _ => CaseFolding.Fold(codePoint),
    };
}
