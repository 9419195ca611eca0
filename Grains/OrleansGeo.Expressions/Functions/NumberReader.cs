using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>Reads one number for to_number. As in PostgreSQL, a place of the pattern skips a character that does not fit.</summary>
internal sealed class NumberReader(NumberPattern pattern, string text)
{
    private readonly StringBuilder _digits = new();
    private int _next;
    private char? _sign;

    // Null before the point.
    private int? _fractionDigits;

    private bool HasDigits => _digits.Length > (_fractionDigits is null ? 0 : 1);

    public Numeric Read()
    {
        foreach (var (code, literal) in pattern.Parts.TakeWhile(_ => _next < text.Length))
        {
            switch (code, Peek())
            {
                case ("9" or "0" or ".", _):
                    ReadPlace(isDigit: code != ".");
                    _next++;
                    break;
                case (",", ',') when !pattern.Has("FM"):
                    _next++;
                    break;
                case ("MI" or "SG", '-') or ("PL" or "SG", '+'):
                    _sign = text[_next++];
                    break;
                case ("MI" or "PL" or "SG" or "L", _):
                    SkipSymbol();
                    break;
                case ("TH", _) when !pattern.Has("."):
                    SkipSymbol();
                    SkipSymbol();
                    break;
                case ("", _):
                    _next += CodePoints.Skip(text.AsSpan(_next), CodePoints.Count(literal));
                    break;
            }
        }

        var number = Numeric.Parse($"{_sign}{_digits}");
        if (!number.IsZero && number.Exponent >= pattern.WholeDigits)
        {
            throw new SqlException(SqlStates.NumericOutOfRange, "the number has more digits before its point than the pattern");
        }

        return number;
    }

    private char Peek(int ahead = 0) => _next + ahead < text.Length ? text[_next + ahead] : '\0';

    private void SkipSymbol()
    {
        if (_next < text.Length && !"0123456789.,+-".Contains(Peek()))
        {
            _next += CodePoints.WidthAt(text, _next);
        }
    }

    private void ReadPlace(bool isDigit)
    {
        _next += Peek() == ' ' ? 1 : 0;
        if (_sign is null && isDigit && !HasDigits && (Peek() is '-' or '+' || (Peek() == '<' && pattern.Has("PR"))))
        {
            _sign = text[_next++] == '+' ? '+' : '-';
        }

        // PostgreSQL would use up one place for each of its bytes.
        var next = Peek();
        SqlException.UnsupportedIf(!char.IsAscii(next), "a character outside of ASCII in the place of a digit");
        var isRead = next == '.' ? pattern.Has(".") && _fractionDigits is null
            : char.IsAsciiDigit(next) && _fractionDigits != pattern.FractionDigits;
        if (isRead)
        {
            _digits.Append(next);
            _fractionDigits = next == '.' ? 0 : _fractionDigits + 1;
        }

        if (_sign is not null || !HasDigits)
        {
            return;
        }

        if (isRead && pattern.Has("S") && Peek(1) is '-' or '+')
        {
            _sign = text[++_next];
        }
        else if (pattern.HasFixedSign && next is '-' or '+')
        {
            _sign = next;
        }
    }
}
