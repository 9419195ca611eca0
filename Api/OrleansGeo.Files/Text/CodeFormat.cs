using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace OrleansGeo.Files.Text;

/// <summary>
/// Applies the number formats of cells that make a number a code: those with leading zeros, such as <c>00000</c>, and those with signs
/// among the digits, such as <c>00000-0000</c>, <c>(###) ###-####</c> or <c>"INV-"0</c>. Units, currencies and groups of thousands do not.
/// </summary>
internal sealed partial class CodeFormat
{
    private const int CharsMax = 255;
    private const double NumberMax = 1e18;

    private readonly List<List<Match>> _sections;
    private readonly Dictionary<List<Match>, Pattern?> _codes;

    public CodeFormat(string format)
    {
        _sections = SplitSections(format.Length > CharsMax ? "" : format);
        _codes = _sections.ToDictionary(static one => one, static one => ToPattern(one) is { } found && IsCode(found) ? found : null);
    }

    /// <summary>Returns a number as a spreadsheet shows it; null if the format makes no code, or would round it.</summary>
    public string? Show(double number)
    {
        if (_codes.Values.All(static code => code is null) || Math.Abs(number) >= NumberMax || double.IsNaN(number))
        {
            return null;
        }

        var (section, hasSign) = ChooseSection(_sections, number);
        if (_codes.GetValueOrDefault(section) is not { } pattern)
        {
            return null;
        }

        var exact = decimal.Parse(
            Math.Abs(number).ToString(CultureInfo.InvariantCulture), NumberStyles.Float, CultureInfo.InvariantCulture);
        var digits = exact.ToString(CultureInfo.InvariantCulture).Split('.');
        var fraction = digits is [_, var given] ? given : "";
        if (fraction.Length > pattern.Fraction.Length || (exact == 0 && number != 0))
        {
            return null;
        }

        var decimals = fraction.PadRight(pattern.Fraction.LastIndexOf('0') + 1, '0');
        var shown = $"{Fill(pattern, digits[0].TrimStart('0'))}{(decimals.Length > 0 ? "." : "")}{decimals}{pattern.Suffix}".Trim();
        return number < 0 && !hasSign ? $"-{shown}" : shown;
    }

    private static List<List<Match>> SplitSections(string format)
    {
        List<List<Match>> sections = [[]];
        foreach (Match token in Token().Matches(format))
        {
            if (token.Value == ";")
            {
                sections.Add([]);
            }
            else
            {
                sections[^1].Add(token);
            }
        }

        return sections;
    }

    // Without conditions, the sections are for positive numbers, negative numbers and zero. That for negative numbers has its own sign.
    private static (List<Match> Section, bool HasSign) ChooseSection(List<List<Match>> sections, double number)
    {
        if (sections.Exists(static section => ConditionOf(section) is not null))
        {
            return (sections.Find(section => ConditionOf(section) is not { } condition || Holds(condition, number)) ?? [], false);
        }

        return number switch
        {
            < 0 when sections.Count > 1 && !sections[1].Exists(static token => token.Value == "@") => (sections[1], true),
            0 when sections.Count > 2 => (sections[2], false),
            _ => (sections[0], false),
        };

        static Match? ConditionOf(List<Match> section) => section.Find(static token => token.Groups["bound"].Success);
    }

    private static bool Holds(Match condition, double number)
    {
        var order = number.CompareTo(double.Parse(condition.Groups["bound"].ValueSpan, CultureInfo.InvariantCulture));
        return condition.Groups["comparison"].Value.Contains(order switch { < 0 => '<', 0 => '=', _ => '>' }, StringComparison.Ordinal);
    }

    // Returns null for a section with groups of thousands, a percentage, an exponent, a fraction or a currency.
    private static Pattern? ToPattern(List<Match> section)
    {
        var (places, literal, fraction) = (new List<Place>(), new StringBuilder(), default(string));
        foreach (var token in section)
        {
            if (token.Groups["quantity"].Success)
            {
                return null;
            }

            if (token.Value is "0" or "#" && fraction is null)
            {
                places.Add(new(literal.ToString(), IsZero: token.Value == "0"));
                literal.Clear();
            }
            else if (token.Value is "0" or "#" && literal.Length > 0)
            {
                return null;
            }
            else if (token.Value is "0" or "#" || (token.Value == "." && fraction is null && literal.Length == 0))
            {
                fraction += token.Value.TrimStart('.');
            }
            else
            {
                literal.Append(token.Groups["literal"].Value);
            }
        }

        return places.Count == 0 ? null : new(places, fraction ?? "", literal.ToString());
    }

    private static bool IsCode(Pattern pattern)
    {
        var (places, prefix) = (pattern.Places, pattern.Places[0].Before);
        var isPadded = places.SkipLast(1).Any(static place => place.IsZero);
        var inner = places.Skip(1).Where(static place => place.Before.Length > 0).Select(static place => place.Before).Distinct().ToArray();
        var isGrouped = inner is [" " or "\u00A0" or "\u202F" or "," or "." or "'"]
            && places.FindLastIndex(static place => place.Before.Length > 0) == places.Count - 3;
        var hasLabel = prefix.Any(char.IsAsciiDigit) || (prefix is [.., '-' or '/' or '#'] && prefix.Any(char.IsLetter));
        return isPadded || (pattern.Fraction.Length == 0 && ((inner.Length > 0 && !isGrouped) || hasLabel));
    }

    // The digits fill the places from the right. The first place takes all that are left.
    private static string Fill(Pattern pattern, string digits)
    {
        var text = new StringBuilder();
        foreach (var (at, place) in pattern.Places.Index())
        {
            var end = digits.Length - (pattern.Places.Count - 1 - at);
            text.Append(place.Before);
            if (end > 0)
            {
                text.Append(digits.AsSpan(at == 0 ? ..end : (end - 1)..end));
            }
            else if (place.IsZero)
            {
                text.Append('0');
            }
        }

        return text.ToString();
    }

    // Colours, languages and the signs after _ and *, which only align a value, show nothing.
    [GeneratedRegex("""
        "(?<literal>[^"]*)" | \\(?<literal>.) | [_*].
        | \[ (?<comparison>[<>=]{1,2}) \s* (?<bound>-?[0-9]+(?:\.[0-9]+)?) \]
        | (?<quantity> \[\$[^-\]][^\]]*\] | [,%?@] | [eE][-+] | General )
        | \[[^\]]*\] | (?<literal>.)
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.Singleline)]
    private static partial Regex Token();

    /// <summary>The place of a digit before the decimal point, with the text before it.</summary>
    private readonly record struct Place(string Before, bool IsZero);

    /// <summary>A section of a format: the places before the decimal point, the signs 0 and # after it, and the text at the end.</summary>
    private sealed record Pattern(List<Place> Places, string Fraction, string Suffix);
}
