using System.Text;

namespace OrleansGeo.Files.Text;

/// <summary>The bytes of a file with their encoding, which is checked against the whole file.</summary>
internal sealed class TextFile
{
    /// <summary>The length of the beginning in which the format and the header are searched.</summary>
    public const int HeadCharsMax = 256 * 1024;

    private const int BufferSize = 64 * 1024;

    // Stands for bytes that an encoding does not have, while the place of an error is searched.
    private const char Undecodable = '\uFFFF';

    private readonly Stream _content;
    private readonly int _start;

    private TextFile(Stream content, Encoding encoding, int start) => (_content, Encoding, _start) = (content, encoding, start);

    public Encoding Encoding { get; }

    /// <summary>Returns an encoding that throws for bytes which it does not have; null if the name is unknown.</summary>
    public static Encoding? FindEncoding(string name) => FindEncoding(name, DecoderFallback.ExceptionFallback);

    /// <summary>Finds the encoding. A byte order mark overrides the option, as in browsers.</summary>
    public static TextFile Open(Stream content, ImportOptions options, CancellationToken cancellation)
    {
        Span<byte> first = stackalloc byte[4];
        content.Position = 0;
        first = first[..content.ReadAtLeast(first, first.Length, throwOnEndOfStream: false)];
        var (name, start) = first switch
        {
            [0x50, 0x4B, 3, 4] or [0xD0, 0xCF, 0x11, 0xE0] =>
                throw FileRefusedException.Unreadable(1, "the file is a workbook or an archive; save the sheet as CSV"),
            [0x1F, 0x8B, ..] => throw FileRefusedException.Unreadable(1, "the file is compressed with gzip; decompress it"),
            [0xEF, 0xBB, 0xBF, ..] => ("utf-8", 3),
            [0xFF, 0xFE, 0, 0] => ("utf-32", 4),
            [0, 0, 0xFE, 0xFF] => ("utf-32be", 4),
            [0xFF, 0xFE, ..] => ("utf-16", 2),
            [0xFE, 0xFF, ..] => ("utf-16be", 2),
            [not 0, 0, not 0, 0] when options.Encoding is null or { CodePage: 1200 } => ("utf-16", 0),
            [0, not 0, 0, not 0] when options.Encoding is null or { CodePage: 1200 } => ("utf-16be", 0),
            _ => ((string?)null, 0),
        };
        var known = name is null ? options.Encoding : FindEncoding(name);
        var file = new TextFile(content, known ?? FindEncoding("utf-8")!, start);
        if (file.IsDecodable(cancellation))
        {
            return file;
        }

        return known is null
            ? new(content, CodePages.Choose(content, options, cancellation), 0)
            : throw FileRefusedException.Unreadable(file.FindUndecodableLine(), $"the line has bytes that are not {known.WebName}");
    }

    /// <summary>Returns a reader at the beginning of the text. Only the newest reader of a file may be used.</summary>
    public StreamReader Read() => Read(Encoding);

    /// <summary>Returns the beginning of the text.</summary>
    public string ReadHead()
    {
        using var reader = Read();
        var head = new char[Math.Min(HeadCharsMax, _content.Length)];
        return new(head, 0, reader.ReadBlock(head));
    }

    /// <summary>Returns the number of line ends in a text. CR LF is one.</summary>
    public static int CountLineEnds(ReadOnlySpan<char> text) => text.Count('\n') + text.Count('\r') - text.Count("\r\n");

    private static Encoding? FindEncoding(string name, DecoderFallback fallback)
    {
        try
        {
            return CodePagesEncodingProvider.Instance.GetEncoding(name, EncoderFallback.ExceptionFallback, fallback)
                ?? Encoding.GetEncoding(name, EncoderFallback.ExceptionFallback, fallback);
        }
        catch (Exception unknown) when (unknown is ArgumentException or NotSupportedException)
        {
            return null;
        }
    }

    private StreamReader Read(Encoding encoding)
    {
        _content.Position = _start;
        var size = (int)Math.Clamp(_content.Length, 128, BufferSize);
        return new(_content, encoding, detectEncodingFromByteOrderMarks: false, size, leaveOpen: true);
    }

    private bool IsDecodable(CancellationToken cancellation)
    {
        using var reader = Read();
        Span<char> text = stackalloc char[4096];
        try
        {
            while (reader.Read(text) > 0)
            {
                cancellation.ThrowIfCancellationRequested();
            }

            return true;
        }
        catch (DecoderFallbackException)
        {
            return false;
        }
    }

    private long FindUndecodableLine()
    {
        using var reader = Read(FindEncoding(Encoding.WebName, new DecoderReplacementFallback($"{Undecodable}"))!);
        var line = 1L;
        for (int next, last = 0; (next = reader.Read()) is >= 0 and not Undecodable; last = next)
        {
            line += next == '\r' || (next == '\n' && last != '\r') ? 1 : 0;
        }

        return line;
    }
}
