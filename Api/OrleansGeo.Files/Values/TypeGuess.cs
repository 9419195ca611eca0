using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using OrleansGeo.Files.Records;

namespace OrleansGeo.Files.Values;

/// <summary>
/// Finds the type for a column of a new table from all its values. A type is chosen only if it loses nothing: 007, +49, NA and numbers with
/// too many digits make the column a string. JSON files have types of their own, so their strings stay strings.
/// </summary>
/// <param name="shortYears">The way to read years with two digits; null if they are texts.</param>
internal sealed partial class TypeGuess(ShortYears? shortYears)
{
    // In the order of preference.
    private static readonly DatumType[] s_types =
    [
        DatumType.Bool, DatumType.Int64, DatumType.Float64, DatumType.Decimal, DatumType.Uuid, DatumType.Date, DatumType.DateTime,
        DatumType.Timestamp, DatumType.String, DatumType.Json,
    ];

    // So many more texts than other values show that a column has texts.
    private const int TextsSure = 100;

    private int _possible = -1;
    private long _texts;
    private long _typed;
    private long _lastTextLine;
    private long _firstTypedLine = long.MaxValue;
    private (long Line, string Text)? _firstText;
    private bool _hasOtherThanShortDates;
    private int _decimalsMin = int.MaxValue;
    private int _decimalsWithZeroMax;

    /// <summary>The number of values that are not null.</summary>
    public long Count { get; private set; }

    /// <summary>The length of the longest text.</summary>
    public int CharsMax { get; private set; }

    /// <summary>The first text of a column in which most values are numbers or times; null if the column is not like this.</summary>
    public (long Line, string Text)? StrayText => _typed > _texts ? _firstText : null;

    /// <summary>The line of the last text if all other values are below it, and most are numbers or times; otherwise null.</summary>
    public long? EndOfLeadingTexts => _typed > _texts && _lastTextLine > 0 && _lastTextLine < _firstTypedLine ? _lastTextLine : null;

    /// <summary>The first value that is a number only with a decimal comma, and could as well be a list; null if there is none.</summary>
    public (long Line, string Text)? FirstWithComma { get; private set; }

    /// <summary>The first text if all texts are dates with a year of two digits; otherwise null.</summary>
    public (long Line, string Text)? ShortDate => _hasOtherThanShortDates ? null : _firstText;

    /// <summary>The first of the longest fractions that end with a zero, such as 1.10; null if none has two digits or more.</summary>
    public (long Line, string Text)? FractionWithZero { get; private set; }

    /// <summary>Returns the type. A key drops the zeros at the end of a decimal. But beside 1.9, 1.10 may be a version.</summary>
    public DatumType TypeFor(bool isKey)
    {
        var needsZeros = isKey && Has(_possible, DatumType.String) && _decimalsMin < _decimalsWithZeroMax;
        var possible = needsZeros ? _possible & ~Bit(DatumType.Decimal) : _possible;
        return _possible is -1 or 0 ? DatumType.String : Array.Find(s_types, type => Has(possible, type));
    }

    public void Observe(long line, Cell cell)
    {
        Count += cell.IsNull ? 0 : 1;
        CharsMax = Math.Max(CharsMax, cell.Text?.Length ?? 0);
        if (cell.Kind == CellKind.Json && !cell.IsNull)
        {
            _possible &= (cell.JsonText is null ? TypesOf(cell.Json) : 0) | Bit(DatumType.Json);
        }
        else if (TextOf(cell) is { Length: > 0 } text && _texts < _typed + TextsSure)
        {
            var types = TypesOf(text.Trim());
            if (types == Bit(DatumType.Decimal))
            {
                ObserveFraction(line, text.Trim());
            }

            _hasOtherThanShortDates = _hasOtherThanShortDates || !TimeText.HasShortYear(text);
            _possible &= types | Bit(DatumType.String);
            (_typed, _texts) = types == 0 ? (_typed, _texts + 1) : (_typed + 1, _texts);
            (_lastTextLine, _firstTypedLine) = types == 0 ? (line, _firstTypedLine) : (_lastTextLine, Math.Min(_firstTypedLine, line));

            FirstWithComma ??= types != 0 && text.Contains(',') && NumberText.Read(text).Possible == Reading.Second ? (line, text) : null;

            // Digits such as 007 are a code, as the user knows.
            _firstText ??= types == 0 && text.AsSpan().ContainsAnyExceptInRange('0', '9') ? (line, text) : null;
        }
    }

