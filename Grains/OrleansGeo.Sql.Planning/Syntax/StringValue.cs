using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Collects the value of a string constant. It holds UTF-8, because an escape can give one byte of a character.</summary>
internal sealed class StringValue(int offset)
{
    private readonly ArrayBufferWriter<byte> _bytes = new();

    public void Append(ReadOnlySpan<char> text) => Encoding.UTF8.GetBytes(text, _bytes);

    /// <summary>Appends the escape that begins with the backslash at <paramref name="start"/>, and returns the index after it.</summary>
    public int AppendEscape(string text, int start)
    {
        var next = start + 1;
        if (next == text.Length)
            return next;
        switch (text[next])
        {
            case >= '0' and <= '7':
                return AppendByte(text, next, radix: 8, digitsMax: 3);
            case 'x' when next + 1 < text.Length && char.IsAsciiHexDigit(text[next + 1]):
                return AppendByte(text, next + 1, radix: 16, digitsMax: 2);
            case 'u' or 'U':
                return AppendCodePoint(text, start);
            default:
                var rune = Rune.GetRuneAt(text, next);
                Append(text[next] switch { 'b' => "\b", 'f' => "\f", 'n' => "\n", 'r' => "\r", 't' => "\t", _ => rune.ToString() });
                return next + rune.Utf16SequenceLength;
        }
    }

    public string Finish()
    {
        if (!Utf8.IsValid(_bytes.WrittenSpan) || _bytes.WrittenSpan.Contains((byte)0))
            throw new SqlException(SqlStates.InvalidCharacter, "invalid byte sequence for encoding \"UTF8\"", offset);
        return Encoding.UTF8.GetString(_bytes.WrittenSpan);
    }

    private static uint ReadCodePoint(string text, ref int next)
    {
        var digits = text[next + 1] == 'u' ? 4 : 8;
        if (next + 2 + digits > text.Length
            || !uint.TryParse(text.AsSpan(next + 2, digits), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var value))
            throw new SqlException(SqlStates.InvalidEscapeSequence, @"a Unicode escape must be \uXXXX or \UXXXXXXXX", next);
        next += 2 + digits;
        return value;
    }

    private int AppendByte(string text, int first, int radix, int digitsMax)
    {
        var end = first;
        var limit = Math.Min(text.Length, first + digitsMax);
        while (end < limit && (radix == 8 ? text[end] is >= '0' and <= '7' : char.IsAsciiHexDigit(text[end])))
            end++;
        _bytes.Write([(byte)Convert.ToInt32(text[first..end], radix)]);
        return end;
    }

    private int AppendCodePoint(string text, int start)
    {
        var next = start;
        var value = ReadCodePoint(text, ref next);
        if (value is >= 0xD800 and <= 0xDBFF && text.AsSpan(next) is ['\\', 'u' or 'U', ..]
            && ReadCodePoint(text, ref next) is >= 0xDC00 and <= 0xDFFF and var low)
            value = (uint)char.ConvertToUtf32((char)value, (char)low);
        if (value == 0 || !Rune.TryCreate(value, out var rune))
            throw new SqlException(SqlStates.SyntaxError, "invalid Unicode escape value", start);
        Append(rune.ToString());
        return next;
    }
}
