using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using OrleansGeo.Files.Records;
using OrleansGeo.Files.Values;

namespace OrleansGeo.Files;

/// <summary>Writes rows as UTF-8 in a form that <see cref="RowFile"/> reads again without loss, and COPY does not misread as CSV.</summary>
internal sealed class RowFileWriter : IDisposable
{
    /// <summary>The description of the option for spreadsheets.</summary>
    public const string SpreadsheetOption =
        "write CSV or TSV for a spreadsheet: with a byte order mark, and with an apostrophe before texts that it would run as formulas";

    /// <summary>The description of the option for bytes.</summary>
    public const string BytesOption =
        @"how bytes are written; by default base64, but in CSV and TSV hex, such as \x01ff, for columns that are declared as bytea";

    private static readonly SearchValues<char> s_specialInCsv = SearchValues.Create(",\"\r\n");
    private static readonly SearchValues<char> s_specialInTsv = SearchValues.Create("\t\"\r\n");

    private readonly IBufferWriter<byte> _output;
    private readonly FileFormat _format;
    private readonly ImmutableArray<FileColumn> _columns;
    private readonly Utf8JsonWriter _json;
    private readonly bool _isForSpreadsheet;
    private bool _hasRows;
    private bool _showsDecimalMark;

    /// <summary>Writes the beginning of a file with these columns. See also <see cref="SpreadsheetOption"/>.</summary>
    public RowFileWriter(IBufferWriter<byte> output, FileFormat format, ImmutableArray<FileColumn> columns, bool isForSpreadsheet = false)
    {
        (_output, _format, _columns) = (output, format, columns);
        var names = columns.Select(column => HeadingOf(column.Name));
        _isForSpreadsheet = isForSpreadsheet && format is FileFormat.Csv or FileFormat.Tsv;
        _json = new(output, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true });
        Append(_isForSpreadsheet ? "\uFEFF" : "");
        Append(format switch
        {
            FileFormat.Csv => string.Join(',', names) + "\n",
            FileFormat.Tsv => string.Join('\t', names) + "\n",
            FileFormat.Json => "[",
            _ => "",
        });
    }

    /// <summary>True to write int64 values in JSON as strings, for programs that round large numbers.</summary>
    public bool WritesInt64AsString { get; init; }

    /// <summary>The word base64 or hex; null for the default. See <see cref="BytesOption"/>.</summary>
    public string? Bytes { get; init; }

    /// <summary>Writes a row, which has one value for each column.</summary>
    public void Write(ReadOnlySpan<Datum> row)
    {
        if (_format is FileFormat.Json or FileFormat.Ndjson)
        {
            WriteObject(row);
        }
        else
        {
            WriteLine(row);
        }

        _hasRows = true;
    }

    /// <summary>Writes the end of the file.</summary>
    public void Complete() => Append(_format == FileFormat.Json ? "\n]\n" : "");

    public void Dispose() => _json.Dispose();

    // Any sign could be taken for a delimiter, a comment or an escape.
    private string HeadingOf(string name)
    {
        var text = _isForSpreadsheet && TextForms.IsFormula(name) ? $"'{name}" : name;
        return text.Trim() == text && text.All(static c => char.IsLetterOrDigit(c) || c is '-' or '_' or '~' or ' ')
            ? text
            : QuotedNames.Quote(text);
    }

    private void WriteObject(ReadOnlySpan<Datum> row)
    {
        Append(_format == FileFormat.Ndjson ? "" : _hasRows ? ",\n" : "\n");
        _json.WriteStartObject();
        var needsTexts = false;
        for (var i = 0; i < row.Length; i++)
        {
            needsTexts |= JsonTexts.IsNeededFor(row[i]);
            _json.WritePropertyName(JsonTexts.MemberOf(_columns[i].Name));
            DatumJson.Write(_json, row[i].Type switch
            {
                DatumType.Int64 when WritesInt64AsString => Datum.FromString(row[i].ToString()),
                DatumType.Bytes when Bytes == "hex" => Datum.FromString(HexOf(row[i])),
                _ => row[i],
            });
        }

        if (needsTexts)
        {
            var names = _columns.Select(static column => column.Name);
            JsonTexts.Write(_json, JsonTexts.InRow, [.. names.Zip(row.ToArray(), KeyValuePair.Create)]);
        }

        _json.WriteEndObject();
        _json.Flush();
        _json.Reset();
        Append(_format == FileFormat.Ndjson ? "\n" : "");
    }

    // Null is an empty field, and an empty text has quotes. A file with one column does not show its delimiter, so a comma needs quotes.
    private void WriteLine(ReadOnlySpan<Datum> row)
    {
        var (delimiter, special) = _format == FileFormat.Csv || row.Length == 1 ? (",", s_specialInCsv) : ("\t", s_specialInTsv);
        var isFirst = true;
        for (var i = 0; i < row.Length; i++)
        {
            if (!row[i].IsNull)
            {
                var text = TextOf(row[i], _columns[i]);
                var needsQuotes = text.Length == 0 || text.AsSpan().ContainsAny(special) || text.AsSpan().Trim().Length < text.Length
                    || (i == 0 && text == _columns[0].Name) || (row.Length == 1 && text.Contains('\t', StringComparison.Ordinal))
                    || (row[i].Type is DatumType.String or DatumType.Bytes && IsDoubted(text, isFirst, row[(i + 1)..]));
                Append(needsQuotes ? $"\"{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\"" : text);
                isFirst = isFirst && IsBlank(row.Slice(i, 1));
            }

            Append(i == row.Length - 1 ? "\n" : delimiter);
        }
    }

    private string TextOf(Datum value, FileColumn column)
    {
        if (value.Type == DatumType.Bytes && (Bytes is null ? column.Declared is not null : Bytes == "hex"))
        {
            return HexOf(value);
        }

        var text = DatumText.Format(value);
        if (_format == FileFormat.Tsv && !_showsDecimalMark && value.Type is DatumType.Float64 or DatumType.Decimal
            && text.Contains('.', StringComparison.Ordinal))
        {
            // Between tabs, 1.234 can be 1234. One number that has only one reading settles the whole file.
            _showsDecimalMark = true;
            return NumberText.Read(text).IsAmbiguous ? $"{text}e+0" : text;
        }

        return _isForSpreadsheet && value.Type is DatumType.String or DatumType.Bytes && TextForms.IsFormula(text) ? $"'{text}" : text;
    }

    // Without quotes, an import would ask whether such a text is a value, and COPY would end at a line with only \.
    private bool IsDoubted(string text, bool isFirst, ReadOnlySpan<Datum> rest) =>
        text[0] is '\uFEFF' or '\'' || (_format == FileFormat.Tsv ? text.Contains('\\', StringComparison.Ordinal) : text is @"\N" or @"\.")
        || (isFirst && !_hasRows && TextForms.IsRule(text))
        || (isFirst && (TextForms.IsTotalLabel(text) || (IsBlank(rest) && TextForms.IsRemark(text))));

    private static string HexOf(Datum bytes) => $@"\x{Convert.ToHexStringLower(bytes.AsBytes())}";

    private static bool IsBlank(ReadOnlySpan<Datum> values)
    {
        foreach (var value in values)
        {
            if (!value.IsNull && !string.IsNullOrWhiteSpace(DatumText.Format(value)))
            {
                return false;
            }
        }

        return true;
    }

    private void Append(string text) => Encoding.UTF8.GetBytes(text, _output);
}
