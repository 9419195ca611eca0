using System.Text;
using CsvHelper;
using OrleansGeo.Files.Text;

namespace OrleansGeo.Files.Records;

/// <summary>Splits text into records, and counts its lines. Empty lines, lines of only delimiters, and comments are left out.</summary>
internal static class CsvRecords
{
    /// <summary>The maximum length of a record. The largest row fits even if it has only quotes, which are doubled.</summary>
    public const int CharsMax = 8_500_000;

    // The parser takes only a separator of ASCII. Any other delimiter changes places with this character on its way through the parser.
    private const char UnitSeparator = '\u001F';

    /// <summary>Reads the records from a line on, up to the option <c>lastLine</c>. The log gets the lines that are left out.</summary>
    public static IEnumerable<FileRecord> Read(TextReader text, CsvDialect dialect, long firstLine, ReadLog log)
    {
        for (var skipped = 1; skipped < firstLine && text.ReadLine() is not null; skipped++)
        {
            // These lines are in the head of the file, so their length is bounded.
        }

        using var limited = new LimitedReader(text, dialect) { Line = firstLine };
        using var parser = CsvReader.Create(limited, Configure(dialect), leaveOpen: true);
        var comment = dialect.Options.Comment;
        while (limited.Line <= dialect.Options.LastLine && parser.Read())
        {
            var (line, raw) = (limited.Line, Decode(parser.RawRecord, dialect));
            var content = raw.AsSpan().TrimEnd("\r\n");
            limited.BeginRecord(line + TextFile.CountLineEnds(content) + 1);
            var hasSeveralLines = content.ContainsAny('\r', '\n');
            var isComment = comment is not null && raw.StartsWith(comment, StringComparison.Ordinal);
            if (parser.FieldCount > RecordSource.FieldsMax)
            {
                throw FileRefusedException.Unreadable(line, $"the line has more than {RecordSource.FieldsMax:N0} values");
            }

            var cells = isComment ? null : ToCells(parser, content, dialect);
            if (cells is null && hasSeveralLines)
            {
                throw FileRefusedException.Unreadable(line, "a quote is not closed where its value ends, so the following lines cannot "
                    + $"be told apart. If quotes are ordinary characters in this file, use {dialect.Options.Spell("noQuotes")}");
            }

            cells = cells is null ? null : dialect.Clean(cells);
            if (isComment || (cells is not null && !dialect.IsDump && Array.TrueForAll(cells, IsBlank)))
            {
                log.Skip(isComment ? SkipReason.Comment : SkipReason.Empty, line, limited.Line - line);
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
                yield return new(line, cells ?? [], error) { NextLine = limited.Line };
            }
        }
    }

    private static bool IsBlank(Cell cell) => cell.Kind == CellKind.Plain && string.IsNullOrWhiteSpace(cell.Text);

    private static CsvReaderOptions Configure(CsvDialect dialect) => new()
    {
        Separator = char.IsAscii(dialect.Delimiter) ? dialect.Delimiter : UnitSeparator,
        Mode = dialect.Quote is null ? CsvMode.NoEscape : CsvMode.Rfc4180,
        Quote = dialect.Quote ?? '"',
        TrimWhitespace = dialect is { IsPadded: true, Quote: not null },
        WhitespaceCharacters = " ",
        HasHeader = false,
        SkipEmptyLines = false,
    };

    private static string Decode(ReadOnlySpan<byte> parsed, CsvDialect dialect)
    {
        var text = Encoding.UTF8.GetString(parsed);
        return char.IsAscii(dialect.Delimiter) ? text : string.Create(text.Length, (text, dialect.Delimiter), static (copy, given) =>
        {
            given.text.CopyTo(copy);
            Exchange(copy, given.Delimiter);
        });
    }

    private static void Exchange(Span<char> text, char delimiter)
    {
        for (var i = 0; i < text.Length; i++)
        {
            text[i] = text[i] == delimiter ? UnitSeparator : text[i] == UnitSeparator ? delimiter : text[i];
        }
    }

    // The parser repairs wrong quotes as a spreadsheet does, and does not say which values had quotes. So each value is compared with the
    // text of the record. Returns null if the text is not what these values would be written as.
    private static Cell[]? ToCells(CsvReader parser, ReadOnlySpan<char> rest, CsvDialect dialect)
    {
        var cells = new Cell[parser.FieldCount];
        var (quote, doubled) = dialect.Quote == '\'' ? ("'", "''") : ("\"", "\"\"");
        for (var i = 0; i < cells.Length; i++)
        {
            rest = dialect.IsPadded ? rest.TrimStart(' ') : rest;
            var isQuoted = !rest.IsEmpty && rest[0] == dialect.Quote;
            var parsed = Decode(parser.GetSpan(i), dialect);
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

    // The parser keeps a whole record in memory. This reader fails before a record becomes too long.
    private sealed class LimitedReader(TextReader text, CsvDialect dialect) : TextReader
    {
        private const int ReadCharsMax = 16 * 1024;
        private int _count;
        private bool _hasBegun;

        public long Line { get; set; }

        public void BeginRecord(long line) => (Line, _count) = (line, 0);

        public override int Read(char[] buffer, int index, int count)
        {
            // The parser drops a byte order mark at its start. One in the text is a part of a value.
            if (!_hasBegun)
            {
                (buffer[index], _hasBegun) = ('\uFEFF', true);
                return 1;
            }

            if (_count > CharsMax)
            {
                throw FileRefusedException.Unreadable(Line, $"the row has more than {CharsMax:N0} characters, or a quote is not closed");
            }

            var read = text.ReadBlock(buffer, index, Math.Min(count, ReadCharsMax));
            if (!char.IsAscii(dialect.Delimiter))
            {
                Exchange(buffer.AsSpan(index, read), dialect.Delimiter);
            }

            _count += read;
            return read;
        }
    }
}
