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
    private readonly RecordSource _source;
    private readonly ImportOptions _options;
    private readonly FieldMap _fields;
    private readonly FileSurvey _survey;
    private readonly ColumnReader[] _readers;
    private readonly MissingColumns _missing;
    private readonly List<string> _notes = [];

    private RowFile(
        TextFile text, RecordSource source, FileTable table, bool isProposed, ImportOptions options, CancellationToken cancellation)
    {
        (_source, _options, Table, Encoding) = (source, options, table, text.Encoding.WebName);
        Mode = isProposed && table.Columns[table.Key[0]].HasDefault ? "insert" : options.Mode;
        var isPointUsual = Delimiter is null or ',' || source is CsvSource { Layout.Dialect.IsDump: true };
        _readers =
        [
            .. table.Columns.Select((one, at) => new ColumnReader(one, options, isPointUsual) { FitsValues = table.IdentifiesRows(at) }),
        ];
        _fields = new(source, table, isProposed, options);
        _missing = new(table);
        _survey = new(source, _fields, _readers, _missing, options);
        CheckHeader();
        var log = _survey.Run(isProposed, Mode == "increment" ? [] : table.Key, cancellation);
        Skipped = [.. log.Skipped];
        _notes.AddRange([.. Skipped.Select(DescribeSkipped).OfType<string>(), .. log.Notes]);
        _notes.AddRange(!isProposed && _missing.Describe(options) is { } missing ? [missing] : []);
    }

    /// <summary>The table that the rows are for.</summary>
    public FileTable Table { get; }

    /// <summary>The kind of the writes. It is that of the options, but insert for a new table whose key is generated.</summary>
    public string Mode { get; }

    /// <summary>The format.</summary>
    public FileFormat Format => _source.Format;

    /// <summary>The name of the encoding.</summary>
    public string Encoding { get; }

    /// <summary>The character between values; null for JSON and workbooks.</summary>
    public char? Delimiter => Format == FileFormat.Xlsx ? null : (_source as CsvSource)?.Layout.Dialect.Delimiter;

    /// <summary>The line with the column names; null if there is none.</summary>
    public long? HeaderLine => (_source as CsvSource)?.Layout.Header?.Line;

    /// <summary>Sentences about what was left out or kept, although the user may not expect it.</summary>
    public IReadOnlyList<string> Notes => _notes;

    /// <summary>All lines of CSV, and rows of a sheet, that are neither the header nor a row.</summary>
    public ImmutableArray<SkippedLines> Skipped { get; }

    /// <summary>The number of rows that have the key of an earlier row. Increments are not counted, because each takes effect.</summary>
    public long Repeated { get; private set; }

    /// <summary>A sentence about these rows, which names the first; null if there are none.</summary>
    public string? Repetition { get; private set; }

    /// <summary>Opens a file for a table. Throws <see cref="FileRefusedException"/> if the file is ambiguous or cannot be read.</summary>
    /// <param name="content">The bytes. The stream must be seekable, and stays open.</param>
    /// <param name="table">The table.</param>
    /// <param name="options">The options.</param>
    /// <param name="cancellation">Cancels the reading.</param>
    public static RowFile Open(Stream content, FileTable table, ImportOptions options, CancellationToken cancellation)
    {
        options.CheckFit(table);
        var text = TextFile.Open(content, options, cancellation);
        var file = new RowFile(text, OpenSource(text, table, options, cancellation), table, isProposed: false, options, cancellation);
        return file.Noting(file.FindRepeated(cancellation));
    }

    /// <summary>Opens a file for a table that does not exist yet. <see cref="Table"/> is then the proposal for it.</summary>
    public static RowFile OpenForNewTable(Stream content, string table, ImportOptions options, CancellationToken cancellation)
    {
        var text = TextFile.Open(content, options, cancellation);
        var source = OpenSource(text, null, options, cancellation);
        var guess = new TableGuess(table, source, options, cancellation);
        var file = ChooseKey();
        file._notes.AddRange(guess.NotesFor(file.Table));
        return file;

        RowFile ChooseKey()
        {
            var isFree = options.PrimaryKey.IsEmpty && !options.MayRepeatKey;
            if (isFree && guess.DescribeUnfitKey(guess.FirstKey[0]) is { } unfit)
            {
                return Propose([]).NotingOtherKey(unfit);
            }

            var first = Propose(guess.FirstKey);
            var repeated = first.FindRepeated(cancellation);
            return repeated.Count == 0 || !isFree ? first.Noting(repeated)
                : (KeyGuess.Extend(first, options, cancellation) is { } extended ? OpenFor(extended) : Propose([]))
                    .NotingOtherKey(repeated.Describe(first.Table));
        }

        RowFile Propose(ImmutableArray<int> key)
        {
            var wide = OpenFor(guess.Make(key));
            return guess.Narrow(wide, cancellation) is { } narrower ? OpenFor(narrower) : wide;
        }

        RowFile OpenFor(FileTable target) => new(text, source, target, isProposed: true, options, cancellation);
    }

    /// <summary>Returns the name that the file has for the column at a position of the table; null if the file lacks the column.</summary>
    public string? SourceOf(int position) => _fields.FieldOf(position) is >= 0 and var field ? _source.Names[field] : null;

    /// <summary>Returns the number of rows that lack the column at a position. Only in JSON can some rows have it and others not.</summary>
    public long RowsWithout(int position) => _missing.RowsWithout(position);

    /// <summary>Reads all rows from the beginning. Only one enumeration may run at a time.</summary>
    public IEnumerable<FileRow> Read() => _source.Read().Where(record => !_survey.IsEmptyRow(record)).Select(ToRow);

    private static RecordSource OpenSource(TextFile text, FileTable? table, ImportOptions options, CancellationToken cancellation)
    {
        var head = text.ReadHead();
        if (!text.IsSheet)
        {
            if (options.Format is FileFormat.Json or FileFormat.Ndjson || (options.Format is null && JsonLayout.Recognises(head)))
            {
                return new JsonSource(text, JsonLayout.Find(head, table, options), table, options);
            }

            ForeignFiles.RefuseOtherText(head, options);
        }

        return new CsvSource(text, new CsvLayoutFinder(text, head, table, options).Find(), table, cancellation);
    }

    private RepeatedKeys FindRepeated(CancellationToken cancellation) =>
        Mode == "increment" || !_survey.MayRepeatKeys ? default : RepeatedKeys.Find(Read(), Table.Key, _options, cancellation);

    private RowFile Noting(RepeatedKeys repeated)
    {
        var effect = Mode switch
        {
            "insert" => "Only the first line with each key is written; the others fail.",
            "merge" => "The values of the last line with each key replace those of the others.",
            "upsert" => "The values of the last line with each key replace those of the others, so the table gets fewer rows than the "
                + "file has.",
            _ => "The last line with each key replaces the others, so the table gets fewer rows than the file has.",
        };
        (Repeated, Repetition) = (repeated.Count, repeated.Count == 0 ? null : repeated.Describe(Table));
        _notes.AddRange(Repetition is null ? [] : [$"{Repetition} {effect}"]);
        return this;
    }

    private RowFile NotingOtherKey(string reason)
    {
        var key = Table.Columns[Table.Key[0]].HasDefault
            ? $"the generated column {Table.DescribeKey()}, and later imports need {_options.Spell("mode", "insert")}"
            : $"({Table.DescribeKey()})";
        _notes.Add($"{reason} So the key is {key}. To choose another key, use {_options.Spell("primaryKey", "NAME,NAME")}.");
        return this;
    }

    // Returns null for lines without text, and for those that an option names by their number.
    private string? DescribeSkipped(SkippedLines lines)
    {
        var which = lines.Count == 1 ? $"Line {lines.FirstLine} is" : $"{lines.Count} lines, from line {lines.FirstLine} on, are";
        return lines.Reason switch
        {
            SkipReason.Title when (_source as CsvSource)?.Layout.Title is { } title =>
                $"The text above the header in line {HeaderLine} is left out. It begins with {DatumText.Quote(title)}.",
            SkipReason.Comment => $"{which} left out because of {_options.Spell("comment", _options.Comment!)}.",
            SkipReason.Totals => $"{which} left out as totals.",
            SkipReason.Rule => $"{which} left out as a rule.",
            _ => null,
        };
    }

    private void CheckHeader()
    {
        if (_source is not CsvSource { Layout: var layout, Names.Count: > 0 })
        {
            return;
        }

        var line = HeaderLine ?? layout.FirstLine;
        for (var field = 0; field < _source.Names.Count; field++)
        {
            var position = _fields.PositionOf(field);
            if (position == FieldMap.Unknown && _source.Names[field].Length > 0)
            {
                var advice = _options.Names.IsEmpty
                    ? $"; to give other names, use {_options.Spell("names", "NAME,NAME")} with {_options.Spell("header", $"{line}")}"
                    : "";
                throw FileRefusedException.Unreadable(line, _fields.DescribeUnknown(field) + advice, "unknown-column");
            }

            if (position >= 0 && _fields.FieldOf(position) < field && Table.Columns[position].FormerNames.IsEmpty)
            {
                throw FileRefusedException.Unreadable(line, $"the header names the column {Table.Columns[position].Name} twice");
            }
        }

        if (Table.Key.Select(FindMissingKey).FirstOrDefault(static why => why is not null) is { } missing)
        {
            throw FileRefusedException.Unreadable(line, missing, "missing-column");
        }

        string? FindMissingKey(int position) => _fields.FieldOf(position) >= 0 ? null : DescribeMissingKey(position);
    }

    // Returns null if the store generates the value.
    private string? DescribeMissingKey(int position) => Table.Columns[position] switch
    {
        { HasDefault: true } when Mode == "insert" => null,
        { HasDefault: true, Name: var name } => $"the key column {name} is missing; to generate it, use {_options.Spell("mode", "insert")}",
        { Name: var name } => $"the key column {name} is missing",
    };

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
            var position = _fields.PositionOf(cell.Field);
            if (position < 0)
            {
                if (position == FieldMap.LeftOut || (cell.Kind != CellKind.Json && string.IsNullOrWhiteSpace(cell.Text)))
                {
                    continue;
                }

                return new(record.Line, [], _fields.DescribeUnknown(cell.Field));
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
                var advice = column.TakesText ? "; write \"\" for an empty text" : "";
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

        return Mode != "increment" ? row
            : row.Values.Length != Table.Key.Length + 1 ? new(row.Line, [], "increment needs the key and exactly one other column")
            : row.Values.Any(static one => one.Value.IsNull) ? new(row.Line, [], "increment needs a number, but the value is null")
            : row;
    }
}
