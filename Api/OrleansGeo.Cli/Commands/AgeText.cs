using System.CommandLine.Parsing;
using System.Globalization;

namespace OrleansGeo.Cli.Commands;

/// <summary>Reads durations such as <c>90s</c> or <c>7d</c> from the command line.</summary>
internal static class AgeText
{
    /// <summary>Returns the seconds of an option or argument with a name; null after reporting an error.</summary>
    public static long? ParseSeconds(ArgumentResult result, string name)
    {
        var text = result.Tokens[0].Value;
        var unit = text switch { [.., 's'] => 1L, [.., 'm'] => 60, [.., 'h'] => 3_600, [.., 'd'] => 86_400, _ => 0 };
        if (unit > 0 && int.TryParse(text.AsSpan(..^1), NumberStyles.None, CultureInfo.InvariantCulture, out var number))
        {
            return number * unit;
        }

        result.AddError($"{name} must be a whole number with a unit, such as 90s, 30m, 12h or 7d, not '{text}'.");
        return null;
    }
}
