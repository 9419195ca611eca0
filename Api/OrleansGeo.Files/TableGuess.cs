using OrleansGeo.Files.Records;
using OrleansGeo.Files.Values;

namespace OrleansGeo.Files;

/// <summary>Proposes a table for a file: a column for each name, with the type that all its values have.</summary>
internal sealed class TableGuess
{
    private const int NotesMax = 10;

    private readonly string _name;
    private readonly ImportOptions _options;
    private readonly List<Field> _fields;
    private readonly ColumnNames _names;
    private readonly ILookup<int, DatumType> _givenTypes;
    private readonly CsvLayout? _layout;
    private readonly long _rows;

    /// <summary>Reads the whole file. Throws if it has no columns, or if none of its rows can be read.</summary>
    public TableGuess(string name, RecordSource source, ImportOptions options, CancellationToken cancellation)
    {
        (_name, _options, _layout) = (name, options, (source as CsvSource)?.Layout);
        var (guesses, wrong) = (new List<TypeGuess>(), default(FileRecord?));
        foreach (var record in source.Read())
        {
            cancellation.ThrowIfCancellationRequested();
            wrong ??= record.Error is null ? null : record;
            _rows += record.Cells.Any(static cell => cell.Kind == CellKind.Json || cell.HasText) ? 1 : 0;
            guesses.AddRange(source.Names.Skip(guesses.Count).Select(_ => new TypeGuess(options.ShortYears)));
            Array.ForEach(record.Cells, cell => guesses[cell.Field].Observe(record.Line, cell));
        }

        if (_rows == 0 && wrong is { } first)
        {
            throw FileRefusedException.Unreadable(first.Line, first.Error!);
        }

        _fields = [.. ColumnNames.Propose(source.Names)
            .Select((proposed, field) => new Field(source.Names[field], proposed, guesses.ElementAtOrDefault(field) ?? new(null)))
            .Where(field => field.Source == "-" ? options.Names.IsEmpty : field.Source.Length > 0 || field.Guess.CharsMax > 0)];
        if (_fields.Count == 0)
        {
            throw FileRefusedException.Unreadable(1, "the file has no columns to make a table from", "no-header");
        }

        _names = new(new(name, [.. _fields.Select(static field => new FileColumn(field.Name, DatumType.String))], []));
        _givenTypes = options.Types.ToLookup(one => Find("types", one.Name), static one => one.Type);
    }

    /// <summary>The positions of the key columns that the options name; otherwise that of the column id, or of the first column.</summary>
    public ImmutableArray<int> FirstKey => _options.PrimaryKey.IsEmpty
        ? [Math.Max(0, _names.Find("id"))]
        : [.. _options.PrimaryKey.Select(column => Find("primaryKey", column)).Distinct()];

    /// <summary>Returns sentences about guesses that the user may not expect, and that the file cannot confirm.</summary>
    public IEnumerable<string> NotesFor(FileTable table) => _fields.Where((_, at) => !_givenTypes.Contains(at))
        .Select(one => DescribeStrayText(one) ?? DescribeDecimalComma(one) ?? DescribeShortDate(one) ?? DescribeZeroInKey(one, table))
        .Prepend(DescribeHeader()).OfType<string>().Take(NotesMax);

    /// <summary>Returns a sentence that says why a column cannot be a key; null if it can.</summary>
    public string? DescribeUnfitKey(int at) => _fields[at] switch
    {
        var field when field.Guess.Count < _rows => $"Column {field.Name} is empty in some rows.",
        var field when TypeOf(at, isKey: true) == DatumType.Json => $"Column {field.Name} has JSON.",
        var field when field.Guess.CharsMax > KeyGuess.CharsMax * 4 => $"Column {field.Name} has long texts.",
        _ => null,
    };

    /// <summary>Returns the table with this key; with an empty one, the key is generated.</summary>
    public FileTable Make(ImmutableArray<int> key)
    {
        var table = new FileTable(
            _name, [.. _fields.Select((field, at) => new FileColumn(field.Name, TypeOf(at, key.Contains(at)), !key.Contains(at)))], key);
        return key.IsEmpty ? KeyGuess.AddGenerated(table) : table;
    }

