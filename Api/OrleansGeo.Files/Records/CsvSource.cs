using OrleansGeo.Files.Doubts;
using OrleansGeo.Files.Text;

namespace OrleansGeo.Files.Records;

/// <summary>The records below the header of a CSV or TSV file. Each has as many values as the file has names.</summary>
internal sealed class CsvSource : RecordSource
{
    private readonly TextFile _file;
    private readonly ImportOptions _options;
    private readonly int _width;
    private readonly HashSet<long> _totals = [];
    private readonly long _lines;

    public CsvSource(TextFile file, CsvLayout layout, FileTable? table, CancellationToken cancellation)
    {
        (_file, Layout, _options) = (file, layout, layout.Dialect.Options);
        var header = layout.Header?.Cells ?? [];
        Names.AddRange(_options.Names.IsEmpty ? header.Select(cell => NameOf(cell, table)) : _options.Names);

        // A delimiter at the end of each line is not a column.
        _width = Math.Max(Names.Count, header.Length);
        var filled = Names is [.., ""] ? CountFilledColumns(cancellation) : 0;
        while (Names is [.., ""] && Names.Count > filled)
        {
            Names.RemoveAt(Names.Count - 1);
        }

        _lines = _options.LastLine == long.MaxValue ? 0 : file.CountLines(cancellation);
        if (_options.Totals == "skip")
        {
            _totals = TotalRows.LinesOf(Read(), layout, cancellation);
        }
    }

    public CsvLayout Layout { get; }

    public override FileFormat Format =>
        _file.IsSheet ? FileFormat.Xlsx : Layout.Dialect.Delimiter == '\t' ? FileFormat.Tsv : FileFormat.Csv;

    private string NamesAdvice => $"to name all columns, use {_options.Spell("names", "NAME,NAME")}"
        + (Layout.Header is { Line: var line } ? $" with {_options.Spell("header", $"{line}")}" : "");

    public override IEnumerable<FileRecord> Read()
    {
        using var text = _file.Read();
        var (log, nulls, next, lastRow) = (new ReadLog(), _options.Nulls, Layout.FirstLine, 0L);
        log.Skip(SkipReason.Title, 1, (Layout.Header?.Line ?? Layout.FirstLine) - 1);
        foreach (var record in CsvRecords.Read(text, Layout.Dialect, Layout.FirstLine, log))
        {
            next = record.NextLine;
            if (Layout.Dialect.IsDump && _width != 1 && record.Cells is [{ Text: "" }])
            {
                log.Skip(SkipReason.Empty, record.Line, 1);
                continue;
            }

            var isRule = record.Line == Layout.Header?.NextLine && !Layout.Dialect.IsDump && IsRule(record);
            if (isRule || _totals.Contains(record.Line))
            {
                log.Skip(isRule ? SkipReason.Rule : SkipReason.Totals, record.Line, next - record.Line);
                continue;
            }

            var fitted = record.Error is null ? Fit(record, nulls, lastRow, log) with { NextLine = next } : record;
            lastRow = fitted.Error is null ? next - 1 : lastRow;
            yield return fitted;
        }

        var last = Math.Max(_options.LastLine, next - 1);
        log.Skip(SkipReason.Footer, last + 1, _lines - last);
        if (_file.HasErrorCells)
        {
            log.Note("errors", "The workbook has cells with errors, such as #N/A or #DIV/0!. They are read as empty.");
        }

        Log = log;
    }

    private static bool IsRule(FileRecord record) => record.Cells.Any(static cell => cell.Text?.Trim().Length > 1)
        && record.Cells.All(static cell => !cell.HasText || (cell.Kind == CellKind.Plain && TextForms.IsRule(cell.Text!)));

    // Returns the width up to the last column with a value. Returns 0 if a line is shorter than the header, because then a delimiter
    // without quotes in a text may have moved the value there.
    private int CountFilledColumns(CancellationToken cancellation)
    {
        using var text = _file.Read();
        var filled = 0;
        foreach (var record in CsvRecords.Read(text, Layout.Dialect, Layout.FirstLine, new()).Where(static one => one.Error is null))
        {
            cancellation.ThrowIfCancellationRequested();
            if (record.Cells.Length < _width)
            {
                return 0;
            }

            var used = Array.FindLastIndex(record.Cells, static cell => cell.HasText) + 1;
            filled = record.Cells.Length == _width ? Math.Max(filled, used) : filled;
        }

        return filled;
    }

    private FileRecord Fit(FileRecord record, ImmutableArray<string> nulls, long lastRow, ReadLog log)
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
            return new(line, [], $"the line has {count} values, but the header has {Names.Count} columns{AdviseOn(record, lastRow)}");
        }

        if (count != Names.Count)
        {
            if (cells.Skip(Names.Count).FirstOrDefault(static cell => cell.HasText) is { Text: not null } extra)
            {
                var place = $"the value {DatumText.Quote(extra.Text)} is in column {extra.Field + 1}, which has no name";
                return new(line, [], $"{place}; {NamesAdvice}");
            }

            Array.Resize(ref cells, Names.Count);
        }

        for (var i = 0; i < cells.Length; i++)
        {
            if (i >= count || (cells[i] is { Kind: CellKind.Plain, Text: { } text } && nulls.Contains(text)))
            {
                cells[i] = new(i, CellKind.Plain, null);
            }
            else if (Layout.Dialect.Escapes == Escapes.Apostrophe && cells[i].Text is ['\'', ..] guarded && TextForms.IsFormula(guarded))
            {
                cells[i] = new(i, CellKind.Quoted, guarded[1..]);
                log.Note("apostrophe", $"The apostrophe that keeps a spreadsheet from running a text is removed, as in line {line}. "
                    + $"To keep it, use {_options.Spell("escapes", "none")}.");
            }
        }

        return new(line, cells);
    }

    private string AdviseOn(FileRecord record, long lastRow) =>
        CsvSample.IsComment(record) ? $"; to leave out such lines, use {_options.Spell("comment", "#")}"
        : record.Cells.Length > _width && Layout.Dialect.Delimiter == ' '
            ? "; a space divides a text without quotes too, so save columns of fixed width as CSV first"
        : record.Cells.Length > _width ? lastRow == 0 ? $"; {NamesAdvice}" : ""
        : $"; if the missing values are empty, use {_options.Spell("shortRows")}"
            + (lastRow == 0 ? "" : $"; if the rows end above, use {_options.Spell("lastLine", $"{lastRow}")}");

    // Files that were joined have several headers. An export puts quotes around a text that equals the name of its column.
    private bool IsHeader(Cell[] cells) => Layout.Header is { } header
        ? cells.Length == header.Cells.Length && cells[0].Text == header.Cells[0].Text
            && cells.Zip(header.Cells).All(static pair => (pair.First.Kind, pair.First.Text) == (pair.Second.Kind, pair.Second.Text))
        : cells.Select(static cell => cell.Text).SequenceEqual(Names, StringComparer.OrdinalIgnoreCase);

    // The name of a column can begin or end with a space.
    private static string NameOf(Cell cell, FileTable? table) =>
        cell.Kind == CellKind.Quoted && table?.Columns.Any(column => column.Name == cell.Text) is true ? cell.Text!
        : cell.Text?.Trim() ?? "";
}
