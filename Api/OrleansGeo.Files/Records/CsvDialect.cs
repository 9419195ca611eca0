namespace OrleansGeo.Files.Records;

/// <summary>The escapes in the values of a CSV file, apart from doubled quotes.</summary>
internal enum Escapes
{
    None,

    /// <summary>See <see cref="BackslashEscapes"/>.</summary>
    Backslash,

    /// <summary>An apostrophe keeps a spreadsheet from running a text as a formula.</summary>
    Apostrophe,
}

/// <summary>The rules that separate the values of a CSV file.</summary>
/// <param name="Delimiter">The character between two values. A space stands for any number of spaces.</param>
/// <param name="Quote">The character around a value; null if quotes are ordinary characters.</param>
/// <param name="Escapes">The escapes in values.</param>
/// <param name="IsPadded">True if spaces around a value do not belong to it.</param>
/// <param name="Options">The options for comments and the last line.</param>
internal sealed record CsvDialect(char Delimiter, char? Quote, Escapes Escapes, bool IsPadded, ImportOptions Options)
{
    /// <summary>True for the text of a <see cref="Text.Sheet"/>.</summary>
    public bool IsSheet { get; init; }

    /// <summary>True for the text format of COPY. Every line is a row there, and an empty value is an empty text.</summary>
    public bool IsDump => this is { Escapes: Escapes.Backslash, Quote: null, IsSheet: false, Delimiter: not ' ' };

    /// <summary>Converts the texts between the delimiters of a line to its cells.</summary>
    public Cell[] Clean(Cell[] cells)
    {
        if (IsDump)
        {
            cells = Array.ConvertAll(cells, static cell => cell.IsNull ? new(cell.Field, CellKind.Quoted, "") : cell);
        }
        else if (IsSheet)
        {
            cells = Array.ConvertAll(cells, Text.Sheet.SplitCode);
        }

        if (Escapes == Escapes.Backslash && Array.Exists(cells, static cell => cell.Text.AsSpan().Contains('\\')))
        {
            cells = BackslashEscapes.Decode(cells, Delimiter, dropsEmpty: Delimiter == ' ');
        }
        else if (Delimiter == ' ')
        {
            cells = [.. cells.Where(static cell => !cell.IsNull).Select(static (cell, field) => cell with { Field = field })];
        }

        return cells;
    }
}
