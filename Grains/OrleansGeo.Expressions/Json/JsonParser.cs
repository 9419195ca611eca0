using System.Globalization;
using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>Reads JSON as RFC 8259 defines it. Like PostgreSQL, it refuses the character zero and halves of surrogate pairs.</summary>
internal sealed class JsonParser
{
    private const int StoredScaleMax = DatumNumber.DigitsMax + DatumNumber.ExponentMax;

    private readonly string _text;
    private readonly bool _isStored;
    private int _position;
    private long _bytes;

    private JsonParser(string text, bool isStored) => (_text, _isStored) = (text, isStored);

    private char Next => _position < _text.Length ? _text[_position] : '\0';

    public static Jsonb Parse(string text) => new JsonParser(text, isStored: false).ReadAll();

    /// <summary>Reads a text that a column holds. It may have the character zero, which REST can write.</summary>
    public static Jsonb ParseStored(string text) => new JsonParser(text, isStored: true).ReadAll();

    public static SqlException ZeroRefusal() => new(SqlStates.UntranslatableCharacter, "\\u0000 cannot be converted to text");

    private Jsonb ReadAll()
    {
        var value = ReadValue(depth: 0);
        SkipSpaces();
        return _position == _text.Length ? value : throw Invalid();
    }

    private Jsonb ReadValue(int depth)
    {
        var value = TakeSymbol('{') ? ReadObject(Jsonb.CheckDepth(depth + 1))
            : TakeSymbol('[') ? ReadArray(Jsonb.CheckDepth(depth + 1))
            : Next == '"' ? Jsonb.OfText(ReadString())
            : Take("null") ? Jsonb.Null
            : Take("true") ? Jsonb.True
            : Take("false") ? Jsonb.False
            : ReadNumber();

        // The limit must stop the parser before it has built all elements of a large array.
        _bytes = Jsonb.CheckBytes(_bytes + (value.IsScalar ? value.Bytes : Jsonb.NodeBytes));
        return value;
    }

    private Jsonb ReadArray(int depth)
    {
        var elements = new List<Jsonb>();
        while (!TakeSymbol(']'))
        {
            elements.Add(elements.Count == 0 || TakeSymbol(',') ? ReadValue(depth) : throw Invalid());
        }

        return Jsonb.OfElements(elements);
    }

    private Jsonb ReadObject(int depth)
    {
        var members = new List<(string, Jsonb)>();
        while (!TakeSymbol('}'))
        {
            var key = members.Count == 0 || TakeSymbol(',') ? ReadString() : throw Invalid();
            members.Add((key, TakeSymbol(':') ? ReadValue(depth) : throw Invalid()));
        }

        return Jsonb.OfMembers(members);
    }

    private Jsonb ReadNumber()
    {
        var start = _position;
        Take("-");
        var isValid = (Take("0") || TakeDigits()) && (!Take(".") || TakeDigits());
        if (isValid && (Take("e") || Take("E")))
        {
            _position += Next is '+' or '-' ? 1 : 0;
            isValid = TakeDigits();
        }

        var number = isValid ? Numeric.Parse(_text[start.._position]) : throw Invalid();
        return _isStored && number.Scale is > 0 and <= StoredScaleMax ? Jsonb.OfStoredNumber(number) : Jsonb.OfNumber(number);
    }

    private string ReadString()
    {
        var text = TakeSymbol('"') ? new StringBuilder() : throw Invalid();
        while (Next != '"')
        {
            var character = Next >= ' ' ? _text[_position++] : throw Invalid();
            if (character != '\\')
            {
                text.Append(character);
            }
            else if (Take("u"))
            {
                AppendCodePoint(text);
            }
            else
            {
                text.Append("\"\\/bfnrt".IndexOf(Next) is >= 0 and var index ? "\"\\/\b\f\n\r\t"[index] : throw Invalid());
                _position++;
            }
        }

        _position++;
        return text.ToString();
    }

    private void AppendCodePoint(StringBuilder text)
    {
        var unit = ReadHexadecimal();
        text.Append(unit == 0 && !_isStored ? throw ZeroRefusal() : unit);
        if (char.IsSurrogate(unit))
        {
            text.Append(Take("\\u") && ReadHexadecimal() is var low && char.IsSurrogatePair(unit, low) ? low : throw Invalid());
        }
    }

    private char ReadHexadecimal()
    {
        var digits = _text.AsSpan(_position, Math.Min(4, _text.Length - _position));
        _position += digits.Length;
        return digits is [_, _, _, not '\0']
            && ushort.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var unit)
            ? (char)unit
            : throw Invalid();
    }

    private bool TakeDigits()
    {
        var start = _position;
        while (char.IsAsciiDigit(Next))
        {
            _position++;
        }

        return _position > start;
    }

    private bool Take(string expected)
    {
        var found = _text.AsSpan(_position).StartsWith(expected);
        _position += found ? expected.Length : 0;
        return found;
    }

    private bool TakeSymbol(char expected)
    {
        SkipSpaces();
        var found = Next == expected;
        _position += found ? 1 : 0;
        return found;
    }

    private void SkipSpaces()
    {
        while (Next is ' ' or '\t' or '\n' or '\r')
        {
            _position++;
        }
    }

    private SqlException Invalid() => new(
        SqlStates.InvalidTextRepresentation,
            $"invalid input syntax for type json at character {_position + 1}: {ValueLimits.Excerpt(_text)}");
}
