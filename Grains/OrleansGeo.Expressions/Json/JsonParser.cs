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
        Require(_position == _text.Length);

        return value;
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
            if (elements.Count > 0)
            {
                ExpectSymbol(',');
            }

            elements.Add(ReadValue(depth));
        }

        return Jsonb.OfElements(elements);
    }

    private Jsonb ReadObject(int depth)
    {
        var members = new List<(string, Jsonb)>();
        while (!TakeSymbol('}'))
        {
            if (members.Count > 0)
            {
                ExpectSymbol(',');
            }

            var key = ReadString();
            ExpectSymbol(':');
            members.Add((key, ReadValue(depth)));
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

        Require(isValid);

        var number = Numeric.Parse(_text[start.._position]);
        return _isStored && number.Scale is > 0 and <= StoredScaleMax ? Jsonb.OfStoredNumber(number) : Jsonb.OfNumber(number);
    }

    private string ReadString()
    {
        ExpectSymbol('"');
        var text = new StringBuilder();
        while (Next != '"')
        {
            Require(Next >= ' ');

            var character = _text[_position++];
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
                var index = "\"\\/bfnrt".IndexOf(Next);
                Require(index >= 0);
                text.Append("\"\\/\b\f\n\r\t"[index]);
                _position++;
            }
        }

        _position++;
        return text.ToString();
    }

    private void AppendCodePoint(StringBuilder text)
    {
        var unit = ReadHexadecimal();
        if (unit == 0 && !_isStored)
        {
            throw ZeroRefusal();
        }

        text.Append(unit);
        if (char.IsSurrogate(unit))
        {
            var low = Take("\\u") ? ReadHexadecimal() : '\0';
            Require(char.IsSurrogatePair(unit, low));

            text.Append(low);
        }
    }

    private char ReadHexadecimal()
    {
        var digits = _text.AsSpan(_position, Math.Min(4, _text.Length - _position));
        _position += digits.Length;
        Require(digits is [_, _, _, not '\0']);
        Require(ushort.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var unit));

        return (char)unit;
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

    private void ExpectSymbol(char expected) => Require(TakeSymbol(expected));

    private void SkipSpaces()
    {
        while (Next is ' ' or '\t' or '\n' or '\r')
        {
            _position++;
        }
    }

    private void Require(bool isValid)
    {
        if (!isValid)
        {
            throw new SqlException(
                SqlStates.InvalidTextRepresentation,
                $"invalid input syntax for type json at character {_position + 1}: {ValueLimits.Excerpt(_text)}");
        }
    }
}
