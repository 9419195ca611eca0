using System.Text.RegularExpressions;
using OrleansGeo.Files.Text;

namespace OrleansGeo.Files.Records;

/// <summary>The delimiter and the header of a CSV file.</summary>
/// <param name="Dialect">The rules that separate values.</param>
/// <param name="Header">The record with the column names; null if the file has none.</param>
/// <param name="FirstLine">The line after the header.</param>
/// <param name="Title">The first text above the header that is left out without an option; null if there is none.</param>
internal sealed record CsvLayout(CsvDialect Dialect, FileRecord? Header, long FirstLine, string? Title = null)
{
    /// <summary>Whether a cell has quotes although the header has none. An export marks a value in this way.</summary>
    public bool IsMarked(Cell cell) => cell.Kind == CellKind.Quoted && Header?.FirstValue.Kind != CellKind.Quoted;
}

/// <summary>
/// Finds the layout of a CSV file from its beginning. If the table exists, the header is the line that names the most of its columns.
/// Otherwise the header is the first full line, and the delimiter is the one with which the most lines are as wide as the header.
/// </summary>
internal sealed partial class CsvLayoutFinder(TextFile file, string head, FileTable? table, ImportOptions options)
{
    private const int TitleLinesMax = 30;
    private static readonly char[] s_delimiters = [',', ';', '\t', '|'];

    private readonly Match _hint = DelimiterHint().Match(head);

    private long FirstLine => options.Header ?? (_hint.Success ? 2 : 1);

    // A file with one column has the first of these. A dump without quotes has tabs.
    private IEnumerable<char> Delimiters => options.Escapes == Escapes.Backslash && !head.StartsWith('"')
        ? s_delimiters.OrderByDescending(static delimiter => delimiter == '\t')
        : s_delimiters;

    /// <summary>Returns the layout, or throws <see cref="FileRefusedException"/>.</summary>
    public CsvLayout Find()
    {
        char? known = file.IsSheet ? '\t' : options.Delimiter ?? (_hint.Success ? _hint.Groups["delimiter"].Value[0] : null);
        CsvSample[] samples = known is { } given ? [Parse(given)] : [.. Delimiters.Select(Parse)];
        var other = known is null && samples.All(static one => one.Width <= 1) && samples[0].FindOtherDelimiter() is { } sign
            ? Parse(sign)
            : null;
        if (options.Header is { } line && !samples.Any(sample => sample.Records is [var first, ..] && first.Line == line))
        {
            throw options.Wrong("header", "this line is empty, or is not near the beginning of the file");
        }

        CsvSample[] all = other is null ? samples : [.. samples, other];
        if (!options.Names.IsEmpty)
        {
            var sample = (options is { Header: not null, Names.Length: 1 } ? FindWithEmptyName(samples) : null)
                ?? Best(all, one => one.CountLines(options.Names.Length)) ?? samples[0];
            return options.Header is null ? new(sample.Dialect, null, FirstLine) : Layout(sample, 0);
        }

        if (samples.All(static sample => sample.Records.Count == 0 && sample.Error is null) && head.Length < TextFile.HeadCharsMax)
        {
            return new(samples[0].Dialect, null, FirstLine);
        }

        if (table is not null)
        {
            return FindByNames(all, table);
        }

        if (other is { Records: [var record, ..] })
        {
            throw FileRefusedException.Ambiguous(
                record.Line, null, other.TextOf(record), "delimiter", Reading(other), ("one column", options.Spell("delimiter", "comma")));
        }

        return FindByShape(samples);
    }

    private CsvLayout FindByNames(CsvSample[] samples, FileTable known)
    {
        // Names match without their signs, so "id;" names a column with any delimiter. The one that splits the line is the right one.
        var names = new ColumnNames(known);
        var (sample, at, found) = samples
            .SelectMany(sample => sample.Records.Take(options.Header is null ? CsvSample.RecordsMax : 1)
                .Select((record, at) => (Sample: sample, At: at, Found: CountNames(record))))
            .OrderByDescending(static one => one.Found).ThenBy(static one => one.Sample.Records[one.At].Line)
            .ThenByDescending(static one => one.Sample.Records[one.At].Cells.Length).FirstOrDefault();
        if (found == 0)
        {
            throw samples[0] is { Records: [], Error: { } error } ? error : FileRefusedException.Unreadable(
                FirstLine,
                $"no line names columns of {known.Name} ({string.Join(", ", known.Columns.Select(static column => column.Name))}). "
                + $"For a file without a header, use {options.Spell("names", "NAME,NAME")}; if it has a header with other names, "
                + $"add {options.Spell("header", $"{FirstLine}")}", "no-header");
        }

        RefuseTableAbove(sample, at);
        var header = sample.Records[at];
        var above = sample.Records.FindIndex(0, at, record => !CsvSample.IsComment(record)
            && (at > TitleLinesMax || !CanBeTitle(record, header) || (CountNames(record) > 1 && CountNames(record) == record.CountValues())
                || (record.Cells is [{ Text: { } name }] && known.Key.Contains(names.Find(name)) && sample.Records[at - 1] != record)));
        if (above >= 0)
        {
            throw TwoHeaders(sample, above, at);
        }

        return Layout(sample, at);

        int CountNames(FileRecord record) =>
            record.Cells.Select(cell => names.Find(cell.Text ?? "")).Where(static at => at >= 0).Distinct().Count();
    }

