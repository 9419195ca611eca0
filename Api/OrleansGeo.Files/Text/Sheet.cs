using System.Globalization;
using System.IO.Compression;
using System.Text;
using ExcelDataReader;
using OrleansGeo.Files.Records;

namespace OrleansGeo.Files.Text;

/// <summary>
/// One sheet of a workbook as text: a line for each row, tabs between the cells, and backslash escapes. So its title, header and totals are
/// found like those of any other file. A number that is shown as a code follows the code, after an escape that no text has.
/// </summary>
internal sealed class Sheet(Stream content, int position, int firstColumn, int lastColumn, CancellationToken cancellation)
{
    // The library keeps the shared texts and the styles in memory, and one row of a sheet. These limits are for unpacked parts.
    private const long KeptBytesMax = 128L << 20;
    private const long SheetBytesMax = 512L << 20;

    // Workbooks unpack to about ten times their size. A small upload must not take much memory.
    private const long UnpackedFactorMax = 100;
    private const long UnpackedBytesFree = 16L << 20;

    private const string NumberMark = @"\=";

    private static readonly (string, string)[] s_escapes = [(@"\", @"\\"), ("\t", @"\t"), ("\n", @"\n"), ("\r", @"\r")];

    // The library asks for Windows-1252 by its number.
    static Sheet() => Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);

    /// <summary>True if a sheet of the workbook has cells with errors. The library reads them as empty.</summary>
    public bool HasErrors { get; private init; }

    /// <summary>Opens the sheet that the options name, or the only one with values.</summary>
    public static Sheet Open(Stream content, ImportOptions options, CancellationToken cancellation) => Guard(() =>
    {
        var hasErrors = CheckParts(content, cancellation);
        using var workbook = OpenWorkbook(content);
        var (names, filled) = (new List<string>(), new List<(string Name, Sheet Sheet)>());
        for (var isOpen = workbook.ResultsCount > 0; isOpen; isOpen = workbook.NextResult())
        {
            names.Add(workbook.Name);
            if ((options.Sheet is { } name ? workbook.Name == name : workbook.VisibleState is null or "visible")
                && FindColumns(workbook, cancellation) is var (first, last))
            {
                filled.Add((workbook.Name, new(content, names.Count - 1, first, last, cancellation) { HasErrors = hasErrors }));
            }
        }

        return filled switch
        {
            [var only] => only.Sheet,
            [var one, ..] => throw FileRefusedException.Unreadable(
                1,
                $"the workbook has the sheets {string.Join(", ", filled.Take(20).Select(static sheet => DatumText.Quote(sheet.Name)))}; "
                + $"choose one, as with {options.Spell("sheet", one.Name)}", FileRefusedException.AmbiguousCode, "sheet"),
            _ when options.Sheet is null => throw FileRefusedException.Unreadable(1, "no visible sheet of the workbook has values"),
            _ => throw options.Wrong("sheet", $"it has no values, or is not one of {string.Join(", ", names.Take(20))}"),
        };
    });

    /// <summary>Returns a reader at the first row.</summary>
    public TextReader Read() => new LineReader(ReadLines().GetEnumerator());

    /// <summary>Divides the text of a cell with a code, before its escapes are decoded, into the code and its number.</summary>
    public static Cell SplitCode(Cell cell) =>
        cell.Text?.LastIndexOf(NumberMark, StringComparison.Ordinal) is >= 0 and { } at
        && !BackslashEscapes.EndsOpen(cell.Text.AsSpan(0, at))
            ? cell with { Text = cell.Text[..at], Number = cell.Text[(at + NumberMark.Length)..] }
            : cell;

    private IEnumerable<string> ReadLines()
    {
        using var workbook = OpenWorkbook(content);
        for (var skipped = 0; skipped < position; skipped++)
        {
            workbook.NextResult();
        }

        var (line, formats) = (new StringBuilder(), new Dictionary<int, CodeFormat>());
        while (workbook.Read())
        {
            cancellation.ThrowIfCancellationRequested();
            line.Clear();
            for (var column = firstColumn; column <= lastColumn && line.Length <= CsvRecords.CharsMax * 2; column++)
            {
                var (start, text, code) = (line.Length, TextOf(workbook, column), CodeOf(workbook, column, formats));
                line.Append(code ?? text);
                foreach (var (plain, escaped) in s_escapes)
                {
                    line.Replace(plain, escaped, start, line.Length - start);
                }

                line.Append(code is null ? "" : NumberMark + text).Append(column < lastColumn ? '\t' : '\n');
            }

            yield return line.ToString();
        }
    }

    private static IExcelDataReader OpenWorkbook(Stream content)
    {
        content.Position = 0;
        return ExcelReaderFactory.CreateReader(content, new() { LeaveOpen = true });
    }

    // Returns whether a sheet has cells with errors.
    private static bool CheckParts(Stream content, CancellationToken cancellation)
    {
        content.Position = 0;
        using var archive = content.ReadByte() == 'P' ? new ZipArchive(content, ZipArchiveMode.Read, leaveOpen: true) : null;
        if (archive?.Entries.Any(static part => part.FullName.StartsWith("xl/", StringComparison.OrdinalIgnoreCase)) == false)
        {
            throw FileRefusedException.Unreadable(1, "the file is an archive, not a workbook of Excel; unpack it, or save it as CSV");
        }

        var sizes = archive?.Entries.ToLookup(static part => part.FullName.Contains("/worksheets/", StringComparison.Ordinal));
        if ((sizes?[false].Sum(static part => part.Length) ?? content.Length) > KeptBytesMax
            || sizes?[true].Sum(static part => part.Length) > SheetBytesMax
            || archive?.Entries.Sum(static part => part.Length) > UnpackedBytesFree + (UnpackedFactorMax * content.Length))
        {
            throw FileRefusedException.Unreadable(1, "the workbook is too large; save the sheet as CSV");
        }

        return sizes?[true].Any(part => HasErrorCell(part, cancellation)) == true;
    }

    private static bool HasErrorCell(ZipArchiveEntry part, CancellationToken cancellation)
    {
        var mark = " t=\"e\""u8;
        using var xml = part.Open();
        var piece = new byte[64 * 1024];
        while (xml.Read(piece.AsSpan(mark.Length)) is > 0 and var count)
        {
            cancellation.ThrowIfCancellationRequested();
            if (piece.AsSpan(0, mark.Length + count).IndexOf(mark) >= 0)
            {
                return true;
            }

            piece.AsSpan(count, mark.Length).CopyTo(piece);
        }

        return false;
    }

    // A sheet also stores cells that have only a format.
    private static (int First, int Last)? FindColumns(IExcelDataReader sheet, CancellationToken cancellation)
    {
        var (first, last) = (int.MaxValue, -1);
        while (sheet.Read())
        {
            cancellation.ThrowIfCancellationRequested();
            for (var column = 0; column < sheet.FieldCount; column++)
            {
                if ((column < first || column > last) && !string.IsNullOrWhiteSpace(TextOf(sheet, column)))
                {
                    (first, last) = (Math.Min(first, column), Math.Max(last, column));
                }
            }
        }

        return last < 0 ? null : (first, last);
    }

    private static string? CodeOf(IExcelDataReader row, int column, Dictionary<int, CodeFormat> formats)
    {
        if (row.GetValue(column) is not (double or int))
        {
            return null;
        }

        var index = row.GetNumberFormatIndex(column);
        if (!formats.TryGetValue(index, out var format))
        {
            formats[index] = format = new(row.GetNumberFormatString(column) ?? "");
        }

        return format.Show(Convert.ToDouble(row.GetValue(column), CultureInfo.InvariantCulture));
    }

    private static string? TextOf(IExcelDataReader row, int column) => row.GetValue(column) switch
    {
        null => null,
        bool truth => truth ? "TRUE" : "FALSE",
        double number when double.IsInteger(number) && Math.Abs(number) < 1e18 => ((long)number).ToString(CultureInfo.InvariantCulture),
        DateTime { Year: < 1900 } time => time.ToString("HH:mm:ss.FFF", CultureInfo.InvariantCulture),
        DateTime time => time.ToString(time.TimeOfDay == default ? "yyyy-MM-dd" : "yyyy-MM-dd HH:mm:ss.FFF", CultureInfo.InvariantCulture),
        TimeSpan span => string.Create(
            CultureInfo.InvariantCulture, $"{(span < default(TimeSpan) ? "-" : "")}{(long)span.Duration().TotalHours}:{span:mm\\:ss}"),
        var other => Convert.ToString(other, CultureInfo.InvariantCulture),
    };

    // A damaged workbook causes exceptions of any type in the library.
    private static T Guard<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception failure) when (failure is not (FileRefusedException or OperationCanceledException))
        {
            throw FileRefusedException.Unreadable(
                1, $"the file is not a workbook, or is damaged or encrypted: {failure.Message.TrimEnd('.')}");
        }
    }

    private sealed class LineReader(IEnumerator<string> lines) : TextReader
    {
        private ReadOnlyMemory<char> _rest;

        public override int Peek()
        {
            _rest = _rest.IsEmpty && Guard(lines.MoveNext) ? lines.Current.AsMemory() : _rest;
            return _rest.IsEmpty ? -1 : _rest.Span[0];
        }

        public override int Read()
        {
            var next = Peek();
            _rest = _rest[(next < 0 ? 0 : 1)..];
            return next;
        }

        protected override void Dispose(bool disposing)
        {
            lines.Dispose();
            base.Dispose(disposing);
        }
    }
}
