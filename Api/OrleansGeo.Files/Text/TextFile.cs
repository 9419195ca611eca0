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
    private readonly Sheet? _sheet;

    private TextFile(Stream content, Encoding encoding, int start, Sheet? sheet = null) =>
        (_content, Encoding, _start, _sheet) = (content, encoding, start, sheet);

    public Encoding Encoding { get; }

    /// <summary>True if the text is that of a <see cref="Sheet"/>.</summary>
    public bool IsSheet => _sheet is not null;

    /// <summary>See <see cref="Sheet.HasErrors"/>.</summary>
    public bool HasErrorCells => _sheet is { HasErrors: true };

    /// <summary>True if the file begins with the byte order mark of UTF-8, as files for spreadsheets do.</summary>
    public bool HasUtf8Mark => _start == Encoding.UTF8.Preamble.Length;

    /// <summary>Returns an encoding that throws for bytes which it does not have; null if the name is unknown.</summary>
    public static Encoding? FindEncoding(string name) => FindEncoding(name, DecoderFallback.ExceptionFallback);

    /// <summary>Finds the encoding. A byte order mark overrides the option, as in browsers.</summary>
    public static TextFile Open(Stream content, ImportOptions options, CancellationToken cancellation)
    {
        Span<byte> first = stackalloc byte[ForeignFiles.HeadBytes];
        content.Position = 0;
        first = first[..content.ReadAtLeast(first, first.Length, throwOnEndOfStream: false)];
        if (first is [0x50, 0x4B, 3, 4, ..] or [0xD0, 0xCF, 0x11, 0xE0, ..] || options.Format == FileFormat.Xlsx)
        {
            return new(content, Encoding.UTF8, 0, Sheet.Open(content, options, cancellation));
        }

        ForeignFiles.RefuseKnown(first);
        var (name, start) = first[..Math.Min(first.Length, 4)] switch
        {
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

        var (line, wrong, right) = file.FindUndecodableLines(cancellation);
        if (known is not null)
        {
            throw FileRefusedException.Unreadable(line, $"the line has bytes that are not {known.WebName}");
        }

        // A line in another encoding is rarely valid UTF-8 by chance.
        ForeignFiles.RefuseBinary(first);
        if (4 * right >= wrong)
        {
            throw FileRefusedException.Unreadable(
                line,
                "the line is not UTF-8, but other lines are; save the whole file in one encoding. If it has only one, use "
                + options.Spell("encoding", "NAME"), option: "encoding");
        }

        return new(content, CodePages.Choose(content, options, cancellation), 0);
    }

    /// <summary>Returns a reader at the beginning of the text. Only the newest reader of a file may be used.</summary>
    public TextReader Read() => _sheet?.Read() ?? Read(Encoding);

    /// <summary>Returns the beginning of the text.</summary>
    public string ReadHead()
    {
        using var reader = Read();
        var head = new char[IsSheet ? HeadCharsMax : Math.Min(HeadCharsMax, _content.Length)];
        return new(head, 0, reader.ReadBlock(head));
    }

    public long CountLines(CancellationToken cancellation)
    {
        using var reader = Read();
        Span<char> text = stackalloc char[4096];
        var (lines, last) = (0L, '\n');
        while (reader.Read(text) is > 0 and var count)
        {
            cancellation.ThrowIfCancellationRequested();
            lines += CountLineEnds(text[..count]) - (last == '\r' && text[0] == '\n' ? 1 : 0);
            last = text[count - 1];
        }

        return last is '\r' or '\n' ? lines : lines + 1;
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

    // Returns the first such line and their number, and the number of the other lines that have more than ASCII.
    private (long First, long Wrong, long Right) FindUndecodableLines(CancellationToken cancellation)
    {
        using var reader = Read(FindEncoding(Encoding.WebName, new DecoderReplacementFallback($"{Undecodable}"))!);
        var (line, first, wrong, right, highest) = (1L, 0L, 0L, 0L, 0);
        for (int next = 0, last = 0; next >= 0; last = next)
        {
            highest = Math.Max(highest, next = reader.Read());
            if (next is < 0 or '\r' || (next == '\n' && last != '\r'))
            {
                cancellation.ThrowIfCancellationRequested();
                first = first == 0 && highest == Undecodable ? line : first;
                (wrong, right) = highest == Undecodable ? (wrong + 1, right) : (wrong, right + (highest > 0x7F ? 1 : 0));
                (line, highest) = (line + 1, 0);
            }
        }

        return (first, wrong, right);
    }
}