    private CsvLayout FindByShape(CsvSample[] samples)
    {
        var tabular = samples.Where(sample => FindFullRecord(sample) >= 0).ToArray();
        var clear = tabular.Where(sample => FindDoubtfulTitle(sample) < 0).ToArray();
        if (clear.Length == 0 && tabular is [var doubtful, ..])
        {
            RefuseTableAbove(doubtful, FindFullRecord(doubtful));
            throw TwoHeaders(doubtful, FindDoubtfulTitle(doubtful), FindFullRecord(doubtful));
        }

        var chosen = Best(clear, sample => sample.CountLines(sample.Records[FindFullRecord(sample)].Cells.Length));
        var narrow = FindWithEmptyName(samples) ?? samples[0];
        var at = chosen is not null ? FindFullRecord(chosen)
            : options.Header is null ? narrow.Records.FindIndex(static record => !CsvSample.IsComment(record))
            : 0;
        chosen ??= narrow;
        if (at < 0 || at >= chosen.Records.Count || chosen.Records[at].Error is not null)
        {
            throw chosen.Error ?? FileRefusedException.Unreadable(FirstLine, "no line has column names", "no-header");
        }

        RefuseTableAbove(chosen, options.Header is null ? Math.Max(at, chosen.FindNextTable(at)) : at);
        if (options.Header is null && chosen.FindSecondHeader(at) is >= 0 and var second)
        {
            throw TwoHeaders(chosen, at, second);
        }

        // A message, such as that of a failed download, is a file with one column. A heading over several columns repeats its text.
        var header = chosen.Records[at];
        var isMessage = header.Cells is [{ Text: { } only }]
            && (TextForms.IsRemark(only) || only.Contains(chosen.Records.Count == 1 ? " " : "   ", StringComparison.Ordinal));
        var isSpanning = header.Cells.CountBy(static cell => cell.Text ?? "").Any(static one => one is { Key.Length: > 0, Value: > 2 });
        if (options.Header is null && (isMessage || isSpanning || chosen.LooksLikeRow(at)))
        {
            throw FileRefusedException.Ambiguous(
                header.Line, null, chosen.TextOf(header), "header", ("the header", options.Spell("header", $"{header.Line}")),
                ("a row", options.Spell("names", "NAME,NAME")));
        }

        return Layout(chosen, at);
    }

    // Returns the sample with the highest score; null if no sample has one. A close second makes the delimiter ambiguous.
    private CsvSample? Best(CsvSample[] samples, Func<CsvSample, int> score)
    {
        var ranked = samples.Select(sample => (Sample: sample, Score: score(sample))).Where(static one => one.Score > 0)
            .OrderByDescending(static one => one.Score).ToArray();
        if (ranked is [var first, var second, ..] && first.Score < 2 * second.Score && options.Names.Length != 1)
        {
            var record = first.Sample.Records.First(static one => one.Cells.Length > 1);
            throw FileRefusedException.Ambiguous(
                record.Line, null, first.Sample.TextOf(record), "delimiter", Reading(first.Sample), Reading(second.Sample));
        }

        return ranked.FirstOrDefault().Sample;
    }

    private (string, string) Reading(CsvSample sample)
    {
        var word = ImportOptions.WordOf(sample.Dialect.Delimiter);
        return ($"separated by {word}{(word.Length > 1 ? "s" : "")}", options.Spell("delimiter", word));
    }

    // Returns the position of the first record that fills most of the usual width; -1 if the usual width is one value.
    private int FindFullRecord(CsvSample sample)
    {
        if (options.Header is not null)
        {
            return sample.Records is [{ Cells.Length: > 1 }, ..] ? 0 : -1;
        }

        // The first column of a data frame has no name.
        var width = sample.Width;
        return width < 2 ? -1 : sample.Records.FindIndex(record => !CsvSample.IsComment(record)
            && (2 * record.CountValues() > width || (width == 2 && record.Cells is [{ HasText: false }, { HasText: true }])));
    }

