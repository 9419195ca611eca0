using OrleansGeo.Files.Records;

namespace OrleansGeo.Files.Doubts;

/// <summary>Finds backslash escapes and single quotes in a CSV file that is read without them.</summary>
internal sealed class HiddenSyntax(CsvLayout layout, int width)
{
    private readonly ImportOptions _options = layout.Dialect.Options;
    private readonly (long Line, Cell Cell)?[] _firstQuoted = new (long, Cell)?[width];
    private readonly bool[] _hasBareText = new bool[width];
    private (long Line, Cell Cell)? _firstEscaped;
    private bool _hasPlainBackslash;

    /// <summary>Observes a cell of a column that takes any text. In other columns, such a value fails.</summary>
    public void Observe(long line, Cell cell)
    {
        if (cell is not { Text: { } text })
        {
            return;
        }

        var isQuoted = cell.Kind == CellKind.Plain && text is ['\'', .., '\''];
        _hasBareText[cell.Field] |= !isQuoted;
        _firstQuoted[cell.Field] ??= isQuoted ? (line, cell) : null;

        // Dumps with commas have quotes, so only their nulls are telling.
        if (cell.Kind == CellKind.Plain && text.Contains('\\', StringComparison.Ordinal))
        {
            _hasPlainBackslash |= !BackslashEscapes.IsPossible(text);
            var isNull = text == BackslashEscapes.Null;
            if (isNull ? _firstEscaped?.Cell.Text != text : _firstEscaped is null && layout.Dialect.Delimiter == '\t')
            {
                _firstEscaped = (line, cell);
            }
        }
    }

    /// <summary>Throws if the file may have such a syntax, and no option says whether it has.</summary>
    public void Check(IReadOnlyList<string> names)
    {
        if (_options.Escapes is null && _firstEscaped is var (line, cell) && (!_hasPlainBackslash || cell.Text == BackslashEscapes.Null))
        {
            var decoded = BackslashEscapes.Decode(cell.Text!) is null ? "null" : "a text with the escapes of a database dump";
            throw FileRefusedException.Ambiguous(
                line, names[cell.Field], cell.Text!, "escapes",
                (decoded, _hasPlainBackslash ? _options.Spell("null", BackslashEscapes.Null) : _options.Spell("escapes", "backslash")),
                ("a text with a backslash", _options.Spell("escapes", "none")));
        }

        if (_options is { Quote: null, HasQuotes: true }
            && _firstQuoted.Where((_, field) => !_hasBareText[field]).FirstOrDefault(static one => one is not null) is var (at, quoted))
        {
            throw FileRefusedException.Ambiguous(
                at, names[quoted.Field], quoted.Text!, "quote", ("a text in single quotes", _options.Spell("quote", "single")),
                ("a text with apostrophes", _options.Spell("quote", "double")));
        }
    }
}
