using System.Globalization;

namespace OrleansGeo.Api.Access;

/// <summary>The text forms of the time at which an API key expires.</summary>
internal static class KeyExpiry
{
    /// <summary>The forms of a time.</summary>
    public const string TimeForms = "a day in UTC such as 2030-03-31, or a time such as 2030-03-31T12:00:00Z";

    /// <summary>The forms for a new key.</summary>
    public const string Forms = $"a duration such as 90d or 12h, {TimeForms}";

    private const string UtcFormat = "yyyy-MM-dd'T'HH:mm:ss'Z'";

    // A time without a zone is refused, because it would mean different times on different machines.
    private static readonly string[] s_formats = [UtcFormat, "yyyy-MM-dd'T'HH:mm:sszzz", "yyyy-MM-dd"];

    /// <summary>Formats a time.</summary>
    public static string Text(DateTimeOffset time) => time.UtcDateTime.ToString(UtcFormat, CultureInfo.InvariantCulture);

    /// <summary>Parses a time; a day means its beginning. Returns null if the text is invalid.</summary>
    public static DateTimeOffset? ParseTime(string text) =>
        DateTimeOffset.TryParseExact(text, s_formats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time
            : null;

    /// <summary>Parses a time, or a duration from now. Returns null if the text is invalid.</summary>
    public static DateTimeOffset? Parse(string text, DateTimeOffset now) =>
        text is [.. var digits, 'd' or 'h'] && ushort.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? now.AddHours(text[^1] == 'd' ? number * 24.0 : number)
            : ParseTime(text);
}
