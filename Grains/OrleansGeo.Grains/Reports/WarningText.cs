using System.Globalization;
using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Orleans.Runtime;
using OrleansGeo.Primitives;

namespace OrleansGeo.Grains;

/// <summary>
/// Words an entry of the log without data and secrets. Any text can contain them: the path of a request has a key, and the message of an
/// exception may have a connection string. So only the template is used, with the values that are known to be harmless.
/// </summary>
internal static partial class WarningText
{
    /// <summary>The text of an entry that has no constant template.</summary>
    public const string NotShown = "(the message may contain data; see the log of the node)";

    private const int CharsMax = 4_000;
    private const int ExceptionsMax = 4;

    // In the messages of these categories, these values are names of nodes, certificates and membership databases, or fixed words.
    private static readonly string[] s_ownCategories = ["OrleansGeo.Grains.", "OrleansGeo.Clustering.", "OrleansGeo.Api."];
    private static readonly string[] s_harmlessTexts = ["Name", "Node", "Peer", "Seeds", "Database", "Direction", "Method"];

    /// <summary>Returns the message of an entry.</summary>
    /// <param name="category">The category of its logger.</param>
    /// <param name="state">The state that its logger received.</param>
    /// <param name="withNumbers">False to leave out numbers and durations, in which repetitions of an entry differ.</param>
    public static string Of(string category, object? state, bool withNumbers)
    {
        // The methods such as LogWarning take any text as their template, also one that was built from values.
        if (state is not IEnumerable<KeyValuePair<string, object?>> values || state.GetType().Name == "FormattedLogValues"
            || ValueOf(values, "{OriginalFormat}") is not string template)
        {
            return NotShown;
        }

        var isOwn = s_ownCategories.Any(own => category.StartsWith(own, StringComparison.Ordinal));
        return Cut(Placeholder.Replace(template, place => ValueOf(values, place.Groups["name"].Value) switch
        {
            string text when isOwn && s_harmlessTexts.Contains(place.Groups["name"].Value) => PrintableText.Of(text),
            (bool or Enum or RangeId or SiloAddress or EndPoint) and var value => Convert.ToString(value, CultureInfo.InvariantCulture)!,
            (int or long or double or TimeSpan) and var value when withNumbers => Convert.ToString(value, CultureInfo.InvariantCulture)!,
            _ => place.Value,
        }));
    }

    /// <summary>Returns the types and stack traces of an exception and its causes.</summary>
    public static string Of(Exception exception)
    {
        var text = new StringBuilder();
        var count = 0;
        for (var one = exception; one is not null && count++ < ExceptionsMax; one = one.InnerException)
        {
            // StackTrace of the exception itself can have text that a remote caller has supplied.
            text.Append(one.GetType()).Append('\n').Append(Cut(new System.Diagnostics.StackTrace(one).ToString()));
        }

        return text.ToString().TrimEnd();
    }

    [GeneratedRegex(@"\{(?<name>\w+)[^{}]*\}", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: -1)]
    private static partial Regex Placeholder { get; }

    private static object? ValueOf(IEnumerable<KeyValuePair<string, object?>> values, string name) =>
        values.FirstOrDefault(value => string.Equals(value.Key, name, StringComparison.OrdinalIgnoreCase)).Value;

    private static string Cut(string text) => text.Length <= CharsMax ? text : text[..CharsMax] + "…\n";
}
