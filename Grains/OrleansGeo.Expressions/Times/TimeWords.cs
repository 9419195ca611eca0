using System.Collections.Frozen;

namespace OrleansGeo.Expressions;

/// <summary>The words that have a meaning of their own in a date or time. All are in lower case.</summary>
internal static class TimeWords
{
    private static readonly FrozenDictionary<string, int> s_months = Calendar.MonthNames
        .SelectMany(static (name, index) => new[] { name, name[..3] }.Distinct().Select(one => (one.ToLowerInvariant(), index + 1)))
        .Append(("sept", 9)).ToFrozenDictionary(static one => one.Item1, static one => one.Item2, StringComparer.Ordinal);

    private static readonly FrozenSet<string> s_days = Identifiers.Words("""
        sun sunday mon monday tue tues tuesday wed weds wednesday thu thur thurs thursday fri friday sat saturday
        """);

    private static readonly FrozenSet<string> s_labels = Identifiers.Words("y m d h mm s j jd julian dow doy isodow isoyear");

    private static readonly FrozenSet<string> s_others =
        Identifiers.Words("ad allballs am at bc dst epoch infinity now on pm t today tomorrow yesterday");

    /// <summary>Returns the number of the month that a word names, or 0.</summary>
    public static int MonthOf(string word) => s_months.GetValueOrDefault(word);

    public static bool IsDayOfWeek(string word) => s_days.Contains(word);

    /// <summary>Tells whether a word names the meaning of the next number, as the J of a Julian day does.</summary>
    public static bool IsLabel(string word) => s_labels.Contains(word);

    public static bool IsKeyword(string word) => MonthOf(word) > 0 || IsDayOfWeek(word) || IsLabel(word) || s_others.Contains(word);
}
