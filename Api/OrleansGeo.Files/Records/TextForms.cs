using System.Buffers;
using System.Text.RegularExpressions;
using OrleansGeo.Files.Values;

namespace OrleansGeo.Files.Records;

/// <summary>Recognises texts that may not be values. An import doubts them, and an export marks them as values.</summary>
internal static partial class TextForms
{
    private const int LabelCharsMax = 60;

    private static readonly SearchValues<char> s_ruleSigns = SearchValues.Create("-=+:| ");

    /// <summary>Whether a text has a word such as Total.</summary>
    public static bool IsTotalLabel(string text) => text.Length <= LabelCharsMax && TotalWord().IsMatch(text);

    /// <summary>Whether a text begins like a footnote, or is a sentence.</summary>
    public static bool IsRemark(string text) => Remark().IsMatch(text.AsSpan(0, Math.Min(text.Length, 200)).Trim());

    /// <summary>Whether a text can be a part of a line below a header.</summary>
    public static bool IsRule(string text) => !text.AsSpan().ContainsAnyExcept(s_ruleSigns) && text.AsSpan().ContainsAny('-', '=');

    /// <summary>Whether a spreadsheet would run a text, or would after the apostrophes before it are removed.</summary>
    public static bool IsFormula(string text) =>
        text.AsSpan().TrimStart('\'').TrimStart(' ') is ['=' or '+' or '-' or '@' or '\t' or '\r' or '\n' or '＝' or '＋' or '－' or '＠', ..];

    /// <summary>Whether a text is a number, a date, a UUID or an address, which are hardly ever names of columns.</summary>
    public static bool IsValue(string text) => NumberText.Read(text).Possible != Reading.None || TimeText.Read(text) is not null
        || Guid.TryParse(text, out _) || (text.Length <= ColumnNames.CharsMax && Address().IsMatch(text));

    /// <inheritdoc cref="IsValue(string)"/>
    public static bool IsValue(Cell cell) => cell.HasText && IsValue(cell.Text!.Trim());

    [GeneratedRegex("""
        \b(?: (?:sub)?tota(?:l|al|le|les|ls|lt|ux) | sum(?:me|ma|a)? | zwischensumme | overall | all | ensemble | razem | celkem | összesen
            | yhteensä | toplam | итого | всего )\b
        | gesamt | ergebnis | [合总總小][計计] | 합계
        """, RegexOptions.IgnoreCase | RegexOptions.IgnorePatternWhitespace | RegexOptions.CultureInvariant)]
    private static partial Regex TotalWord();

    [GeneratedRegex("""
        ^(?: [*\#©†‡¹²³(\[] | -- | // | __ | [0-9a-z][)/]\s
           | (?:sources?|notes?|footnotes?|quelle|fuente|fonte|copyright|generated|exported|last\ updated|end\ of)\b
           | [^:]+:(?:\s|$) | (?:\S+\s+){5}\S )
        """, RegexOptions.IgnoreCase | RegexOptions.IgnorePatternWhitespace | RegexOptions.CultureInvariant)]
    private static partial Regex Remark();

    [GeneratedRegex(@"[A-Za-z]://|^[^@\s]+@[^@\s]+\.[A-Za-z]+$|^[0-9]{1,3}(?:\.[0-9]{1,3}){3}$")]
    private static partial Regex Address();
}
