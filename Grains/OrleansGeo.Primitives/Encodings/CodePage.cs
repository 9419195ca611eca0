using System.Text;

namespace OrleansGeo.Primitives;

/// <summary>The characters of an encoding beyond ASCII, as PostgreSQL converts them. A code has one byte, or two.</summary>
internal sealed class CodePage
{
    private const int FirstCode = 0x80;
    private const int FirstPrintable = 0xA0;
    private const int FirstPair = 0x8000;
    private const int Gbk = 936;
    private const int Uhc = 949;

    // Zero stands for none.
    private readonly char[] _characters;
    private readonly ushort[] _codes = new ushort[char.MaxValue + 1];

    private CodePage(char[] characters)
    {
        _characters = characters;
        for (var code = FirstCode; code < characters.Length; code++)
        {
            _codes[characters[code]] = (ushort)code;
        }
    }

    /// <summary>True if each byte beyond ASCII begins a code of two bytes.</summary>
    public bool HasPairs => _characters.Length > byte.MaxValue + 1;

    /// <summary>Makes a part of ISO 8859 from its characters after the no-break space.</summary>
    public static CodePage OfIso(string printable) =>
        new([.. Enumerable.Range(0, FirstPrintable + 1).Select(static code => (char)code), .. printable]);

    /// <summary>Reads a code page of .NET.</summary>
    /// <param name="number">Its number.</param>
    /// <param name="corrections">The codes for which PostgreSQL has another character, or with zero none.</param>
    public static CodePage Of(int number, params ReadOnlySpan<(int Code, char Character)> corrections)
    {
        var decoder = CodePagesEncodingProvider.Instance.GetEncoding(
            number, EncoderFallback.ExceptionFallback, new DecoderReplacementFallback("??")) ?? Encoding.GetEncoding(number);
        var characters = new char[(decoder.IsSingleByte ? byte.MaxValue : ushort.MaxValue) + 1];
        for (var code = decoder.IsSingleByte ? FirstCode : FirstPair; code < characters.Length; code++)
        {
            var text = decoder.GetString(decoder.IsSingleByte ? [(byte)code] : [(byte)(code >> 8), (byte)code]);
            characters[code] = text is [var only] && !IsFiller(only, number) ? only : '\0';
        }

        // PostgreSQL writes the euro sign as this one byte, but does not read it.
        if (number == Gbk)
        {
            characters[FirstCode] = '€';
        }

        foreach (var (code, character) in corrections)
        {
            characters[code] = character;
        }

        return new(characters);
    }

    /// <summary>Returns the character of a code; zero if it has none.</summary>
    public char CharacterOf(int code) => _characters[code];

    /// <summary>Returns the code of a character beyond ASCII; zero if it has none.</summary>
    public int CodeOf(char character) => _codes[character];

    // Windows gives a control or a private character to each code that has no meaning.
    private static bool IsFiller(char character, int number) =>
        char.IsControl(character) ? number is not (>= 28591 and <= 28605) : character is >= '\uE000' and <= '\uF8FF' && number != Uhc;
}
