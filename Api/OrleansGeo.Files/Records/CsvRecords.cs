using CsvHelper;
using OrleansGeo.Files.Text;

namespace OrleansGeo.Files.Records;

/// <summary>Splits text into records, and counts its lines. Empty lines, lines of only delimiters, and comments are left out.</summary>
internal static class CsvRecords
{
    /// <summary>The maximum length of a record. The largest row fits even if it has only quotes, which are doubled.</summary>
    public const int CharsMax = 8_500_000;

    /// <summary>Reads the records from a line on, up to the option <c>lastLine</c>. The log gets the lines that are left out.</summary>
    public static IEnumerable<FileRecord> Read(TextReader text, CsvDialect dialect, long firstLine, ReadLog log)
    {
        for (var skipped = 1; skipped < firstLine && text.ReadLine() is not null; skipped++)
        {
            // These lines are in the head of the file, so their length is bounded.
        }

        using var input = new CsvInput(text, dialect.Delimiter) { Line = firstLine };
        using var parser = CsvReader.Create(input, Configure(dialect, input.Separator), leaveOpen: true);
        var comment = dialect.Options.Comment;
        while (input.Line <= dialect.Options.LastLine && parser.Read())
        {
            var (line, raw) = (input.Line, input.Decode(parser.RawRecord));
            var content = raw.AsSpan().TrimEnd("\r\n");
            input.BeginRecord(line + TextFile.CountLineEnds(content) + 1);
            var hasSeveralLines = content.ContainsAny('\r', '\n');
            var isComment = comment is not null && raw.StartsWith(comment, StringComparison.Ordinal);
            if (parser.FieldCount > RecordSource.FieldsMax)
            {
                throw FileRefusedException.Unreadable(line, $"the line has more than {RecordSource.FieldsMax:N0} values");
            }

            var cells = isComment ? null : ToCells(parser, input, content, dialect);
            if (cells is null && hasSeveralLines)
            {
                throw FileRefusedException.Unreadable(line, "a quote is not closed where its value ends, so the following lines cannot "
                    + $"be told apart. If quotes are ordinary characters in this file, use {dialect.Options.Spell("noQuotes")}");
            }

            cells = cells is null ? null : dialect.Clean(cells);
            if (isComment || (cells is not null && !dialect.IsDump && Array.TrueForAll(cells, IsBlank)))
            {
                log.Skip(isComment ? SkipReason.Comment : SkipReason.Empty, line, input.Line - line);
            }
            else if (dialect.Escapes == Escapes.Backslash && content is @"\.")
            {
                log.Skip(SkipReason.Rule, line, 1);
            }
            else if (dialect.Escapes == Escapes.Backslash && BackslashEscapes.EndsOpen(content))
            {
                throw FileRefusedException.Unreadable(line, @"the line ends with a backslash; write a line break in a value as \n");
            }
            else
            {
                var error = cells is null ? "a quote is not closed, or there is text after the closing quote of a value" : null;
                yield return new(line, cells ?? [], error) { NextLine = input.Line };
            }
        }
    }

    private static bool IsBlank(Cell cell) => cell.Kind == CellKind.Plain && string.IsNullOrWhiteSpace(cell.Text);

    private static CsvReaderOptions Configure(CsvDialect dialect, char separator) => new()
    {
        Separator = separator,
        Mode = dialect.Quote is null ? CsvMode.NoEscape : CsvMode.Rfc4180,
        Quote = dialect.Quote ?? '"',
        TrimWhitespace = dialect is { IsPadded: true, Quote: not null },
        WhitespaceCharacters = " ",
        HasHeader = false,
        SkipEmptyLines = false,
    };

    // The parser repairs wrong quotes as a spreadsheet does, and does not say which values had quotes. So each value is compared with the
    // text of the record. Returns null if the text is not what these values would be written as.
    private static Cell[]? ToCells(CsvReader parser, CsvInput input, ReadOnlySpan<char> rest, CsvDialect dialect)
    {
        var cells = new Cell[parser.FieldCount];
        var (quote, doubled) = dialect.Quote == '\'' ? ("'", "''") : ("\"", "\"\"");
        for (var i = 0; i < cells.Length; i++)
        {
            rest = dialect.IsPadded ? rest.TrimStart(' ') : rest;
            var isQuoted = !rest.IsEmpty && rest[0] == dialect.Quote;
            var parsed = input.Decode(parser.GetSpan(i));
            var value = dialect.IsPadded && !isQuoted ? parsed.Trim(' ') : parsed;
            var written = isQuoted ? $"{quote}{value.Replace(quote, doubled, StringComparison.Ordinal)}{quote}" : value;
            if (!rest.StartsWith(written, StringComparison.Ordinal))
            {
                return null;
            }

            rest = dialect.IsPadded ? rest[written.Length..].TrimStart(' ') : rest[written.Length..];
            if (i == cells.Length - 1 ? !rest.IsEmpty : !rest.StartsWith(dialect.Delimiter))
            {
                return null;
            }

            rest = rest.IsEmpty ? rest : rest[1..];
            cells[i] = isQuoted ? new(i, CellKind.Quoted, value) : new(i, CellKind.Plain, value.Length == 0 ? null : value);
        }

        return cells;
    }
}
