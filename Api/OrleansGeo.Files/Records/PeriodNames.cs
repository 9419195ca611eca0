using System.Globalization;
using OrleansGeo.Files.Values;

namespace OrleansGeo.Files.Records;

/// <summary>Recognises a header whose names are years or dates, such as <c>County,Population,2012,2013</c>.</summary>
internal static class PeriodNames
{
    private const int YearMin = 1700;
    private const int YearMax = 2200;
    private const int StepMax = 10;

    private static readonly string[] s_missingWords = ["na", "n/a", "nan", "null", "none", "unknown"];

    /// <summary>
    /// Returns the fields of a record whose years or dates are names. Returns none unless the record has a text too, and differs from the
    /// rows below it in a way that a row would not.
    /// </summary>
    /// <param name="record">The cells of the record.</param>
    /// <param name="below">The cells of the records below it, which are as wide.</param>
    public static int[] Find(Cell[] record, Cell[][] below)
    {
        var periods = Array.FindAll(record, static cell => YearOf(cell) is not null || IsDate(cell));
        var texts = Array.FindAll(record, static cell => cell.HasText && !TextForms.IsValue(cell));
        if (periods.Length == 0 || texts.Length == 0 || periods.Length + texts.Length < record.Count(static cell => cell.HasText))
        {
            return [];
        }

        var areNames = Array.Exists(texts, text => IsWord(text) && AreAll(text, TextForms.IsValue))
            || Array.Exists(periods, period => IsDate(period) && AreAll(period, static cell => TextForms.IsValue(cell) && !IsDate(cell)))
            || (AreEvenlySpaced(periods) && Array.Exists(periods, period => !AreMostlyYears(period)));
        return areNames ? Array.ConvertAll(periods, static cell => cell.Field) : [];

        Cell[] ColumnOf(Cell name) => [.. below.Select(row => row[name.Field]).Where(static cell => cell.HasText)];

        bool AreAll(Cell name, Predicate<Cell> test) => ColumnOf(name) is [_, ..] column && Array.TrueForAll(column, test);

        bool AreMostlyYears(Cell name) =>
            ColumnOf(name) is var column && 2 * column.Count(static cell => YearOf(cell) is not null) >= column.Length;
    }

    // A row may have a word for a missing value among numbers.
    private static bool IsWord(Cell cell) =>
        cell.Text!.Any(char.IsLetter) && !s_missingWords.Contains(cell.Text!.Trim(), StringComparer.OrdinalIgnoreCase);

    private static bool AreEvenlySpaced(Cell[] periods) =>
        periods.Zip(periods.Skip(1), static (one, next) => YearOf(next) - YearOf(one)).Distinct().ToArray()
            is [(>= -StepMax and < 0) or (> 0 and <= StepMax)];

    private static int? YearOf(Cell cell) => cell.Text?.Trim() is { Length: 4 } text
        && int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var year) && year is >= YearMin and <= YearMax
            ? year
            : null;

    // A number such as 20240131 is read as a date too, but may be an id.
    private static bool IsDate(Cell cell) =>
        cell.HasText && !cell.Text!.Trim().All(char.IsAsciiDigit) && TimeText.Read(cell.Text!) is { Time: null };
}
