namespace OrleansGeo.Files.Records;

/// <summary>The first records of a file in one dialect.</summary>
internal sealed class CsvSample
{
    public const int RecordsMax = 200;

    private const string SignsInValues = "_-+./&%\"'()[] \0\r\n";
    private const int HeaderRowsMax = 5;

    public CsvSample(string head, CsvDialect dialect, long firstLine)
    {
        Dialect = dialect;
        try
        {
            foreach (var record in CsvRecords.Read(new StringReader(head), dialect, firstLine, new()).Take(RecordsMax))
            {
                Records.Add(record);
            }
        }
        catch (FileRefusedException refused)
        {
            // The delimiter is wrong, or the head ends within a value. If the file is wrong, reading all of it reports that.
            Error = refused;
        }
    }

    public CsvDialect Dialect { get; }

    public List<FileRecord> Records { get; } = [];

    public FileRefusedException? Error { get; }

    /// <summary>The most frequent number of cells in records that are not comments.</summary>
    public int Width => Records.Where(static record => !IsComment(record)).CountBy(static record => record.Cells.Length)
        .OrderByDescending(static one => one.Value).ThenByDescending(static one => one.Key).FirstOrDefault().Key;

    /// <summary>Whether a record begins with <c>#</c>. A cell with only this sign is the name of a column of row numbers.</summary>
    public static bool IsComment(FileRecord record) => record.Cells is [{ Text: ['#', _, ..] }, ..] or [{ Text: "#" }];

    public string TextOf(FileRecord record) => string.Join(Dialect.Delimiter, record.Cells.Select(static cell => cell.Text));

    /// <summary>
    /// Whether a record looks like the rows below it: one of its cells is a value, occurs again in its column, or has the form of the
    /// texts there.
    /// </summary>
    public bool LooksLikeRow(int at)
    {
        var first = Records[at];
        var below = Records.Skip(at + 1).Where(record => record.Cells.Length == first.Cells.Length && TextOf(record) != TextOf(first))
            .Select(static record => record.Cells).ToArray();
        return first.Cells.Any(cell => cell.Text is { } text && (TextForms.IsValue(text)
            || (cell.HasText && below.Any(row => row[cell.Field] == cell))
            || HasFormOf(text, [.. below.Select(row => row[cell.Field].Text).OfType<string>()])));
    }

    /// <summary>Returns the number of lines in the records that have so many cells. A text in quotes can have several.</summary>
    public int CountLines(int width) =>
        (int)Records.Where(record => record.Cells.Length == width).Sum(static record => record.NextLine - record.Line);

    /// <summary>
    /// Returns the position of a record soon after a header that is more like one; -1 if there is none. It has only texts, and they name
    /// a column that the header does not, or several columns of numbers.
    /// </summary>
    public int FindSecondHeader(int at)
    {
        var header = Records[at];
        return Enumerable.Range(at + 1, Math.Clamp(Records.Count - at - 3, 0, HeaderRowsMax))
            .TakeWhile(other => !Records[other].Cells.Any(IsValue)).LastOrDefault(IsHeader, -1);

        bool IsHeader(int other)
        {
            var below = Records.Skip(other + 1).Where(record => record.CountValues() > 1).Take(HeaderRowsMax).ToArray();
            var aboveValues = Records[other].Cells
                .Where(cell => cell.HasText && below.Length > 1 && below.All(row => IsValue(row.Cells.ElementAtOrDefault(cell.Field))))
                .ToArray();
            return aboveValues.DistinctBy(static cell => cell.Text).Count() > 1
                || aboveValues.Any(cell => cell.Field > 0 && !header.Cells.ElementAtOrDefault(cell.Field).HasText);
        }

        static bool IsValue(Cell cell) => cell.HasText && TextForms.IsValue(cell.Text!.Trim());
    }

    /// <summary>Returns a sign that divides the lines of a file with one column alike; null if there is none.</summary>
    public char? FindOtherDelimiter()
    {
        string[] lines = [.. Records.Where(static record => !IsComment(record)).Select(TextOf)];
        if (Width != 1 || lines.Length < 2)
        {
            return null;
        }

        var signs = lines[0].Distinct().Where(static c => !char.IsLetterOrDigit(c) && !SignsInValues.Contains(c)).Take(20);
        return signs.Cast<char?>().FirstOrDefault(sign => AreMost(lines.Select(line => line.Count(c => c == sign)).ToArray()))
            ?? (IsDividedBySpaces(lines) ? ' ' : null);

        static bool AreMost(int[] counts) => 10 * counts.Count(count => count == counts[0]) >= 9 * counts.Length;
    }

    // Names and sentences have spaces too. So the lines must have as many words as the first one and a number, or several numbers.
    private static bool IsDividedBySpaces(string[] lines)
    {
        string[][] words = [.. lines.Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))];
        var alike = words.Skip(1).Count(
            line => line.Length > 1 && line.Count(TextForms.IsValue) >= (line.Length == words[0].Length ? 1 : 3));
        return 10 * alike >= 8 * (words.Length - 1);
    }

    // All texts have its pattern of digits and letters. Or it is a code such as ND2: most are as long, and one has its pattern. Without a
    // digit it may well be a name, such as ISO.
    private static bool HasFormOf(string text, string[] others)
    {
        var alike = others.Count(other => PatternOf(other).SequenceEqual(PatternOf(text)));
        var isCode = text.Any(char.IsAsciiDigit) && text.All(static c => char.IsAsciiLetterUpper(c) || char.IsAsciiDigit(c));
        return alike > 0 && ((alike == others.Length && text.Count(char.IsAsciiDigit) > 1)
            || (isCode && 10 * others.Count(other => other.Length == text.Length) >= 9 * others.Length));
    }

    private static IEnumerable<char> PatternOf(string text) =>
        text.Select(static c => char.IsAsciiDigit(c) ? '0' : char.IsUpper(c) ? 'A' : char.IsLetter(c) ? 'a' : c);
}