    /// <summary>
    /// Returns the table with int64 for decimal columns that have only whole numbers; null if there are none. Whether 1,200 is a whole
    /// number is known only after the decimal mark is settled.
    /// </summary>
    public FileTable? Narrow(RowFile file, CancellationToken cancellation)
    {
        var table = file.Table;
        var whole = Enumerable.Range(0, table.Columns.Length)
            .Where(at => table.Columns[at].Type == DatumType.Decimal && !_givenTypes.Contains(_names.Find(table.Columns[at].Name)))
            .ToHashSet();
        foreach (var (at, value) in file.Read().TakeWhile(_ => whole.Count > 0).SelectMany(static row => row.Values))
        {
            cancellation.ThrowIfCancellationRequested();
            if (value.Type == DatumType.Decimal && value.AsDecimal() is not ({ Scale: 0 } and >= long.MinValue and <= long.MaxValue))
            {
                whole.Remove(at);
            }
        }

        return whole.Count == 0 ? null : table with
        {
            Columns = [.. table.Columns.Select((column, at) => whole.Contains(at) ? column with { Type = DatumType.Int64 } : column)],
        };
    }

    // The option null takes a list, and a text with digits is hardly a word for null.
    private string? DescribeStrayText(Field field) => field.Guess.StrayText is var (line, text)
        ? $"Column {field.Name} is a string because of {DatumText.Quote(text)} in line {line}, although most of its values are not texts."
            + (text.Any(static c => c == ',' || char.IsDigit(c))
                ? ""
                : $" If that stands for null, create the table with {_options.Spell("null", text.Length <= 20 ? text : "WORD")}.")
            + (_layout?.Header is not null && field.Guess.EndOfLeadingTexts is not null
                ? $" If the header has several lines, create the table with {_options.Spell("header", $"{EndOfLeadingTexts()}")}."
                : "")
        : null;

    private string? DescribeShortDate(Field field) => _options.ShortYears is null && field.Guess.ShortDate is var (line, text)
        ? $"Column {field.Name} is a string, with values such as {DatumText.Quote(text)} in line {line}. If these are dates, create the "
            + $"table with {_options.Spell("yearsFrom", $"{ShortYears.UsualFrom}")} or another first year."
        : null;

    private string? DescribeZeroInKey(Field field, FileTable table)
    {
        if (field.Guess.FractionWithZero is not var (line, text) || field.Guess.TypeFor(isKey: false) != DatumType.Decimal
            || table.Key.Select(at => table.Columns[at]).FirstOrDefault(column => column.Name == field.Name) is not { } key)
        {
            return null;
        }

        var zero = $"the zero at the end of {DatumText.Quote(text)} in line {line}";
        return key.Type == DatumType.String
            ? $"Column {field.Name} is a string, because a key of numbers would not keep {zero}. "
                + $"If its values are numbers, create the table with {_options.Spell("types", $"{field.Name}:decimal")}."
            : $"Column {field.Name} is a key of numbers, which does not keep {zero}. "
                + $"If its values are codes, create the table with {_options.Spell("types", $"{field.Name}:string")}.";
    }

    private long? EndOfLeadingTexts() => _fields.Max(static field => field.Guess.EndOfLeadingTexts);

    // Where the decimal mark is a comma, the delimiter is usually a semicolon.
    private string? DescribeDecimalComma(Field field) => _options.Decimal == Reading.None && _layout?.Dialect.Delimiter != ';'
        && field.Guess.TypeFor(isKey: false) == DatumType.Decimal && field.Guess.FirstWithComma is var (line, text)
            ? $"Column {field.Name} is read with a decimal comma because of {DatumText.Quote(text)} in line {line}. "
                + $"If that is a list or a code, create the table with {_options.Spell("types", $"{field.Name}:string")}."
            : null;

    // A text above numbers or times is a name, and so is one like home_town. Other texts above texts could be a row.
    private string? DescribeHeader() => _options.Header is null && _layout?.Header is { Line: var line } && _rows > 0
        && _fields.All(static field => field.Guess.TypeFor(isKey: false) == DatumType.String)
        && !_fields.All(static field => field.Source == field.Name && char.IsAsciiLetterLower(field.Name[0]))
            ? $"Line {line} is read as the names of the columns. If it is a row, use {_options.Spell("names", "NAME,NAME")}."
            : null;

    private DatumType TypeOf(int at, bool isKey) => _givenTypes[at].LastOrDefault(_fields[at].Guess.TypeFor(isKey));

    // Options can use the name in the file or in the table.
    private int Find(string option, string column)
    {
        if (_fields.FindIndex(field => field.Source == column) is >= 0 and var exact)
        {
            return exact;
        }

        if (_names.Find(column) is >= 0 and var at)
        {
            return at;
        }

        throw _options.Wrong(option, $"the file has the columns {string.Join(", ", _fields.Select(static field => field.Name))}");
    }

    private sealed record Field(string Source, string Name, TypeGuess Guess);
}
