using System.Buffers;

namespace OrleansGeo.Expressions;

/// <summary>Reads the text format and the CSV format of COPY: it checks the header, and converts the fields of each line.</summary>
internal sealed class TextCopyDecoder(CopyLayout layout, Recoder? recoder) : CopyDecoder(layout)
{
    private readonly CopyOptions _options = layout.Options;
    private readonly CopyLines _lines = new(layout.Options);
    private readonly List<string?> _fields = [];
    private ExportCheck? _export;
    private ReadOnlyMemory<byte> _lastLine;
    private long _recodedLines;
    private bool? _hasByteOrderMark;
    private bool _hasHeader;

    protected override long Line => Math.Max(1, _lines.Line);

    // The last line may end within a character, or between a carriage return and its newline. So it waits for the next piece.
    public override void Add(ReadOnlyMemory<byte> data, bool hasMore)
    {
        var all = Join(_lastLine.Span, data);
        var length = hasMore ? (all.Span is [.., (byte)'\r'] ? all[..^1] : all).Span.LastIndexOfAny("\r\n"u8) + 1 : all.Length;
        var text = recoder is null ? all[..length] : ToUtf8(all.Span[..length], recoder);
        _lastLine = all[length..].ToArray();
        _hasByteOrderMark ??= text.IsEmpty ? null : text.Span.StartsWith("\uFEFF"u8);
        _lines.Add(text, hasMore);
    }

    protected override bool TryRead(SqlValue[] row, EvaluationContext context)
    {
        if (!(_hasHeader = _hasHeader || TryReadHeader()) || !_lines.TryRead(_fields, row.Length))
        {
            (_lines.HasMore ? null : _export)?.End();
            return false;
        }

        if (_fields.Count != row.Length)
        {
            throw Malformed(_fields.Count > row.Length
                ? "extra data after last expected column"
                : $"missing data for column \"{Columns[_fields.Count].Name}\"");
        }

        for (var i = 0; i < row.Length; i++)
        {
            Column = Columns[i];
            var text = _fields[i] is not { } given ? (Column.IsNeverNull ? _options.Null : null)
                : Column.IsNullInQuotes && given == _options.Null ? null : given;
            _export?.Observe(i, text ?? "");
            row[i] = text is null ? SqlValue.Null : Column.Type.Parse(text, context);
        }

        return true;
    }

    // The second byte of a character may look like a delimiter or a backslash, but never like the end of a line.
    private ReadOnlyMemory<byte> ToUtf8(ReadOnlySpan<byte> data, Recoder from)
    {
        var converted = new ArrayBufferWriter<byte>(data.Length + 1);
        while (!data.IsEmpty)
        {
            var length = data.IndexOf((byte)'\n') is >= 0 and var end ? end + 1 : data.Length;
            try
            {
                converted.Write(from.Text(data[..length]));
            }
            catch (SqlException error)
            {
                throw new SqlException(error.State, $"{error.Message} (COPY, line {_recodedLines + 1})");
            }

            _recodedLines += data[length - 1] == '\n' ? 1 : 0;
            data = data[length..];
        }

        return converted.WrittenMemory;
    }

    // Returns false if the first line has not arrived, or if there is none.
    private bool TryReadHeader()
    {
        // PostgreSQL would store the mark as a part of the first value.
        Require(
            _hasByteOrderMark != true || _options.Header == CopyHeader.Present,
            "the data begins with a byte order mark; save it as UTF-8 without one");

        _export = _options.Header == CopyHeader.None ? null : new(Columns, _hasByteOrderMark == true);
        var isRead = _options.Header == CopyHeader.None ? _hasByteOrderMark is not null : _lines.TryRead(_fields, Columns.Length);
        if (isRead && _options.Header is not (CopyHeader.None or CopyHeader.Present))
        {
            CheckHeader();
        }

        return isRead;
    }

    private void CheckHeader()
    {
        if (_fields.Count != Columns.Length)
        {
            throw Malformed($"wrong number of fields in header line: expected {Columns.Length}");
        }

        foreach (var (found, column) in _fields.Zip(Columns))
        {
            if (found != column.Name)
            {
                var name = ValueLimits.Excerpt(found ?? _options.Null);
                throw Malformed($"column name mismatch in header line: got \"{name}\", expected \"{column.Name}\"");
            }
        }
    }
}
