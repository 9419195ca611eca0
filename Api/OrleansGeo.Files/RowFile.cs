using OrleansGeo.Files.Records;
using OrleansGeo.Files.Text;
using OrleansGeo.Files.Values;

namespace OrleansGeo.Files;

/// <summary>
/// A file with rows, as people and programs save it. Opening it reads it to its end, so that nothing which is decided from its beginning
/// can be contradicted after rows were written. Memory does not grow with the length of the file.
/// </summary>
internal sealed class RowFile
{
    private const int Unknown = -1;
    private const int LeftOut = -2;

    private readonly RecordSource _source;
    private readonly ImportOptions _options;
    private readonly ColumnNames _names;
    private readonly ColumnReader[] _readers;
    private readonly string _mode;
    private readonly bool _isProposed;
    private readonly List<int> _positions = [];
    private readonly List<string> _notes = [];

    private RowFile(TextFile text, RecordSource source, FileTable table, bool isProposed, ImportOptions options)
    {
        (_source, _options, _names, Table) = (source, options, new(table), table);
        _mode = isProposed && table.Columns[table.Key[0]].HasDefault ? "insert" : options.Mode;
        (_isProposed, Encoding) = (isProposed, text.Encoding.WebName);
        _readers = [.. table.Columns.Select(column => new ColumnReader(column, options, isPointUsual: Delimiter is null or ','))];
    }

    /// <summary>The table that the rows are for.</summary>
    public FileTable Table { get; }

    /// <summary>The format.</summary>
    public FileFormat Format => _source.Format;

    /// <summary>The name of the encoding.</summary>
    public string Encoding { get; }

    /// <summary>The character between values; null for JSON.</summary>
    public char? Delimiter => (_source as CsvSource)?.Layout.Dialect.Delimiter;

    /// <summary>The line with the column names; null if there is none.</summary>
    public long? HeaderLine => (_source as CsvSource)?.Layout.Header?.Line;

    /// <summary>Sentences about what was left out or kept, although the user may not expect it.</summary>
    public IReadOnlyList<string> Notes => _notes;

    /// <summary>The number of rows that have the key of an earlier row. Increments are not counted, because each takes effect.</summary>
    public long Repeated { get; private set; }

    /// <summary>Opens a file for a table. Throws <see cref="FileRefusedException"/> if the file is ambiguous or cannot be read.</summary>
    /// <param name="content">The bytes. The stream must be seekable, and stays open.</param>
    /// <param name="table">The table.</param>
    /// <param name="options">The options.</param>
    /// <param name="cancellation">Cancels the reading.</param>
    public static RowFile Open(Stream content, FileTable table, ImportOptions options, CancellationToken cancellation) =>
        Open(content, table.Name, table, options, cancellation);

    /// <summary>Opens a file for a table that does not exist yet. <see cref="Table"/> is then the proposal for it.</summary>
    public static RowFile OpenForNewTable(Stream content, string table, ImportOptions options, CancellationToken cancellation) =>
        Open(content, table, null, options, cancellation);

    /// <summary>Returns the name that the file has for the column at a position of the table; null if the file lacks the column.</summary>
    public string? SourceOf(int position) => _positions.IndexOf(position) is >= 0 and var field ? _source.Names[field] : null;

    /// <summary>Reads all rows from the beginning. Only one enumeration may run at a time.</summary>
    public IEnumerable<FileRow> Read() => _source.Read().Where(record => !IsEmptyRow(record)).Select(ToRow);

    private static RowFile Open(Stream content, string name, FileTable? table, ImportOptions options, CancellationToken cancellation)
    {
        if (table is not null)
        {
            options.CheckFit(table);
        }

        var text = TextFile.Open(content, options, cancellation);
        var head = text.ReadHead();
        RecordSource source = options.Format is FileFormat.Json or FileFormat.Ndjson
            || (options.Format is null && JsonSource.Recognises(head))
            ? new JsonSource(text, head, table, options)
            : new CsvSource(text, new CsvLayoutFinder(head, table, options).Find());
        var file = table is null ? Propose(generatesKey: false) : OpenFor(table);
        var repeated = options.Mode == "increment" ? default : RepeatedKeys.Find(file.Read(), file.Table.Key, options, cancellation);
        if (repeated.Count == 0)
        {
            return file;
        }

        var other = table is not null || !options.PrimaryKey.IsEmpty || options.MayRepeatKey ? null
            : KeyGuess.Extend(file, options, cancellation) is { } extended ? OpenFor(extended)
            : Propose(generatesKey: true);
        file.Repeated = repeated.Count;
        (other ?? file)._notes.Add($"{repeated.Describe(file.Table)} {other?.DescribeOtherKey() ?? file.DescribeLostRows()}");
        return other ?? file;

        RowFile Propose(bool generatesKey)
        {
            var wide = OpenFor(TableGuess.Make(name, source, generatesKey, options, cancellation));
            return TableGuess.Narrow(wide, options, cancellation) is { } narrower ? OpenFor(narrower) : wide;
        }

        RowFile OpenFor(FileTable target)
        {
            var opened = new RowFile(text, source, target, isProposed: table is null, options);
            opened.CheckHeader();
            opened.Survey(cancellation);
            return opened;
        }
    }

