using System.Text;

namespace OrleansGeo.Files.Records;

/// <summary>
/// A text as the parser of CSV needs it. The parser keeps a whole record in memory, so this reader fails before a record becomes too long.
/// </summary>
internal sealed class CsvInput(TextReader text, char delimiter) : TextReader
{
    private const int ReadCharsMax = 16 * 1024;
    private const char UnitSeparator = '\u001F';

    private int _count;
    private bool _hasBegun;

    /// <summary>The line on which the current record begins.</summary>
    public long Line { get; set; }

    /// <summary>The delimiter for the parser, which takes only ASCII. If it differs from the real one, the two change places.</summary>
    public char Separator { get; } = char.IsAscii(delimiter) ? delimiter : UnitSeparator;

    public void BeginRecord(long line) => (Line, _count) = (line, 0);

    /// <summary>Returns the original text of bytes that the parser has read.</summary>
    public string Decode(ReadOnlySpan<byte> parsed)
    {
        var decoded = Encoding.UTF8.GetString(parsed);
        return Separator == delimiter ? decoded : new(Exchange(decoded.ToCharArray()));
    }

    public override int Read(char[] buffer, int index, int count)
    {
        // The parser drops a byte order mark at its start. It gets this one, so that it leaves one of the text.
        if (!_hasBegun)
        {
            (buffer[index], _hasBegun) = ('\uFEFF', true);
            return 1;
        }

        if (_count > CsvRecords.CharsMax)
        {
            throw FileRefusedException.Unreadable(
                Line, $"the row has more than {CsvRecords.CharsMax:N0} characters, or a quote is not closed");
        }

        var read = text.ReadBlock(buffer, index, Math.Min(count, ReadCharsMax));
        Exchange(buffer.AsSpan(index, read));
        _count += read;
        return read;
    }

    private Span<char> Exchange(Span<char> chars)
    {
        for (var i = 0; Separator != delimiter && i < chars.Length; i++)
        {
            chars[i] = chars[i] == delimiter ? Separator : chars[i] == Separator ? delimiter : chars[i];
        }

        return chars;
    }
}
