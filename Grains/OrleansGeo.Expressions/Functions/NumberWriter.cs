using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>Writes one number for to_char. A place is a digit or the point of the pattern.</summary>
internal sealed class NumberWriter
{
    private readonly StringBuilder _text = new();
    private readonly NumberPattern _pattern;
    private readonly string _digits;
    private readonly string _blank;
    private readonly bool _isNegative;
    private readonly int _emptyPlaces;
    private readonly int _places;

    // With FM, the index of the last character of the digits that is shown.
    private readonly int? _lastShown;
    private string? _prefix;
    private string _suffix = "";
    private int _place;
    private int _next;
    private bool _isAfterDigit;

    public NumberWriter(NumberPattern pattern, Numeric number)
    {
        var rounded = number.Round(pattern.FractionDigits);
        (_pattern, _isNegative, _digits) = (pattern, rounded.Sign < 0, rounded.Abs().ToString());
        _blank = pattern.Has("FM") ? "" : " ";
        _emptyPlaces = pattern.WholeDigits - _digits.Split('.')[0].Length;
        if (_emptyPlaces < 0)
        {
            (_emptyPlaces, _digits) = (0, $"{new string('#', pattern.WholeDigits)}.{new string('#', pattern.FractionDigits)}");
        }

        if (pattern.Has("FM") && pattern.Has(".") && _digits.Contains('.'))
        {
            _lastShown = Math.Max(_digits.TrimEnd('0').Length - 1, Math.Min(_digits.Length - 1, pattern.ZerosEnd - _emptyPlaces));
        }

        _places = pattern.Parts.Count(static part => part.Code is "9" or "0" or ".");
        ChooseSigns();
    }

    private string Sign => _isNegative ? "-" : "+";

    // A lone zero is left out before a fraction.
    private bool IsAtHiddenZero => _next == 0 && _digits[0] == '0' && _pattern is { ZerosStart: null, FractionDigits: > 0 }
        && !(_lastShown is { } last && _digits[last] == '.');

    public string Write()
    {
        foreach (var (code, text) in _pattern.Parts)
        {
            if (code is not ("9" or "0" or "."))
            {
                _text.Append(TextOf(code, text));
            }
            else if (_next < _digits.Length)
            {
                WritePlace(code);
            }
            else
            {
                // PostgreSQL ends the text at a point that no digit follows.
                break;
            }
        }

        return _text.ToString();
    }

    private void ChooseSigns()
    {
        if (_pattern.Has("S"))
        {
            (_prefix, _suffix) = _pattern.DigitsBeforeSign < _pattern.WholeDigits ? (Sign, "") : ("", Sign);
        }
        else if (_pattern.Has("PR"))
        {
            SqlException.UnsupportedIf(_pattern.HasFixedSign, "PR with another sign in the pattern of a number");
            (_prefix, _suffix) = _isNegative ? ("<", ">") : (_blank, _blank);
        }
        else if (!_pattern.Has("MI") && !_pattern.Has("SG"))
        {
            _prefix = _isNegative ? "-" : _blank;
        }
    }

    private string TextOf(string code, string text) => code switch
    {
        "" => text,
        "," => _isAfterDigit ? "," : _blank,
        "L" => " ",
        "MI" => _isNegative ? "-" : _blank,
        "PL" => _isNegative ? _blank : "+",
        "SG" => Sign,
        "TH" when !_isNegative && !_pattern.Has(".") && _digits[0] != '#' => text == code ? Ordinal().ToUpperInvariant() : Ordinal(),
        _ => "",
    };

    private string Ordinal() => _digits switch
    {
        [.., '.'] => throw new SqlException(SqlStates.InvalidTextRepresentation, "TH needs a pattern with digits"),
        [.., not '1', '1'] or "1" => "st",
        [.., not '1', '2'] or "2" => "nd",
        [.., not '1', '3'] or "3" => "rd",
        _ => "th",
    };

    private void WritePlace(string code)
    {
        var isPadded = _place >= _pattern.ZerosStart;
        if ((_place >= _emptyPlaces || isPadded) && !IsAtHiddenZero)
        {
            _text.Append(_prefix);
            _prefix = null;
        }

        if (_place < _emptyPlaces)
        {
            _text.Append(isPadded ? "0" : _blank);
            _isAfterDigit = isPadded;
        }
        else
        {
            var isShown = !IsAtHiddenZero && (_next <= (_lastShown ?? int.MaxValue) || code == "0");
            _text.Append(isShown ? _digits.AsSpan(_next, 1) : _blank);
            var isLoneZero = _next == 0 && _digits is ['0', '.', ..] && !isPadded;
            _isAfterDigit = isShown && _digits[_next] != '.' && !isLoneZero;
            _next++;
        }

        _text.Append(++_place == _places ? _suffix : "");
    }
}
