using System.Text.RegularExpressions;
using OrleansGeo.Primitives;

namespace OrleansGeo.WebConsole.Parts;

/// <summary>
/// Writes a string or a JSON value for a text area. Browsers change carriage returns and other control characters in it, so these are
/// shown as escapes, which the script reads back.
/// </summary>
internal static partial class EditedText
{
    /// <summary>Returns whether a value is a string that is shown with escapes.</summary>
    public static bool HasEscapes(Datum value) => value.Type == DatumType.String && Control().IsMatch(value.AsString());

    /// <summary>Returns the text; empty for null.</summary>
    public static string Of(Datum value)
    {
        var text = value.IsNull ? "" : DatumText.Format(value);
        return Control().Replace(
            HasEscapes(value) ? text.Replace(@"\", @"\\", StringComparison.Ordinal) : text,
            static found => found.Value == "\r" ? @"\r" : $@"\u{(int)found.Value[0]:x4}");
    }

    [GeneratedRegex(@"[\p{Cc}-[\n\t]]")]
    private static partial Regex Control();
}
