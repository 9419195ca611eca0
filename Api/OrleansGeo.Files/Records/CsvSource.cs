using OrleansGeo.Files.Text;

namespace OrleansGeo.Files.Records;

/// <summary>The records below the header of a CSV or TSV file. Each has as many values as the file has names.</summary>
internal sealed class CsvSource : RecordSource
{
    private static readonly HashSet<string> s_totalWords = new(StringComparer.OrdinalIgnoreCase)
    {
        "total", "totals", "grand total", "sum", "summe", "gesamt", "totale", "totaal", "suma", "итого", "合計", "合计",
    };

    private readonly TextFile _file;
    private readonly ImportOptions _options;
    private readonly int _width;

    public CsvSource(TextFile file, CsvLayout layout)
    {
        (_file, Layout, _options) = (file, layout, layout.Dialect.Options);
        var header = layout.Header?.Cells ?? [];
        Names.AddRange(_options.Names.IsEmpty ? header.Select(static cell => cell.Text?.Trim() ?? "") : _options.Names);

        // A delimiter at the end of each line is not a column.
        _width = Math.Max(Names.Count, header.Length);
        while (Names is [.., ""])
        {
            Names.RemoveAt(Names.Count - 1);
        }
    }

    public CsvLayout Layout { get; }

    public override FileFormat Format => Layout.Dialect.Delimiter == '\t' ? FileFormat.Tsv : FileFormat.Csv;

    /// <summary>Returns the cell with which a row of totals begins; null if the record does not begin like one.</summary>
    public static Cell? FindTotalWord(FileRecord record) =>
        Array.Find(record.Cells, static cell => !string.IsNullOrWhiteSpace(cell.Text)) is { Text: { } text } first
        && s_totalWords.Contains(text.Trim().TrimEnd(':')) ? first : null;

    public override IEnumerable<FileRecord> Read()
    {
        using var text = _file.Read();
        var nulls = _options.Nulls;
        FileRecord? last = null;
        foreach (var (record, _) in CsvRecords.Read(text, Layout.Dialect, Layout.FirstLine))
        {
            if (last is { } earlier)
            {
                yield return earlier;
            }

            last = record.Error is null ? Fit(record, nulls) : record;
        }

        if (last is { } final && !(_options.Totals == "skip" && FindTotalWord(final) is not null))
        {
            yield return final;
        }
    }

    private FileRecord Fit(FileRecord record, ImmutableArray<string> nulls)
    {
        var (line, cells, count) = (record.Line, record.Cells, record.Cells.Length);
        if (IsHeader(cells))
        {
            return new(line, [], "the line repeats the header");
        }

        // The mark hides quotes, so the line cannot be compared with the header. An export puts quotes around such a text.
        if (cells is [{ Kind: CellKind.Plain, Text: ['\uFEFF', ..] }, ..])
        {
            return new(line, [], "the line begins with a byte order mark, so another file begins here; import each file separately");
        }

        // Further empty values are not harmless: a delimiter without quotes in a text moves an empty last value there.
        if (count > _width || (count < Names.Count && !_options.AllowsShortRows))
        {
            var advice = count > _width ? "" : $"; if the missing values are empty, use {_options.Spell("shortRows")}";
            return new(line, [], $"the line has {count} values, but the header has {Names.Count} columns{advice}");
        }

        if (count != Names.Count)
        {
            if (cells.Skip(Names.Count).FirstOrDefault(static cell => !string.IsNullOrWhiteSpace(cell.Text)) is { Text: not null } extra)
            {
                return new(line, [], $"the value {DatumText.Quote(extra.Text)} is in column {extra.Field + 1}, which has no name");
            }

            Array.Resize(ref cells, Names.Count);
        }

        for (var i = 0; i < cells.Length; i++)
        {
            if (i >= count || (cells[i] is { Kind: CellKind.Plain, Text: { } text } && nulls.Contains(text)))
            {
                cells[i] = new(i, CellKind.Plain, null);
            }
        }

        return new(line, cells);
    }

    // Files that were joined have several headers. An export puts quotes around a text that equals the name of its column.
    private bool IsHeader(Cell[] cells) => Layout.Header is { } header
        ? cells.Length == header.Cells.Length && cells[0].Text == header.Cells[0].Text
            && cells.Zip(header.Cells).All(static pair => (pair.First.Kind, pair.First.Text) == (pair.Second.Kind, pair.Second.Text))
        : cells.Select(static cell => cell.Text).SequenceEqual(Names, StringComparer.OrdinalIgnoreCase);
}