    private string DescribeOtherKey() =>
        (Table.Columns[Table.Key[0]].HasDefault
            ? $"So the key is the generated column {Table.DescribeKey()}, and later imports need {_options.Spell("mode", "insert")}."
            : $"So the key is ({Table.DescribeKey()}).")
        + $" To choose another key, use {_options.Spell("primaryKey", "NAME,NAME")}.";

    private string DescribeLostRows() => _mode switch
    {
        "insert" => "Only the first line with each key is written; the others fail.",
        "merge" => "The values of the last line with each key replace those of the others.",
        _ => "The last line with each key replaces the others, so the table gets fewer rows than the file has.",
    };

    private int PositionOf(int field)
    {
        while (_positions.Count <= field)
        {
            var name = _source.Names[_positions.Count];
            var position = name == "-" && !_options.Names.IsEmpty ? LeftOut
                : _isProposed ? _names.FindProposed(name, _positions.Count)
                : _names.Find(name);
            _positions.Add(position == Unknown && _options.IgnoresUnknown ? LeftOut : position);
        }

        return _positions[field];
    }

    private string DescribeUnknown(int field) => $"{Table.Name} has no column {DatumText.Quote(_source.Names[field])}; its columns are "
        + $"{string.Join(", ", Table.Columns.Select(static column => column.Name))}. "
        + $"To leave it out, use {_options.Spell("ignoreUnknown")}";

    private void CheckHeader()
    {
        if (_source is not CsvSource { Layout: var layout, Names.Count: > 0 })
        {
            return;
        }

        var line = HeaderLine ?? layout.FirstLine;
        for (var field = 0; field < _source.Names.Count; field++)
        {
            var position = PositionOf(field);
            if (position == Unknown && _source.Names[field].Length > 0)
            {
                var advice = _options.Names.IsEmpty
                    ? $"; to give other names, use {_options.Spell("names", "NAME,NAME")} with {_options.Spell("header", $"{line}")}"
                    : "";
                throw FileRefusedException.Unreadable(line, DescribeUnknown(field) + advice, "unknown-column");
            }

            if (position >= 0 && _positions.IndexOf(position) < field && Table.Columns[position].FormerNames.IsEmpty)
            {
                throw FileRefusedException.Unreadable(line, $"the header names the column {Table.Columns[position].Name} twice");
            }
        }

        if (Table.Key.Select(FindMissingKey).FirstOrDefault(static why => why is not null) is { } missing)
        {
            throw FileRefusedException.Unreadable(line, missing, "missing-column");
        }

        if (layout.HasTitle)
        {
            _notes.Add($"The text above the header in line {line} is left out.");
        }

        string? FindMissingKey(int position) => _positions.Contains(position) ? null : DescribeMissingKey(position);
    }

    // Returns null if the store generates the value.
    private string? DescribeMissingKey(int position) => Table.Columns[position] switch
    {
        { HasDefault: true } when _mode == "insert" => null,
        { HasDefault: true, Name: var name } => $"the key column {name} is missing; to generate it, use {_options.Spell("mode", "insert")}",
        { Name: var name } => $"the key column {name} is missing",
    };

