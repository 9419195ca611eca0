using System.Buffers;
using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>
/// Divides the text or CSV of a COPY into lines and fields, by PostgreSQL's rules: all lines must end like the first. Unlike PostgreSQL it
/// drops no data after the marker <c>\.</c>, but refuses it.
/// </summary>
internal sealed class CopyLines(CopyOptions options)
{
    private readonly bool _isCsv = options.Format == CopyFormat.Csv;
    private readonly byte[] _null = Encoding.UTF8.GetBytes(options.Null);
    private readonly byte[] _special =
        [(byte)options.Delimiter, .. "\r\n"u8, (byte)(options.Format == CopyFormat.Csv ? options.Quote : '\\')];
    private readonly ArrayBufferWriter<byte> _value = new();
    private ReadOnlyMemory<byte> _data;
    private string? _lineEnd;
    private int _position;
    private int _lineStart;

    /// <summary>The number of the line on which the last row begins, from 1; zero before the first.</summary>
    public long Line { get; private set; }

    /// <summary>True if further data follows.</summary>
    public bool HasMore { get; private set; }

    private ReadOnlySpan<byte> Rest => _data.Span[_position..];

    /// <summary>Takes more lines, after <see cref="TryRead"/> has returned false. A row may span several.</summary>
    public void Add(ReadOnlyMemory<byte> lines, bool hasMore) =>
        (_data, _position, _lineStart, HasMore) = (CopyDecoder.Join(Rest, lines), 0, 0, hasMore);

    /// <summary>Reads the fields of the next row, but at most one more than expected. Returns false if no whole row is left.</summary>
    public bool TryRead(List<string?> fields, int expected)
    {
        Line += Line == 0 ? 1 : _data.Span[_lineStart.._position].Count((byte)(_lineEnd is "\r" ? '\r' : '\n'));
        _lineStart = _position;
        if (Rest.IsEmpty || TakeEndMarker())
        {
            _position = HasMore ? _lineStart : _position;
            return false;
        }

        fields.Clear();
        do
        {
            var field = ReadField();
            if (fields.Count <= expected)
            {
                fields.Add(field);
            }
        }
        while (Take(options.Delimiter));

        if (HasMore && Rest.IsEmpty)
        {
            _position = _lineStart;
            return false;
        }

        TakeLineEnd();
        return true;
    }

    private bool Take(char expected)
    {
        var isNext = Rest is [var next, ..] && next == expected;
        _position += isNext ? 1 : 0;
        return isNext;
    }

    private bool TakeEndMarker()
    {
        if (Rest is not [(byte)'\\', (byte)'.', (byte)'\r' or (byte)'\n', ..])
        {
            return false;
        }

        _position += 2;
        TakeLineEnd();

        // pg_restore sends empty lines after the marker.
        _position += Rest.IndexOfAnyExcept("\r\n"u8) < 0 ? Rest.Length : 0;
        CopyDecoder.Require(Rest.IsEmpty, @"data follows the end-of-copy marker \.");

        return true;
    }

    private void TakeLineEnd()
    {
        var found = Rest.IsEmpty ? null : Rest[0] == '\n' ? "\n" : Rest.StartsWith("\r\n"u8) ? "\r\n" : "\r";
        if (found is not null && found != (_lineEnd ??= found))
        {
            var name = found.EndsWith('\n') && _lineEnd != "\n" ? "newline" : "carriage return";
            throw CopyDecoder.Malformed($"{(_isCsv ? "unquoted" : "literal")} {name} found in data; all lines must end like the first");
        }

        _position += found?.Length ?? 0;
    }

    private string? ReadField()
    {
        var start = _position;
        _value.ResetWrittenCount();
        while (true)
        {
            Append(Rest.IndexOfAny(_special) is >= 0 and var plain ? plain : Rest.Length);
            if (!Take((char)_special[^1]))
            {
                // The text for null is compared before escapes are replaced. In CSV it cannot have a quote.
                return _data.Span[start.._position].SequenceEqual(_null) ? null : WireReader.Text(_value.WrittenSpan);
            }

            if (_isCsv)
            {
                ReadQuoted();
            }
            else if (!Rest.IsEmpty)
            {
                _value.Write([ReadEscaped()]);
            }
        }
    }

    private void Append(int length)
    {
        _value.Write(Rest[..length]);
        _position += length;
    }

    private void ReadQuoted()
    {
        var (quote, escape) = ((byte)options.Quote, (byte)options.Escape);
        while (true)
        {
            var plain = Rest.IndexOfAny(quote, escape);
            CopyDecoder.Require(plain >= 0 || HasMore, "unterminated CSV quoted field");

            Append(plain < 0 ? Rest.Length : plain);
            if (Rest.IsEmpty)
            {
                return;
            }

            if (Rest is [var first, var second, ..] && first == escape && (second == quote || second == escape))
            {
                _position++;
            }
            else if (Take(options.Quote))
            {
                return;
            }

            Append(1);
        }
    }

    private byte ReadEscaped()
    {
        if (Rest is [>= (byte)'0' and <= (byte)'7', ..])
        {
            return ReadDigits(radix: 8, countMax: 3);
        }

        return _data.Span[_position++] switch
        {
            (byte)'x' when Rest is [var digit, ..] && char.IsAsciiHexDigit((char)digit) => ReadDigits(radix: 16, countMax: 2),
            (byte)'.' => throw CopyDecoder.Malformed(@"the end-of-copy marker \. is not alone on its line"),
            var letter => "bfnrtv"u8.IndexOf(letter) is >= 0 and var index ? "\b\f\n\r\t\v"u8[index] : letter,
        };
    }

    private byte ReadDigits(int radix, int countMax)
    {
        var value = 0;
        for (var i = 0; i < countMax && Rest is [var next, ..]; i++)
        {
            var digit = char.IsAsciiHexDigit((char)next) ? (next <= '9' ? next - '0' : (next | 0x20) - 'a' + 10) : radix;
            if (digit >= radix)
            {
                break;
            }

            value = (value * radix) + digit;
            _position++;
        }

        return (byte)value;
    }
}
