using System.Text.RegularExpressions;
using OrleansGeo.Files.Values;

namespace OrleansGeo.Files.Records;

/// <summary>The delimiter and the header of a CSV file.</summary>
/// <param name="Dialect">The rules that separate values.</param>
/// <param name="Header">The record with the column names; null if the file has none.</param>
/// <param name="FirstLine">The line after the header.</param>
/// <param name="HasTitle">True if text above the header is left out.</param>
internal sealed record CsvLayout(CsvDialect Dialect, FileRecord? Header, long FirstLine, bool HasTitle = false);

/// <summary>
/// Finds the layout of a CSV file from its beginning. If the table exists, the header is the line that names the most of its columns.
/// Otherwise the header is the first full line, and the delimiter is the one with which the most lines are as wide as the header.
/// </summary>
internal sealed partial class CsvLayoutFinder(string head, FileTable? table, ImportOptions options)
{
    private const int RecordsMax = 200;
    private static readonly char[] s_delimiters = [',', ';', '\t', '|'];

    private readonly Match _hint = DelimiterHint().Match(head);

    private long FirstLine => options.Header ?? (_hint.Success ? 2 : 1);

    /// <summary>Returns the layout, or throws <see cref="FileRefusedException"/>.</summary>
    public CsvLayout Find()
    {
        char[] delimiters = options.Delimiter is { } given ? [given] : _hint.Success ? [_hint.Groups["delimiter"].Value[0]] : s_delimiters;
        var samples = delimiters.Select(delimiter => Parse(new(delimiter, options.Trims, options))).ToArray();
        if (options.Header is { } line && !samples.Any(sample => sample.Records is [var first, ..] && first.Line == line))
        {
            throw options.Wrong("header", "this line is empty, or is not near the beginning of the file");
        }

        if (!options.Names.IsEmpty)
        {
            var sample = (options is { Header: not null, Names.Length: 1 } ? FindWithEmptyName(samples) : null)
                ?? Best(samples, one => one.Records.Count(record => record.Cells.Length == options.Names.Length)) ?? samples[0];
            return options.Header is null ? new(sample.Dialect, null, FirstLine) : Layout(sample, 0);
        }

        return samples.All(static sample => sample.Records.Count == 0 && sample.Error is null) && head.Length < Text.TextFile.HeadCharsMax
            ? new(samples[0].Dialect, null, FirstLine)
            : table is null ? FindByShape(samples) : FindByNames(samples, table);
    }

    private CsvLayout FindByNames(Sample[] samples, FileTable known)
    {
        // Names match without their signs, so "id;" names a column with any delimiter. The one that splits the line is the right one.
        var names = new ColumnNames(known);
        var (sample, at, found) = samples
            .SelectMany(sample => sample.Records.Take(options.Header is null ? RecordsMax : 1).Select((record, at) => (
                Sample: sample, At: at,
                Found: record.Cells.Select(cell => names.Find(cell.Text ?? ""))
                    .Where(static at => at >= 0).Distinct().Count())))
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

        var header = sample.Records[at];
        var above = sample.Records.FindIndex(0, at, record => !IsComment(record) && !IsShort(record, header));
        return above < 0 ? Layout(sample, at) : throw TwoHeaders(sample, above, at);
    }

    private CsvLayout FindByShape(Sample[] samples)
    {
        var tabular = samples.Where(sample => FindFullRecord(sample) >= 0).ToArray();
        var clear = tabular.Where(sample => FindDoubtfulTitle(sample) < 0).ToArray();
        if (clear.Length == 0 && tabular is [var doubtful, ..])
        {
            throw TwoHeaders(doubtful, FindDoubtfulTitle(doubtful), FindFullRecord(doubtful));
        }

        var chosen = Best(
            clear, sample => sample.Records.Count(one => one.Cells.Length == sample.Records[FindFullRecord(sample)].Cells.Length));
        var narrow = FindWithEmptyName(samples) ?? samples[0];
        var at = chosen is not null ? FindFullRecord(chosen)
            : options.Header is null ? narrow.Records.FindIndex(static record => !IsComment(record))
            : 0;
        chosen ??= narrow;
        if (at < 0 || at >= chosen.Records.Count || chosen.Records[at].Error is not null)
        {
            throw chosen.Error ?? FileRefusedException.Unreadable(FirstLine, "no line has column names", "no-header");
        }

        var header = chosen.Records[at];
        return options.Header is null && header.Cells.Any(static cell => cell.Text is { } text && LooksLikeValue(text))
            ? throw FileRefusedException.Ambiguous(
                header.Line, null, TextOf(header, chosen), "header", ("the header", options.Spell("header", $"{header.Line}")),
                ("a row", options.Spell("names", "NAME,NAME")))
            : Layout(chosen, at);
    }

