namespace OrleansGeo.WebConsole.Parts;

/// <summary>Shortens strings for lists.</summary>
internal static class Shortened
{
    /// <summary>Returns the beginning of a string, with a mark if anything was cut off. It never divides a surrogate pair.</summary>
    public static string Of(string text, int charsMax) =>
        text.Length <= charsMax ? text : text[..(char.IsHighSurrogate(text[charsMax - 1]) ? charsMax - 1 : charsMax)] + "…";
}
