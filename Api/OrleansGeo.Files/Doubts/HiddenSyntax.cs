using OrleansGeo.Files.Records;

namespace OrleansGeo.Files.Doubts;

/// <summary>Finds backslash escapes and single quotes in a CSV file that is read without them.</summary>
/// <param name="layout">The layout of the file.</param>
/// <param name="columns">The column of each field; null for one that is left out.</param>
internal sealed class HiddenSyntax(CsvLayout layout, FileColumn?[] columns)
{
    private readonly ImportOptions _options = layout.Dialect.Options;
    private readonly (long Line, Cell Cell)?[] _firstQuoted = new (long, Cell)?[columns.Length];
    private readonly bool[] _hasBareText = new bool[columns.Length];
    private (long Line, Cell Cell)? _firstEscaped;
    private long? _lineOfOtherText;
    private bool _hasPlainBackslash;

    private bool HasTabs => layout.Dialect.Delimiter == '\t';

    public void Observe(FileRecord record)
    {
        foreach (var cell in record.Cells)
        {
            if (columns[cell.Field] is null or { TakesText: true })
            {
                ObserveText(record.Line, cell);
            }
            else if (HasTabs && cell is { Kind: CellKind.Plain, Text: { } text } && IsEscapedValue(text))
            {
                NoteEscape(record.Line, cell);
            }

            _lineOfOtherText ??= HasTabs && DiffersInDump(cell) ? record.Line : null;
        }
    }

    /// <summary>Throws if the file may have such a syntax, and no option says whether it has.</summary>
    public void Check(IReadOnlyList<string> names, ReadLog log)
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

        if (_options is { Escapes: null, AllowsShortRows: false, Comment: null } && _lineOfOtherText is { } other)
        {
            log.Note("dump", $"An empty value is null, and quotes around a value are removed, as in line {other}. "
                + $"If the file has the text format of COPY, use {_options.Spell("escapes", "backslash")}.");
        }
    }

    // JSON has escapes of its own. A dump doubles their backslashes, which leaves valid JSON with another meaning.
    private static bool IsEscapedValue(string text) => text == BackslashEscapes.Null
        || (text.Contains('\\', StringComparison.Ordinal)
            && !text.Replace(@"\\", "", StringComparison.Ordinal).Contains('\\', StringComparison.Ordinal));

    // A dump has no header unless it is asked for one. Below a header without quotes, other programs write none around a word.
    private bool DiffersInDump(Cell cell)
    {
        if (columns[cell.Field] is not ({ TakesText: true } or { Type: DatumType.Json }))
        {
            return false;
        }

        if (cell.Kind == CellKind.Plain)
        {
            return cell.IsNull && layout.Header is null && columns[cell.Field]!.TakesText;
        }

        return layout.Header is null
            || (layout.IsMarked(cell) && cell.Text is [_, ..] text && text.All(char.IsLetterOrDigit) && !TextForms.IsTotalLabel(text));
    }

    private void ObserveText(long line, Cell cell)
    {
        if (cell is not { Text: { } text })
        {
            return;
        }

        var isQuoted = cell.Kind == CellKind.Plain && text is ['\'', .., '\''];
        _hasBareText[cell.Field] |= !isQuoted;
        _firstQuoted[cell.Field] ??= isQuoted ? (line, cell) : null;
        if (cell.Kind == CellKind.Plain && text.Contains('\\', StringComparison.Ordinal))
        {
            _hasPlainBackslash |= !BackslashEscapes.IsPossible(text);
            NoteEscape(line, cell);
        }
    }

    // Dumps with commas have quotes, so only their nulls are telling.
    private void NoteEscape(long line, Cell cell)
    {
        if (cell.Text == BackslashEscapes.Null ? _firstEscaped?.Cell.Text != cell.Text : _firstEscaped is null && HasTabs)
        {
            _firstEscaped = (line, cell);
        }
    }
}