    // The format 00.0 shows a quantity, whose leading zero has no meaning.
    private static string? TextOf(Cell cell)
    {
        var isQuantity = cell is { Number: { } number, Text: { } code } && code.Contains('.', StringComparison.Ordinal)
            && double.TryParse(code, CultureInfo.InvariantCulture, out var shown)
            && shown == double.Parse(number, CultureInfo.InvariantCulture);
        return isQuantity ? cell.Number : cell.Text;
    }

    // A number such as 1,200 may be whole.
    private void ObserveFraction(long line, string text)
    {
        if (NumberText.Read(text) is { IsAmbiguous: false } readings && readings.By(Reading.None)?.Split('.') is [_, var decimals]
            && !decimals.AsSpan().ContainsAnyExceptInRange('0', '9'))
        {
            _decimalsMin = Math.Min(_decimalsMin, decimals.Length);
            if (decimals is [_, .., '0'] && decimals.Length > _decimalsWithZeroMax)
            {
                (_decimalsWithZeroMax, FractionWithZero) = (decimals.Length, (line, text));
            }
        }
    }

    private static int Bit(DatumType type) => 1 << (int)type;

    private static bool Has(int types, DatumType type) => (types & Bit(type)) != 0;

    private static int Fits(DatumType type, string text) =>
        DatumText.TryParse(type, text, out var value, out _) && !value.NeedsDeclaredType ? Bit(type) : 0;

    private static int TypesOf(JsonElement value)
    {
        if (value.ValueKind != JsonValueKind.Number)
        {
            return value.ValueKind switch
            {
                JsonValueKind.String => Bit(DatumType.String),
                JsonValueKind.True or JsonValueKind.False => Bit(DatumType.Bool),
                _ => 0,
            };
        }

        var text = value.GetRawText();
        var isExact = value.TryGetDouble(out var number) && DatumNumber.TryParse(text, out var written)
            && DatumNumber.TryParse(number.ToString(CultureInfo.InvariantCulture), out var stored) && stored == written;
        return (value.TryGetInt64(out _) ? Bit(DatumType.Int64) : 0) | (isExact ? Bit(DatumType.Float64) : 0)
            | Fits(DatumType.Decimal, text);
    }

    private int TypesOf(string text)
    {
        if (Quantity().IsMatch(text))
        {
            // If the number has two readings, the column must hold both.
            var readings = NumberText.Read(text);
            var plain = readings.First ?? readings.Second;
            return plain is null ? 0
                : readings.IsAmbiguous || plain.AsSpan().ContainsAny(".eE") ? Fits(DatumType.Decimal, plain)
                : Fits(DatumType.Int64, plain) != 0 ? Bit(DatumType.Int64) | Bit(DatumType.Decimal)
                : 0;
        }

        return text.ToUpperInvariant() is "TRUE" or "FALSE" ? Bit(DatumType.Bool)
            : text.Length == 36 && !text.Any(char.IsAsciiLetterUpper) && Fits(DatumType.Uuid, text) != 0 ? Bit(DatumType.Uuid)
            : TimeText.Read(text, shortYears) switch
            {
                null => 0,
                { Offset: not null } => Bit(DatumType.Timestamp),
                { Time: not null } => Bit(DatumType.DateTime),
                _ => Bit(DatumType.Date) | Bit(DatumType.DateTime),
            };
    }

    // Numbers that are hardly anything else. Not 007, 12E3, 192.168.100.200 or 555 123 456, which may be codes.
    [GeneratedRegex("""
        ^(?!-0$) [-\u2212]?
        (?: (?:0|[1-9][0-9]*) (?:[.,][0-9]+)? (?:[eE][-+][0-9]+)?
          | [0-9][.,][0-9]+[eE][0-9]+
          | \.[0-9]+ (?:[eE][-+][0-9]+)?
          | [1-9][0-9]{0,2} (?: (?:,[0-9]{3})+ (?:\.[0-9]+)? | (?:\.[0-9]{3})+ ,[0-9]+ | (?:[\u00A0\u202F][0-9]{3})+ (?:[.,][0-9]+)? ) )$
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Quantity();
}