    private void Survey(CancellationToken cancellation)
    {
        var totals = new TotalsRow(Table.Columns.Length);
        var hasSpaces = false;
        foreach (var record in _source.Read())
        {
            cancellation.ThrowIfCancellationRequested();
            totals.Begin(record);
            foreach (var cell in record.Cells)
            {
                if (PositionOf(cell.Field) is not (>= 0 and var position) || cell.Text is not { Length: > 0 } text)
                {
                    continue;
                }

                var reader = _readers[position];
                var readings = reader.Observe(record.Line, text);
                if (reader.IsNumber)
                {
                    totals.Add(position, readings);
                }
                else if (!hasSpaces && cell.Kind == CellKind.Plain && reader.Column.Type == DatumType.String
                    && text is [' ', ..] or [.., ' '])
                {
                    hasSpaces = true;
                    _notes.Add($"Texts keep the spaces around them, as in line {record.Line}, column {reader.Column.Name}. "
                        + $"To remove them, use {_options.Spell("trim")}.");
                }
            }
        }

        foreach (var reader in _readers)
        {
            reader.Settle(_readers.Where(other => other.IsTime == reader.IsTime)
                .Aggregate(Reading.None, static (all, one) => all | one.Shown));
        }

        // In a column of another type, the word fails like any wrong value.
        if (_source is CsvSource && _options.Totals is null && totals.Find() is var (line, word)
            && PositionOf(word.Field) is var at && (at < 0 || Table.Columns[at].Type == DatumType.String))
        {
            throw FileRefusedException.Ambiguous(
                line, _source.Names[word.Field], word.Text!, "totals", ("the sum of the rows above", _options.Spell("totals", "skip")),
                ("a row of the table", _options.Spell("totals", "keep")));
        }

        if (_source.Names.Where((_, field) => PositionOf(field) == LeftOut).Take(20).ToArray() is [_, ..] left && _options.IgnoresUnknown)
        {
            _notes.Add($"These columns are left out: {string.Join(", ", left.Select(static name => DatumText.Quote(name)))}.");
        }
    }

    // A program that puts quotes around all values also does so in empty rows. But an empty text in quotes can be a key.
    private bool IsEmptyRow(FileRecord record) => record.Cells is [{ Kind: not CellKind.Json, Text: null or "" }, ..]
        && record.Cells.All(static cell => cell.Text is null or "")
        && record.Cells.Any(cell => cell.Text is "" && PositionOf(cell.Field) is >= 0 and var at
            && Table.Columns[at].Type is not (DatumType.String or DatumType.Bytes));

    private FileRow ToRow(FileRecord record)
    {
        if (record.Error is not null)
        {
            return new(record.Line, [], record.Error);
        }

        var values = ImmutableArray.CreateBuilder<FileValue>(record.Cells.Length);
        Span<bool> isGiven = stackalloc bool[Table.Columns.Length];
        Span<bool> isSeen = stackalloc bool[Table.Columns.Length];
        foreach (var cell in record.Cells)
        {
            var position = PositionOf(cell.Field);
            if (position < 0)
            {
                if (position == LeftOut || (cell.Kind != CellKind.Json && string.IsNullOrWhiteSpace(cell.Text)))
                {
                    continue;
                }

                return new(record.Line, [], DescribeUnknown(cell.Field));
            }

            var column = Table.Columns[position];
            if (!_readers[position].TryRead(cell, out var value, out var why))
            {
                return new(record.Line, [], $"{column.Name}: {why}", column.Name);
            }

            if (isSeen[position])
            {
                if (DescribeRepetition(values, position, value) is { } repeated)
                {
                    return new(record.Line, [], $"{column.Name}: {repeated}", column.Name);
                }

                continue;
            }

            isSeen[position] = true;

            // A column that cannot be null gets its default for an empty cell.
            if (!value.IsNull || column.IsNullable)
            {
                values.Add(new(position, value));
                isGiven[position] = true;
            }
            else if (!column.HasDefault)
            {
                var advice = column.Type == DatumType.String ? "; write \"\" for an empty text" : "";
                return new(record.Line, [], $"{column.Name}: the value is missing{advice}", column.Name);
            }
        }

        return Check(new(record.Line, values.DrainToImmutable()), isGiven);
    }

    // Returns null if the repetition is harmless: the rows of a scan have the value of a renamed column under each of its names.
    private string? DescribeRepetition(IEnumerable<FileValue> earlier, int position, Datum value) =>
        Table.Columns[position].FormerNames.IsEmpty ? "the row has this column twice"
        : earlier.FirstOrDefault(one => one.Position == position, new(position, Datum.Null)).Value == value ? null
        : "the row has different values under the names of this column";

    private FileRow Check(FileRow row, ReadOnlySpan<bool> isGiven)
    {
        foreach (var position in Table.Key)
        {
            if (!isGiven[position] && DescribeMissingKey(position) is { } missing)
            {
                return new(row.Line, [], missing, Table.Columns[position].Name);
            }
        }

        return _mode != "increment" ? row
            : row.Values.Length != Table.Key.Length + 1 ? new(row.Line, [], "increment needs the key and exactly one other column")
            : row.Values.Any(static one => one.Value.IsNull) ? new(row.Line, [], "increment needs a number, but the value is null")
            : row;
    }
}
