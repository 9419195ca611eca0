using System.Globalization;
using CsvHelper;
using CsvHelper.Configuration;
using OrleansGeo.Files.Text;

namespace OrleansGeo.Files.Records;

/// <summary>The rules that separate the values of a CSV file.</summary>
/// <param name="Delimiter">The character between two values.</param>
/// <param name="IsPadded">True if spaces around a value do not belong to it.</param>
/// <param name="Options">The options for quotes and comments.</param>
internal sealed record CsvDialect(char Delimiter, bool IsPadded, ImportOptions Options);

/// <summary>Splits text into records, and counts its lines. Empty lines, lines of only delimiters, and comments are left out.</summary>
internal static class CsvRecords
{
    /// <summary>The maximum length of a record. The largest row fits even if it has only quotes, which are doubled.</summary>
    public const int CharsMax = 2_200_000;

    /// <summary>Reads the records from a line on. Returns each with the number of the line after it.</summary>
    public static IEnumerable<(FileRecord Record, long NextLine)> Read(TextReader text, CsvDialect dialect, long firstLine)
    {
        for (var skipped = 1; skipped < firstLine && text.ReadLine() is not null; skipped++)
        {
            // These lines are in the head of the file, so their length is bounded.
        }

        using var limited = new LimitedReader(text) { Line = firstLine };
        using var parser = new CsvParser(limited, Configure(dialect), leaveOpen: true);
        var comment = dialect.Options.Comment;
        while (parser.Read())
        {
            var (line, raw) = (limited.Line, parser.RawRecord);
            var content = raw.AsSpan().TrimEnd("\r\n");
            limited.BeginRecord(line + TextFile.CountLineEnds(raw));
            var hasSeveralLines = content.ContainsAny('\r', '\n');
            var isComment = comment is not null && raw.StartsWith(comment, StringComparison.Ordinal);
            if (parser.Count > RecordSource.FieldsMax)
            {
                throw FileRefusedException.Unreadable(line, $"the line has more than {RecordSource.FieldsMax:N0} values");
            }

            var cells = isComment ? null : ToCells(parser, content, dialect);
            if (cells is null && hasSeveralLines)
            {
                throw FileRefusedException.Unreadable(line, "a quote is not closed where its value ends, so the following lines cannot "
                    + $"be told apart. If quotes are ordinary characters in this file, use {dialect.Options.Spell("noQuotes")}");
            }

            if (cells is null && !isComment)
            {
                yield return (new(line, [], "a quote is not closed, or there is text after the closing quote of a value"), limited.Line);
            }
            else if (cells is not null && !Array.TrueForAll(cells, IsBlank))
            {
                yield return (new(line, cells), limited.Line);
            }
        }
    }

    private static bool IsBlank(Cell cell) => cell.Kind == CellKind.Plain && string.IsNullOrWhiteSpace(cell.Text);

    private static CsvConfiguration Configure(CsvDialect dialect) => new(CultureInfo.InvariantCulture)
    {
        Delimiter = $"{dialect.Delimiter}",
        Mode = dialect.Options.HasQuotes ? CsvMode.RFC4180 : CsvMode.NoEscape,
        TrimOptions = dialect.IsPadded && dialect.Options.HasQuotes ? TrimOptions.Trim : TrimOptions.None,
        IgnoreBlankLines = false,
        BadDataFound = null,
    };

    // The parser repairs wrong quotes as a spreadsheet does, and does not say which values had quotes. So each value is compared with the
    // text of the record. Returns null if the text is not what these values would be written as.
    private static Cell[]? ToCells(CsvParser parser, ReadOnlySpan<char> rest, CsvDialect dialect)
    {
        var cells = new Cell[parser.Count];
        var hasQuotes = dialect.Options.HasQuotes;
        for (var i = 0; i < cells.Length; i++)
        {
            rest = dialect.IsPadded ? rest.TrimStart(' ') : rest;
            var isQuoted = hasQuotes && rest is ['"', ..];
            var value = dialect.IsPadded && !isQuoted ? parser[i].Trim(' ') : parser[i];
            var written = isQuoted ? $"\"{value.Replace("\"", "\"\"", StringComparison.Ordinal)}\"" : value;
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
    private sealed class LimitedReader(TextReader text) : TextReader
    {
        private const int ReadCharsMax = 16 * 1024;
        private int _count;

        public long Line { get; set; }

        public void BeginRecord(long line) => (Line, _count) = (line, 0);

        public override int Read(char[] buffer, int index, int count)
        {
            if (_count > CharsMax)
            {
                throw FileRefusedException.Unreadable(Line, $"the row has more than {CharsMax:N0} characters, or a quote is not closed");
            }

            var read = text.ReadBlock(buffer, index, Math.Min(count, ReadCharsMax));
            _count += read;
            return read;
        }
    }
}
