using System.Text;

namespace OrleansGeo.Files.Text;

/// <summary>
/// Chooses the code page of a file that is not Unicode. Bytes do not name their code page, so the file is read only if the choice does not
/// matter: all its special bytes are letters in Latin words, and are the same letters in all Latin code pages of Windows.
/// </summary>
internal static class CodePages
{
    private const int ContextBytes = 16;

    private static readonly Encoding s_western = Of(1252);
    private static readonly Encoding s_cyrillic = Of(1251);
    private static readonly Encoding s_dos = Of(850);
    private static readonly Encoding[] s_otherLatin = [Of(1250), Of(1254), Of(1257)];

    // For each byte, a Latin code page that reads it differently from the western one; null if there is none.
    private static readonly Encoding?[] s_differing = [.. Enumerable.Range(0, 256).Select(static value =>
        Array.Find(s_otherLatin, other => other.GetString([(byte)value]) != s_western.GetString([(byte)value])))];

    /// <summary>Returns the code page, or throws with two readings of the first word that depends on the choice.</summary>
    public static Encoding Choose(Stream content, ImportOptions options, CancellationToken cancellation)
    {
        content.Position = 0;
        var buffer = new byte[64 * 1024];
        var (offset, line, last, run, isAfterLetter) = (0L, 1L, (byte)0, 0, false);
        int count;
        do
        {
            cancellation.ThrowIfCancellationRequested();
            count = content.Read(buffer);
            foreach (var next in count > 0 ? buffer.AsSpan(0, count) : "\n"u8)
            {
                isAfterLetter = run == 0 ? char.IsAsciiLetter((char)last) : isAfterLetter;
                if (next >= 0x80 && FindRival(next, last, ++run) is { } rival)
                {
                    throw Ambiguous(content, offset, line, rival, options);
                }

                if (next < 0x80 && run > 0 && !isAfterLetter && !char.IsAsciiLetter((char)next))
                {
                    throw Ambiguous(content, offset - 1, line, s_cyrillic, options);
                }

                line += next == '\r' || (next == '\n' && last != '\r') ? 1 : 0;
                (offset, last, run) = (offset + 1, next, next < 0x80 ? 0 : run);
            }
        }
        while (count > 0);
        return s_western;
    }

    private static Encoding Of(int page) => CodePagesEncodingProvider.Instance.GetEncoding(page)!;

    // Returns a code page in which the byte is as plausible as in the western one; null if there is none.
    private static Encoding? FindRival(byte value, byte last, int run) => s_differing[value] ?? (char)value switch
    {
        < 'À' or '×' or '÷' => s_dos,
        < 'ß' when char.IsAsciiLetterLower((char)last) => s_dos,
        _ => run > 2 ? s_cyrillic : null,
    };

    private static FileRefusedException Ambiguous(Stream content, long offset, long line, Encoding rival, ImportOptions options)
    {
        var bytes = new byte[2 * ContextBytes];
        content.Position = Math.Max(0, offset - ContextBytes);
        var at = (int)(offset - content.Position);
        var around = bytes.AsSpan(0, content.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false));
        var ends = "\r\n,;\t|\""u8;
        var word = around[(around[..at].LastIndexOfAny(ends) + 1)..];
        word = word.IndexOfAny(ends) is >= 0 and var end ? word[..end] : word;
        return FileRefusedException.Ambiguous(
            line, null, Encoding.UTF8.GetString(word), "encoding",
            (DatumText.Quote(s_western.GetString(word)), options.Spell("encoding", s_western.WebName)),
            (DatumText.Quote(rival.GetString(word)), options.Spell("encoding", rival.WebName)));
    }
}
