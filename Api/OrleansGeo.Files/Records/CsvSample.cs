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

    /// <summary>Whether a space follows each delimiter of a record, as in a sentence.</summary>
    public static bool IsPadded(FileRecord record) => record.Cells.Skip(1).Where(static cell => cell.Text is not null).ToArray()
        is [_, ..] later && later.All(static cell => cell is { Kind: CellKind.Plain, Text: [' ', ..] });

    public string TextOf(FileRecord record) => string.Join(Dialect.Delimiter, record.Cells.Select(static cell => cell.Text));

    /// <summary>
    /// Whether a record looks like the rows below it: one of its cells is a value, occurs again in its column, or has the form of the
    /// texts there. Years and dates that are <see cref="PeriodNames">names</see> do not count.
    /// </summary>
    public bool LooksLikeRow(int at)
    {
        var below = RowsBelow(at);
        var names = PeriodNames.Find(Records[at].Cells, below);
        return Records[at].Cells.Any(cell => cell.Text is { } text && !names.Contains(cell.Field) && (TextForms.IsValue(text)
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
            .TakeWhile(HasOnlyNames).LastOrDefault(IsHeader, -1);

        bool IsHeader(int other)
        {
            var below = Records.Skip(other + 1).Where(record => record.CountValues() > 1).Take(HeaderRowsMax).ToArray();
            var aboveValues = Records[other].Cells
                .Where(cell => cell.HasText && below.Length > 1
                    && below.All(row => TextForms.IsValue(row.Cells.ElementAtOrDefault(cell.Field))))
                .ToArray();
            return aboveValues.DistinctBy(static cell => cell.Text).Count() > 1
                || aboveValues.Any(cell => cell.Field > 0 && !header.Cells.ElementAtOrDefault(cell.Field).HasText);
        }
    }

    /// <summary>
    /// Returns the position of the header of a wider table below the one at a position; -1 if there is none. An empty line precedes it.
    /// </summary>
    public int FindNextTable(int at)
    {
        var width = Records[at].CountValues();
        var next = Records.FindIndex(at + 1, record => !IsComment(record) && record.CountValues() > width);
        return next > at + 1 && next < Records.Count - 1 && Records[next - 1].NextLine < Records[next].Line && HasOnlyNames(next)
            ? next
            : -1;
    }

    /// <summary>
    /// Returns the positions of the first and the last record of a table above a header; null if there is none. A table has two records
    /// with several cells, or two numbers or dates in one column. Sentences, and labels such as "Source:", make no table.
    /// </summary>
    public (int First, int Last)? FindTableAbove(int header)
    {
        for (var first = 0; first < header; first++)
        {
            var isWide = IsRowOfCells(Records[first]);
            var rows = Records[(first + 1)..header].TakeWhile(isWide ? IsRowOfCells : IsLoneValue).Count();
            if (rows >= (isWide ? 1 : 2))
            {
                return (first, first + rows);
            }
        }

        return null;

        bool IsRowOfCells(FileRecord record) => !IsComment(record) && record.CountValues() > 1
            && !record.FirstValue.Text!.TrimEnd().EndsWith(':') && (!IsPadded(record) || IsPadded(Records[header]));

        static bool IsLoneValue(FileRecord record) => record.CountValues() == 1 && TextForms.IsValue(record.FirstValue);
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

    private Cell[][] RowsBelow(int at) =>
    [
        .. Records.Skip(at + 1).Where(record => record.Cells.Length == Records[at].Cells.Length && TextOf(record) != TextOf(Records[at]))
            .Select(static record => record.Cells),
    ];

    private bool HasOnlyNames(int at) =>
        !Records[at].Cells.Any(TextForms.IsValue) || PeriodNames.Find(Records[at].Cells, RowsBelow(at)).Length > 0;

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
