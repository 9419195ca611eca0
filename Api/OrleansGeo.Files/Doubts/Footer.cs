using OrleansGeo.Files.Records;

namespace OrleansGeo.Files.Doubts;

/// <summary>
/// Finds the notes below the rows of a CSV file: lines with few values, from an empty line or from the first one that reads like a remark.
/// </summary>
/// <param name="layout">The layout of the file.</param>
/// <param name="width">The number of its columns.</param>
/// <param name="isProposed">True for a new table. Then a text below a column of numbers is a note too.</param>
internal sealed class Footer(CsvLayout layout, int width, bool isProposed)
{
    private const int KeptMax = 50;

    private readonly List<FileRecord> _records = [];
    private long _next = layout.FirstLine;
    private long _rows;
    private long _rowsApart;
    private bool _hasTextKeys = !isProposed;
    private bool _hasRemarkKeys;

    /// <summary>The first records of the footer; empty if there is none.</summary>
    public IReadOnlyList<FileRecord> Records => _records;

    /// <summary>The last row above the footer.</summary>
    public FileRecord LastRow { get; private set; }

    /// <summary>The last line of the row before <see cref="LastRow"/>.</summary>
    public long LineBeforeLastRow { get; private set; }

    /// <summary>The last line of the footer.</summary>
    public long LastLine => _next - 1;

    /// <summary>The last row, if it reads like a remark, but its quotes mark it as a value.</summary>
    public FileRecord? Marked { get; private set; }

    public void Observe(FileRecord record)
    {
        // Some programs write an empty line after every row.
        var isApart = record.Line > _next && _rows > 0;
        var follows = _records.Count > 0 || (isApart && 2 * _rowsApart < _rows);
        var (first, count) = (record.FirstValue, record.CountValues());
        var isSparse = count <= 1 && width > 1;
        var isRemark = first.Text is { } text && (isSparse || follows || _rows < KeptMax) && TextForms.IsRemark(text);
        var isOdd = isSparse && _rows > 0 && ((isRemark && !_hasRemarkKeys) || (!_hasTextKeys && first.HasText && !IsValue(first)));
        _next = record.NextLine;
        if ((follows && (isSparse || isRemark || 2 * count < width)) || (isOdd && !layout.IsMarked(first)))
        {
            _records.AddRange(_records.Count < KeptMax ? [record] : []);
        }
        else if (record.Error is null)
        {
            _records.Clear();
            LineBeforeLastRow = (_rows == 0 ? layout.FirstLine : LastRow.NextLine) - 1;
            (LastRow, Marked) = (record, isOdd ? record : null);
            (_rows, _rowsApart) = (_rows + 1, _rowsApart + (isApart ? 1 : 0));
            _hasRemarkKeys |= isRemark && !isSparse;
            _hasTextKeys = _hasTextKeys || (_rows < KeptMax && !IsValue(first));
        }
    }

    private static bool IsValue(Cell cell) => cell.Text is { } text && TextForms.IsValue(text.Trim());
}
