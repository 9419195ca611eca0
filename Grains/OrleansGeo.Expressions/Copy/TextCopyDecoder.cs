namespace OrleansGeo.Expressions;

/// <summary>Reads the text format and the CSV format of COPY: it checks the header, and converts the fields of each line.</summary>
internal sealed class TextCopyDecoder(CopyLayout layout, ReadOnlyMemory<byte> data) : CopyDecoder(layout)
{
    private readonly CopyOptions _options = layout.Options;
    private readonly CopyLines _lines = new(layout.Options, data);
    private readonly bool _hasByteOrderMark = data.Span.StartsWith("\uFEFF"u8);
    private readonly List<string?> _fields = [];
    private ExportCheck? _export;

    protected override long Line => Math.Max(1, _lines.Line);

    protected override bool TryRead(SqlValue[] row, EvaluationContext context)
    {
        if (_lines.Line == 0)
        {
            ReadHeader();
        }

        if (!_lines.TryRead(_fields, row.Length))
        {
            _export?.End();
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

    private void ReadHeader()
    {
        // PostgreSQL would store the mark as a part of the first value.
        if (_hasByteOrderMark && _options.Header != CopyHeader.Present)
        {
            throw Malformed("the data begins with a byte order mark; save it as UTF-8 without one");
        }

        _export = _options.Header == CopyHeader.None ? null : new(Columns, _hasByteOrderMark);
        if (_options.Header == CopyHeader.None || !_lines.TryRead(_fields, Columns.Length) || _options.Header == CopyHeader.Present)
        {
            return;
        }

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
