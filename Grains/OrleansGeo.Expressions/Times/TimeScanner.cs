using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace OrleansGeo.Expressions;

/// <summary>Reads the numbers and words of a date, time or interval.</summary>
internal sealed class TimeScanner
{
    public const int LengthMax = 256;

    private const int DigitsMax = 20;

    private readonly string _text;
    private readonly string _type;
    private readonly string? _whole;

    public TimeScanner(string text, string type)
    {
        (_text, _type) = (text, type);
        if (text.Length > LengthMax)
        {
            _text = text[..LengthMax] + "...";
            throw Invalid();
        }
    }

    private TimeScanner(string part, TimeScanner whole) => (_text, _type, _whole) = (part, whole._type, whole._text);

    public int Position { get; set; }

    public bool IsAtEnd => Position == _text.Length;

    public bool IsAtDigit => char.IsAsciiDigit(Peek());

    public bool IsAtLetter => char.IsAsciiLetter(Peek());

    /// <summary>The number of digits that follow.</summary>
    public int DigitCount => _text.AsSpan(Position).IndexOfAnyExceptInRange('0', '9') is >= 0 and var end ? end : _text.Length - Position;

    /// <summary>Returns a scanner for a field of the text. Its errors show the whole text.</summary>
    public TimeScanner Part(string field) => new(field, this);

    public char Peek(int ahead = 0) => Position + ahead < _text.Length ? _text[Position + ahead] : '\0';

    public bool Take(char expected)
    {
        var found = Peek() == expected;
        Position += found ? 1 : 0;
        return found;
    }

    public string TakeWhile(Func<char, bool> belongs)
    {
        var start = Position;
        while (!IsAtEnd && belongs(_text[Position]))
        {
            Position++;
        }

        return _text[start..Position];
    }

    public bool SkipSpaces() => TakeWhile(static c => c is ' ' or (>= '\t' and <= '\r')).Length > 0;

    public bool SkipSpacesAndCommas() => TakeWhile(static c => c is ' ' or ',' or (>= '\t' and <= '\r')).Length > 0;

    /// <summary>Reads letters, and returns them in lower case.</summary>
    public string Word() => TakeWhile(char.IsAsciiLetter).ToLowerInvariant();

    /// <summary>Reads an optional sign, and returns 1 or -1.</summary>
    public int Sign() => !Take('+') && Take('-') ? -1 : 1;

    /// <summary>Reads at least one digit. A number that no field can hold is cut to a size that the caller refuses.</summary>
    public Int128 WideNumber()
    {
        Require(IsAtDigit);

        var digits = TakeWhile(char.IsAsciiDigit).TrimStart('0');
        return digits.Length == 0 ? 0 : Int128.Parse(digits.AsSpan(0, Math.Min(digits.Length, DigitsMax)), CultureInfo.InvariantCulture);
    }

    public long Number() => (long)Int128.Min(WideNumber(), 1L << 40);

    /// <summary>Reads a point and its digits, if they follow.</summary>
    public double Fraction() => Take('.') ? double.Parse("0." + TakeWhile(char.IsAsciiDigit), CultureInfo.InvariantCulture) : 0;

    /// <summary>Returns the number that was read since a position, with the precision of a double.</summary>
    public double NumberSince(int start) => double.Parse(_text.AsSpan(start..Position), CultureInfo.InvariantCulture);

    /// <summary>Reads the rest of <c>h:m</c>, <c>h:m:s.f</c> or <c>m:s.f</c>, after the first colon.</summary>
    public (long Hours, long Minutes, long Microseconds) Clock(long first)
    {
        var second = Number();
        return Peek() == '.' ? (0, first, Seconds(second)) : (first, second, Take(':') ? Seconds(Number()) : 0);
    }

    /// <summary>Reads the fraction of whole seconds, and returns both as microseconds.</summary>
    public long Seconds(long whole) => (whole * Calendar.Second) + (long)Math.Round(Fraction() * Calendar.Second);

    /// <summary>Refuses the text as invalid input unless the condition holds.</summary>
    public void Require([DoesNotReturnIf(false)] bool isValid)
    {
        if (!isValid)
        {
            throw Invalid();
        }
    }

    public SqlException Invalid() => new(SqlStates.InvalidDatetimeFormat, $"invalid input syntax for type {_type}: \"{_whole ?? _text}\"");

    public SqlException OutOfRange(string state, string part) => new(state, $"{part} out of range: \"{_whole ?? _text}\"");

    public SqlException Unsupported() =>
        new(SqlStates.FeatureNotSupported, $"this form of type {_type} is not supported: \"{_text}\"; use the form of ISO 8601");
}
