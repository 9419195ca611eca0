using OrleansGeo.Files.Records;

namespace OrleansGeo.Files.Doubts;

/// <summary>Observes all records of a CSV file, and refuses it if a line would be stored that may not be a row, or not this row.</summary>
internal sealed class CsvDoubts(CsvSource source, bool isProposed, Func<int, FileColumn?> columnOf)
{
    private readonly ImportOptions _options = source.Layout.Dialect.Options;
    private readonly TotalRows _totals = new(source.Layout);
    private readonly Footer _footer = new(source.Layout, source.Names.Count, isProposed);
    private readonly HiddenSyntax? _syntax = source.Format == FileFormat.Xlsx || source.Layout.Dialect.IsDump
        ? null
        : new(source.Layout, [.. Enumerable.Range(0, source.Names.Count).Select(columnOf)]);

    private (long Count, FileRecord First) _headings;
    private long _rows;

    public void Observe(FileRecord record)
    {
        _footer.Observe(record);
        if (record.Error is not null)
        {
            return;
        }

        if (_options.Totals is null)
        {
            _totals.Observe(record);
        }

        _syntax?.Observe(record);
        _rows++;
        if (record.Cells.Length > 2 && record.CountValues() == 1)
        {
            _headings = (_headings.Count + 1, _headings.Count == 0 ? record : _headings.First);
        }
    }

    /// <summary>Throws for the first doubt that only an option can settle, and notes the smaller ones.</summary>
    public void Check(ReadLog log)
    {
        _totals.End();
        CheckFooter();
        var total = _totals.First ?? (isProposed && _totals.Unlabelled is { Cells: [{ HasText: false }, ..] } ? _totals.Unlabelled : null);
        if (total is { FirstValue: var label } row && IsStored(row))
        {
            throw FileRefusedException.Ambiguous(
                row.Line, source.Names[label.Field], label.Text!, "totals",
                ($"the sum of the rows {(_totals.Lines.Count == 1 && row.Line == source.Layout.FirstLine ? "below" : "above")}",
                    _options.Spell("totals", "skip")),
                ("a row of the table", _options.Spell("totals", "keep")));
        }

        _syntax?.Check(source.Names, log);
        if (_totals.Unlabelled is { } sum && IsStored(sum))
        {
            log.Note("totals", $"Line {sum.Line} has the sum of the rows above, and is a row too. To leave it out, use "
                + $"{_options.Spell("totals", "skip")}.");
        }

        // Many such rows are ordinary ones with gaps.
        var areFew = _headings.Count > 0 && 5 * _headings.Count <= _rows;
        if ((_footer.Marked ?? (areFew ? _headings.First : null)) is { } lone && IsStored(lone))
        {
            log.Note("heading", $"Lines with only one value are rows too, such as {DatumText.Quote(lone.FirstValue.Text)} in line "
                + $"{lone.Line}. If they are headings or notes, remove them from the file.");
        }
    }

    private void CheckFooter()
    {
        if (_options.LastLine != long.MaxValue || _footer.Records.Where(IsStored).ToArray() is not [var note, ..])
        {
            return;
        }

        var hasTotals = _totals.Lines is [.., var line] && line == _footer.LastRow.Line;
        var last = hasTotals || _footer.Marked is not null ? _footer.LineBeforeLastRow : _footer.LastRow.NextLine - 1;
        throw FileRefusedException.Ambiguous(
            note.Line, null, note.FirstValue.Text!, "lastLine",
            (hasTotals ? "a note below the rows and their totals" : "a note below the rows", _options.Spell("lastLine", $"{last}")),
            ("a row of the table", _options.Spell("lastLine", $"{_footer.LastLine}")));
    }

    // In a column of another type, a text fails like any wrong value.
    private bool IsStored(FileRecord record) => record is { Error: null, FirstValue: { Text: { } text } first }
        && (columnOf(first.Field) is null or { Type: DatumType.String } || TextForms.IsValue(text.Trim()));
}
