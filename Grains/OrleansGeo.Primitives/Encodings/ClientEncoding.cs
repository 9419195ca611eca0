using System.Buffers;
using System.Collections.Frozen;
using System.Text;

namespace OrleansGeo.Primitives;

/// <summary>A text that an encoding cannot convert.</summary>
/// <param name="state">The SQLSTATE.</param>
/// <param name="message">The bytes and the encoding.</param>
public sealed class ClientEncodingException(string state, string message) : Exception(message)
{
    /// <summary>The SQLSTATE.</summary>
    public string State => state;
}

/// <summary>An encoding other than UTF-8 of a client of SQL. It converts exactly as PostgreSQL 15 does. Any thread may use it.</summary>
public sealed class ClientEncoding
{
    /// <summary>The setting that names it.</summary>
    public const string Setting = "client_encoding";

    private const string InvalidBytes = "22021";
    private const string Untranslatable = "22P05";

    // PostgreSQL refuses this pair in every encoding of two bytes.
    private const int InvalidPair = 0x8D20;

    // .NET lacks these parts of ISO 8859.
    private const string Latin6 =
        "ĄĒĢĪĨĶ§ĻĐŠŦŽ\u00ADŪŊ°ąēģīĩķ·ļđšŧž―ūŋĀÁÂÃÄÅÆĮČÉĘËĖÍÎÏÐŅŌÓÔÕÖŨØŲÚÛÜÝÞßāáâãäåæįčéęëėíîïðņōóôõöũøųúûüýþĸ";

    private const string Latin8 =
        "Ḃḃ£ĊċḊ§Ẁ©ẂḋỲ\u00AD®ŸḞḟĠġṀṁ¶ṖẁṗẃṠỳẄẅṡÀÁÂÃÄÅÆÇÈÉÊËÌÍÎÏŴÑÒÓÔÕÖṪØÙÚÛÜÝŶßàáâãäåæçèéêëìíîïŵñòóôõöṫøùúûüýŷÿ";

    private const string Latin10 =
        "ĄąŁ€„Š§š©Ș«Ź\u00ADźŻ°±ČłŽ”¶·žčș»ŒœŸżÀÁÂĂÄĆÆÇÈÉÊËÌÍÎÏĐŃÒÓÔŐÖŚŰÙÚÛÜĘȚßàáâăäćæçèéêëìíîïđńòóôőöśűùúûüęțÿ";

    private static readonly ClientEncoding[] s_all =
    [
        new("LATIN1", "iso88591", static () => CodePage.Of(28591)),
        new("LATIN2", "iso88592", static () => CodePage.Of(28592)),
        new("LATIN3", "iso88593", static () => CodePage.Of(28593)),
        new("LATIN4", "iso88594", static () => CodePage.Of(28594)),
        new("LATIN5", "iso88599", static () => CodePage.Of(28599)),
        new("LATIN6", "iso885910", static () => CodePage.OfIso(Latin6)),
        new("LATIN7", "iso885913", static () => CodePage.Of(28603)),
        new("LATIN8", "iso885914", static () => CodePage.OfIso(Latin8)),
        new("LATIN9", "iso885915", static () => CodePage.Of(28605)),
        new("LATIN10", "iso885916", static () => CodePage.OfIso(Latin10)),
        new("ISO_8859_5", "", static () => CodePage.Of(28595)),
        new("ISO_8859_6", "", static () => CodePage.Of(28596)),
        new("KOI8R", "koi8", static () => CodePage.Of(20866)),
        new("WIN866", "windows866 alt", static () => CodePage.Of(866)),
        new("WIN874", "windows874", static () => CodePage.Of(874)),
        new("WIN1250", "windows1250", static () => CodePage.Of(1250)),
        new("WIN1251", "windows1251 win", static () => CodePage.Of(1251)),
        new("WIN1252", "windows1252", static () => CodePage.Of(1252)),
        new("WIN1253", "windows1253", static () => CodePage.Of(1253)),
        new("WIN1254", "windows1254", static () => CodePage.Of(1254)),
        new("WIN1255", "windows1255", static () => CodePage.Of(1255, (0xCA, '\0'))),
        new("WIN1256", "windows1256", static () => CodePage.Of(1256)),
        new("WIN1257", "windows1257", static () => CodePage.Of(1257)),
        new("WIN1258", "windows1258 abc tcvn tcvn5712 vscii", static () => CodePage.Of(1258)),
        new("GBK", "win936 windows936", static () => CodePage.Of(936)),
        new("UHC", "win949 windows949", static () => CodePage.Of(949, (0xA2E8, '\u327E'))),
    ];

