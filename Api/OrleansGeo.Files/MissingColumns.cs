namespace OrleansGeo.Files;

/// <summary>Counts the rows of a file that lack each column of its table, and tells the user what happens to these columns.</summary>
internal sealed class MissingColumns(FileTable table)
{
    private const int NamesMax = 20;

    private readonly long[] _rowsWith = new long[table.Columns.Length];
    private readonly long[] _lastRowWith = new long[table.Columns.Length];
    private long _rows;

    /// <summary>Begins the next row.</summary>
    public void AddRow() => _rows++;

    /// <summary>Notes that the current row has the column at a position, even if its value is null.</summary>
    public void AddColumn(int position)
    {
        // A row may have a renamed column under each of its names.
        if (_lastRowWith[position] != _rows)
        {
            _lastRowWith[position] = _rows;
            _rowsWith[position]++;
        }
    }

    /// <summary>Returns the number of rows that lack the column at a position.</summary>
    public long RowsWithout(int position) => _rows - _rowsWith[position];

    /// <summary>Returns the note for the user; null if no column is missing, or the mode never touches a missing one.</summary>
    public string? Describe(ImportOptions options)
    {
        int[] missing =
        [
            .. Enumerable.Range(0, table.Columns.Length)
                .Where(position => RowsWithout(position) > 0 && !table.Columns[position].IsMaintained && !table.Key.Contains(position)),
        ];
        if (missing.Length == 0 || options.Mode is "merge" or "increment")
        {
            return null;
        }

        var inAll = Array.FindAll(missing, position => RowsWithout(position) == _rows);
        var inSome = Array.FindAll(missing, position => RowsWithout(position) < _rows);
        var required = Array.FindAll(missing, position => table.Columns[position].IsRequired);
        string?[] sentences =
        [
            inAll.Length > 0 ? $"The file lacks {ColumnsAt(inAll)}." : null,
            inSome.Length > 0 ? $"Some rows lack {ColumnsAt(inSome)}." : null,
            options.Mode switch
            {
                "upsert" => "Existing rows keep these values, and new rows get the defaults.",
                "put" => $"Because of {options.Spell("mode", "put")}, existing rows lose these values and get the defaults, like new rows.",
                _ => "New rows get the defaults.",
            },
            required.Length > 0
                ? $"A {(options.Mode == "put" ? "row" : "new row")} without {ColumnsAt(required)} fails, because there is no default."
                : null,
        ];
        return string.Join(' ', sentences.OfType<string>());
    }

    private string ColumnsAt(int[] positions) => (positions.Length == 1 ? "the column " : "the columns ")
        + string.Join(", ", positions.Take(NamesMax).Select(position => table.Columns[position].Name))
        + (positions.Length > NamesMax ? $" and {positions.Length - NamesMax} more" : "");
}