    // Without a table, a short line may be the header of a file with one column. A title has empty cells or an empty line after it.
    private int FindDoubtfulTitle(CsvSample sample)
    {
        var at = FindFullRecord(sample);
        var header = sample.Records[at];
        var isApart = at > 0 && sample.Records[at - 1].NextLine < header.Line;
        return sample.Records.FindIndex(0, at, record => CsvSample.IsComment(record)
            ? record.Cells.Length == header.Cells.Length && !IsProse(record)
            : at > TitleLinesMax || !CanBeTitle(record, header) || !(isApart || record.Cells.Length == header.Cells.Length));

        // A header can be a comment too. But in a sentence, a space follows each comma.
        bool IsProse(FileRecord comment) => comment.Cells[0].Text!.StartsWith("# ", StringComparison.Ordinal)
            && (comment.CountValues() == 1 || (CsvSample.IsPadded(comment) && !CsvSample.IsPadded(header)));
    }

    private CsvLayout Layout(CsvSample sample, int at)
    {
        var (header, dialect) = (sample.Records[at], sample.Dialect);
        if (dialect.Delimiter != '\t' && CsvSample.IsPadded(header))
        {
            dialect = dialect with { IsPadded = true };
            header = CsvRecords.Read(new StringReader(head), dialect, header.Line, new()).First();
        }

        if (header.Error is not null)
        {
            throw FileRefusedException.Unreadable(header.Line, header.Error);
        }

        return new(dialect, header, header.NextLine, at > 0 ? sample.Records[0].FirstValue.Text ?? "" : null);
    }

    private void RefuseTableAbove(CsvSample sample, int at)
    {
        if (sample.FindTableAbove(at) is not var (first, last))
        {
            return;
        }

        var (upper, lastLine, lower) = (sample.Records[first], sample.Records[last].NextLine - 1, sample.Records[at].Line);
        throw FileRefusedException.Ambiguous(
            upper.Line, null, sample.TextOf(upper), "header",
            ($"the header of the table that ends in line {lastLine}",
                $"{options.Spell("header", $"{upper.Line}")} and {options.Spell("lastLine", $"{lastLine}")},"),
            ($"a part of the text above the header in line {lower}", options.Spell("header", $"{lower}")));
    }

    private FileRefusedException TwoHeaders(CsvSample sample, int upper, int lower)
    {
        var (first, second) = (sample.Records[upper], sample.Records[lower]);
        return FileRefusedException.Ambiguous(
            first.Line, null, sample.TextOf(first), "header", ("the header", options.Spell("header", $"{first.Line}")),
            ($"a title above the header in line {second.Line}", options.Spell("header", $"{second.Line}")));
    }

    // Dumps with tabs have no quotes.
    private CsvSample Parse(char delimiter)
    {
        var escapes = file.IsSheet ? Escapes.Backslash : options.Escapes ?? (file.HasUtf8Mark ? Escapes.Apostrophe : Escapes.None);
        char? quote = file.IsSheet || !options.HasQuotes ? null
            : options.Quote ?? (escapes == Escapes.Backslash && delimiter == '\t' ? null : SingleQuotes().IsMatch(head) ? '\'' : '"');
        quote = quote == delimiter ? null : quote;
        return new(head, new(delimiter, quote, escapes, options.Trims && delimiter != ' ', options) { IsSheet = file.IsSheet }, FirstLine);
    }

    // A file with one column shows its delimiter only if its lines end with one.
    private static CsvSample? FindWithEmptyName(CsvSample[] samples) => Array.Find(samples, static sample =>
        sample.Records.Find(static record => !CsvSample.IsComment(record)).Cells is [_, .., { Text: null }]);

    // A title is shorter than the header. If it has several cells, the first is a label, as in "Date,2024-05-01".
    private static bool CanBeTitle(FileRecord record, FileRecord header) => record.CountValues() is var count
        && count < header.CountValues() && count <= Math.Max(2, header.CountValues() / 2)
        && (count < 2 || !TextForms.IsValue(record.FirstValue.Text!));

    // The first line with which spreadsheets are told the delimiter.
    [GeneratedRegex("^\"?sep=(?<delimiter>[^\"\r\n \0])\"?[,;\t]*(?:[\r\n]|$)", RegexOptions.IgnoreCase)]
    private static partial Regex DelimiterHint();

    [GeneratedRegex(@"^'[^'\r\n]*'(?:[,;\t|] ?'[^'\r\n]*')+(?:[\r\n]|$)")]
    private static partial Regex SingleQuotes();
}
