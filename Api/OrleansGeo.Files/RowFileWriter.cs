using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace OrleansGeo.Files;

/// <summary>Writes rows as UTF-8 in a form that <see cref="RowFile"/> reads again without loss.</summary>
internal sealed class RowFileWriter : IDisposable
{
    private static readonly SearchValues<char> s_specialInCsv = SearchValues.Create(",\"\r\n");
    private static readonly SearchValues<char> s_specialInTsv = SearchValues.Create("\t\"\r\n");

    private readonly IBufferWriter<byte> _output;
    private readonly FileFormat _format;
    private readonly ImmutableArray<string> _names;
    private readonly Utf8JsonWriter _json;
    private bool _hasRows;

    /// <summary>Writes the beginning of a file with these columns.</summary>
    public RowFileWriter(IBufferWriter<byte> output, FileFormat format, ImmutableArray<string> names)
    {
        (_output, _format, _names) = (output, format, names);
        _json = new(output, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true });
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

    private void WriteObject(ReadOnlySpan<Datum> row)
    {
        Append(_format == FileFormat.Ndjson ? "" : _hasRows ? ",\n" : "\n");
        _json.WriteStartObject();
        for (var i = 0; i < row.Length; i++)
        {
            _json.WritePropertyName(_names[i]);
            DatumJson.Write(_json, WritesInt64AsString && row[i].Type == DatumType.Int64 ? Datum.FromString(row[i].ToString()) : row[i]);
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
        for (var i = 0; i < row.Length; i++)
        {
            if (!row[i].IsNull)
            {
                var text = DatumText.Format(row[i]);
                var needsQuotes = text.Length == 0 || text.AsSpan().ContainsAny(special) || text.AsSpan().Trim().Length < text.Length
                    || (i == 0 && (text == _names[0] || text[0] == '\uFEFF'))
                    || (row.Length == 1 && text.Contains('\t', StringComparison.Ordinal));
                Append(needsQuotes ? $"\"{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\"" : text);
            }

            Append(i == row.Length - 1 ? "\n" : delimiter);
        }
    }

    private void Append(string text) => Encoding.UTF8.GetBytes(text, _output);
}