    // Returns the sample with the highest score; null if no sample has one. A close second makes the delimiter ambiguous.
    private Sample? Best(Sample[] samples, Func<Sample, int> score)
    {
        var ranked = samples.Select(sample => (Sample: sample, Score: score(sample))).Where(static one => one.Score > 0)
            .OrderByDescending(static one => one.Score).ToArray();
        if (ranked is [var first, var second, ..] && first.Score < 2 * second.Score && options.Names.Length != 1)
        {
            var record = first.Sample.Records.First(static one => one.Cells.Length > 1);
            throw FileRefusedException.Ambiguous(
                record.Line, null, TextOf(record, first.Sample), "delimiter", Reading(first.Sample), Reading(second.Sample));
        }

        return ranked.FirstOrDefault().Sample;

        (string, string) Reading(Sample sample)
        {
            var word = ImportOptions.WordOf(sample.Dialect.Delimiter);
            return ($"separated by {word}s", options.Spell("delimiter", word));
        }
    }

    // Returns the position of the first record that fills most of the usual width; -1 if the usual width is one value.
    private int FindFullRecord(Sample sample)
    {
        if (options.Header is not null)
        {
            return sample.Records is [{ Cells.Length: > 1 }, ..] ? 0 : -1;
        }

        var width = sample.Records.Where(static record => !IsComment(record)).CountBy(static record => record.Cells.Length)
            .OrderByDescending(static one => one.Value).ThenByDescending(static one => one.Key).FirstOrDefault().Key;
        return width < 2 ? -1 : sample.Records.FindIndex(record => !IsComment(record) && 2 * CountValues(record) > width);
    }

    // Without a table, a short line may be the header of a file with one column. A title has empty cells or an empty line after it.
    private int FindDoubtfulTitle(Sample sample)
    {
        var at = FindFullRecord(sample);
        var header = sample.Records[at];
        var isApart = at > 0 && sample.NextLines[at - 1] < header.Line;
        return sample.Records.FindIndex(0, at, record => IsComment(record)
            ? !record.Cells[0].Text!.StartsWith("# ", StringComparison.Ordinal) && record.Cells.Length == header.Cells.Length
            : !IsShort(record, header) || !(isApart || record.Cells.Length == header.Cells.Length));
    }

    private CsvLayout Layout(Sample sample, int at)
    {
        var (header, dialect) = (sample.Records[at], sample.Dialect);
        var later = header.Cells.Skip(1).Where(static cell => cell.Text is not null).ToArray();
        if (dialect.Delimiter != '\t' && later.Length > 0 && later.All(static cell => cell is { Kind: CellKind.Plain, Text: [' ', ..] }))
        {
            dialect = dialect with { IsPadded = true };
            header = CsvRecords.Read(new StringReader(head), dialect, header.Line).First().Record;
        }

        return header.Error is null
            ? new(dialect, header, sample.NextLines[at], HasTitle: at > 0)
            : throw FileRefusedException.Unreadable(header.Line, header.Error);
    }

    private FileRefusedException TwoHeaders(Sample sample, int upper, int lower)
    {
        var (first, second) = (sample.Records[upper], sample.Records[lower]);
        return FileRefusedException.Ambiguous(
            first.Line, null, TextOf(first, sample), "header", ("the header", options.Spell("header", $"{first.Line}")),
            ($"a title above the header in line {second.Line}", options.Spell("header", $"{second.Line}")));
    }

    private Sample Parse(CsvDialect dialect)
    {
        var sample = new Sample(dialect);
        try
        {
            foreach (var (record, next) in CsvRecords.Read(new StringReader(head), dialect, FirstLine).Take(RecordsMax))
            {
                sample.Records.Add(record);
                sample.NextLines.Add(next);
            }
        }
        catch (FileRefusedException refused)
        {
            // The delimiter is wrong, or the head ends within a value. If the file is wrong, reading all of it reports that.
            sample.Error = refused;
        }

        return sample;
    }

    // A file with one column shows its delimiter only if its lines end with one.
    private static Sample? FindWithEmptyName(Sample[] samples) => Array.Find(samples, static sample =>
        sample.Records.Find(static record => !IsComment(record)).Cells is [_, .., { Text: null }]);

    private static bool LooksLikeValue(string text) =>
        NumberText.Read(text).Possible != Values.Reading.None || TimeText.Read(text) is not null;

    // A cell with only this sign is the name of a column of row numbers.
    private static bool IsComment(FileRecord record) => record.Cells is [{ Text: ['#', _, ..] }, ..] or [{ Text: "#" }];

    private static bool IsShort(FileRecord record, FileRecord header) =>
        CountValues(record) < CountValues(header) && CountValues(record) <= Math.Max(2, CountValues(header) / 2);

    private static int CountValues(FileRecord record) => record.Cells.Count(static cell => !string.IsNullOrWhiteSpace(cell.Text));

    private static string TextOf(FileRecord record, Sample sample) =>
        string.Join(sample.Dialect.Delimiter, record.Cells.Select(static cell => cell.Text));

    // The first line with which spreadsheets are told the delimiter.
    [GeneratedRegex("^\"?sep=(?<delimiter>[^\"\r\n \0])\"?[,;\t]*(?:[\r\n]|$)", RegexOptions.IgnoreCase)]
    private static partial Regex DelimiterHint();

    private sealed class Sample(CsvDialect dialect)
    {
        public CsvDialect Dialect => dialect;

        public List<FileRecord> Records { get; } = [];

        public List<long> NextLines { get; } = [];

        public FileRefusedException? Error { get; set; }
    }
}