    private static readonly FrozenDictionary<string, ClientEncoding> s_byName =
        s_all.ToFrozenDictionary(static one => one.Name, StringComparer.Ordinal);

    // .NET lacks these, or converts them differently.
    private static readonly string[] s_unsupported =
    [
        "big5", "euccn", "eucjis2004", "eucjp", "euckr", "euctw", "gb18030", "iso88597", "iso88598", "johab", "koi8u", "mskanji",
        "muleinternal", "shiftjis", "shiftjis2004", "sjis", "win932", "win950", "windows932", "windows950",
    ];

    private readonly string[] _spellings;
    private readonly Lazy<CodePage> _page;

    private ClientEncoding(string name, string aliases, Func<CodePage> load) =>
        (Name, _spellings, _page) = (name, [Plain(name), .. aliases.Split(' ', StringSplitOptions.RemoveEmptyEntries)], new(load));

    /// <summary>The name that PostgreSQL shows.</summary>
    public string Name { get; }

    /// <summary>Returns the usual name for any spelling, also of UTF8 and SQL_ASCII; null if it names no supported encoding.</summary>
    public static string? NameOf(string spelling) => Plain(spelling) switch
    {
        "utf8" or "unicode" => "UTF8",
        "sqlascii" => "SQL_ASCII",
        var plain => Array.Find(s_all, one => one._spellings.Contains(plain))?.Name,
    };

    /// <summary>True if a spelling names an encoding that only PostgreSQL has.</summary>
    public static bool IsUnsupported(string spelling) => s_unsupported.Contains(Plain(spelling));

    /// <summary>Returns the encoding with a usual name; null for UTF8 and SQL_ASCII, whose bytes are not converted.</summary>
    public static ClientEncoding? Find(string? name) => name is null or "UTF8" ? null : s_byName.GetValueOrDefault(name);

    /// <summary>Reads the bytes of a client.</summary>
    /// <exception cref="ClientEncodingException">They are no text of this encoding, or have a zero.</exception>
    public string Decode(ReadOnlySpan<byte> bytes)
    {
        var (page, text) = (_page.Value, new StringBuilder(bytes.Length));
        for (var at = 0; at < bytes.Length;)
        {
            var length = page.HasPairs && !Ascii.IsValid(bytes[at]) ? 2 : 1;
            var sequence = bytes.Slice(at, Math.Min(length, bytes.Length - at));
            var code = sequence.Length == 1 ? sequence[0] : (sequence[0] << 8) | sequence[1];
            if (sequence.Length < length || sequence[^1] == 0 || code == InvalidPair)
            {
                throw new ClientEncodingException(InvalidBytes, $"invalid byte sequence for encoding \"{Name}\": {Show(sequence)}");
            }

            var character = Ascii.IsValid(sequence[0]) ? (char)code : page.CharacterOf(code);
            if (character == '\0')
            {
                throw NoEquivalent(sequence, Name, "UTF8");
            }

            text.Append(character);
            at += length;
        }

        return text.ToString();
    }

    /// <summary>Writes a text for a client.</summary>
    /// <param name="text">The text.</param>
    /// <param name="output">Gets the bytes.</param>
    /// <param name="replaces">True to write a question mark for a character that this encoding lacks.</param>
    /// <exception cref="ClientEncodingException">It lacks a character.</exception>
    public void Encode(ReadOnlySpan<char> text, IBufferWriter<byte> output, bool replaces)
    {
        var (page, length) = (_page.Value, 0);
        var bytes = output.GetSpan(page.HasPairs ? 2 * text.Length : text.Length);
        foreach (var rune in text.EnumerateRunes())
        {
            var code = rune.IsAscii ? rune.Value : rune.IsBmp ? page.CodeOf((char)rune.Value) : 0;
            if (code == 0 && !rune.IsAscii)
            {
                if (!replaces)
                {
                    throw NoEquivalent(Encoding.UTF8.GetBytes(rune.ToString()), "UTF8", Name);
                }

                code = '?';
            }

            if (code > byte.MaxValue)
            {
                bytes[length++] = (byte)(code >> 8);
            }

            bytes[length++] = (byte)code;
        }

        output.Advance(length);
    }

    private static string Plain(string spelling) => string.Concat(spelling.Where(char.IsAsciiLetterOrDigit)).ToLowerInvariant();

    private static string Show(ReadOnlySpan<byte> bytes) => string.Join(' ', bytes.ToArray().Select(static one => $"0x{one:x2}"));

    private static ClientEncodingException NoEquivalent(ReadOnlySpan<byte> bytes, string from, string to) =>
        new(Untranslatable, $"character with byte sequence {Show(bytes)} in encoding \"{from}\" has no equivalent in encoding \"{to}\"");
}
