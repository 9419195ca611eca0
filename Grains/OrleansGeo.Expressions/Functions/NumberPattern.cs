using System.Text;
using System.Text.RegularExpressions;

namespace OrleansGeo.Expressions;

/// <summary>to_char of exact numbers, for patterns that have only digits, separators of groups, a decimal point and FM.</summary>
internal static partial class NumberPattern
{
    public static void AddTo(FunctionCatalog catalog)
    {
        catalog.AddUnsupported("to_char", SqlType.Real, SqlType.Text);
        catalog.AddUnsupported("to_char", SqlType.Double, SqlType.Text);
        foreach (var type in (SqlType[])[SqlType.Integer, SqlType.BigInt, SqlType.Numeric])
        {
            catalog.Add(
                "to_char", [type, SqlType.Text], SqlType.Text,
                call => SqlValue.Text(Format(type.IsInteger ? new(call[0].AsInt64, 0) : call[0].AsNumeric, call[1].AsText)),
                FunctionTraits.SinceThird);
        }
    }

    private static string Format(Numeric number, string pattern)
    {
        var parts = number.IsFinite && Form().Match(pattern) is { Success: true } match ? match.Groups
            : throw SqlException.Unsupported($"to_char of this number with the pattern \"{ValueLimits.Excerpt(pattern)}\"");
        var (before, after, isCompact) = (parts["before"].Value, parts["after"].Value, parts["compact"].Success);
        var rounded = number.Round(after.Length);
        var digits = rounded.Abs().ToString().Split('.');
        var (whole, fraction, places) = (digits[0], digits.ElementAtOrDefault(1) ?? "", before.Count(char.IsAsciiDigit));
        if (whole.Length > places)
        {
            (whole, fraction) = (new('#', places), new('#', after.Length));
        }

        if (isCompact)
        {
            fraction = fraction.TrimEnd('0').PadRight(after.LastIndexOf('0') + 1, '0');
        }

        // A lone zero is left out before a fraction.
        var text = (rounded.Sign < 0 ? "-" : "") + Grouped(whole == "0" && fraction.Length > 0 ? "" : whole, before);
        return (isCompact ? text : text.PadLeft(before.Length + 1)) + (after.Length > 0 ? $".{fraction}" : "");
    }

    // The result begins at the first digit of the number, or at the first 0 of the pattern.
    private static string Grouped(string digits, string pattern)
    {
        var (text, next) = (new StringBuilder(), digits.Length - pattern.Count(char.IsAsciiDigit));
        foreach (var place in pattern)
        {
            if (!char.IsAsciiDigit(place))
            {
                text.Append(text.Length > 0 ? "," : "");
                continue;
            }

            if (next >= 0 || place == '0' || text.Length > 0)
            {
                text.Append(next >= 0 ? digits[next] : '0');
            }

            next++;
        }

        return text.ToString();
    }

    [GeneratedRegex(@"\A(?<compact>FM|fm)?(?<before>[09](?:[,Gg]?[09]){0,200})(?:[.Dd](?<after>[09]{1,200}))?\z")]
    private static partial Regex Form();
}
