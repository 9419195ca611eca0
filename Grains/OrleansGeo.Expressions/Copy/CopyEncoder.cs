using System.Buffers;

namespace OrleansGeo.Expressions;

/// <summary>Encodes the rows of a COPY TO, each as the content of one message.</summary>
internal sealed class CopyEncoder(CopyLayout layout, EvaluationContext context)
{
    private const string Controls = "\b\f\n\r\t\v";
    private const string ControlLetters = "bfnrtv";

    private readonly CopyOptions _options = layout.Options;
    private readonly ArrayBufferWriter<byte> _buffer = new();
    private readonly SqlType[] _types = [.. layout.Columns.Select(static column => column.Type)];
    private readonly Recoder? _recoder = layout.Options.RecoderFor(context, isInput: false);
    private readonly string _special =
        layout.Options.Delimiter + (layout.Options.Format == CopyFormat.Csv ? $"{layout.Options.Quote}\r\n" : $"\\{Controls}");

    private bool _hasBegun;

    /// <summary>Returns the messages before the rows.</summary>
    public ImmutableArray<byte>[] Header() =>
        _options.Header == CopyHeader.None ? [] : [Line(i => layout.Columns[i].Name, mayForceQuotes: false)];

    public ImmutableArray<byte> Encode(SqlValue[] row)
    {
        if (!layout.IsBinary)
        {
            return Line(i => row[i].IsNull ? null : layout.Columns[i].Type.Format(row[i], context), mayForceQuotes: true);
        }

        var start = BeginBinary((short)layout.Columns.Length);
        for (var i = 0; i < layout.Columns.Length; i++)
        {
            _buffer.WriteBinaryField(layout.Columns[i].Type, row[i]);
        }

        return _recoder is null ? [.. _buffer.WrittenSpan]
            : [.. _buffer.WrittenSpan[..start], .. _recoder.Row(_buffer.WrittenSpan[start..], _types)];
    }

    /// <summary>Returns the messages after the rows.</summary>
    public ImmutableArray<byte>[] Trailer()
    {
        if (!layout.IsBinary)
        {
            return [];
        }

        BeginBinary(CopyLayout.Trailer);
        return [[.. _buffer.WrittenSpan]];
    }

    // Npgsql expects the header and the first row in one message, as PostgreSQL sends them. Returns the length of that header.
    private int BeginBinary(short fields)
    {
        _buffer.ResetWrittenCount();
        if (!_hasBegun)
        {
            const int Flags = 0, ExtensionLength = 0;
            _buffer.Write(CopyLayout.Signature);
            _buffer.WriteNumber(Flags);
            _buffer.WriteNumber(ExtensionLength);
            _hasBegun = true;
        }

        _buffer.WriteNumber(fields);
        return _buffer.WrittenCount - sizeof(short);
    }

    private ImmutableArray<byte> Line(Func<int, string?> textOf, bool mayForceQuotes)
    {
        _buffer.ResetWrittenCount();
        for (var i = 0; i < layout.Columns.Length; i++)
        {
            _buffer.WriteText(i == 0 ? [] : [_options.Delimiter]);
            if (textOf(i) is not { } text)
            {
                _buffer.WriteText(_options.Null);
            }
            else if (_options.Format == CopyFormat.Csv)
            {
                WriteCsv(text, mayForceQuotes && layout.Columns[i].IsAlwaysQuoted);
            }
            else
            {
                WriteEscaped(text);
            }
        }

        _buffer.WriteText("\n");
        return [.. _recoder is null ? _buffer.WrittenSpan : _recoder.Text(_buffer.WrittenSpan)];
    }

    private void WriteEscaped(ReadOnlySpan<char> text)
    {
        while (text.IndexOfAny(_special) is >= 0 and var plain)
        {
            _buffer.WriteText(text[..plain]);
            _buffer.WriteText(['\\', Controls.IndexOf(text[plain]) is >= 0 and var control ? ControlLetters[control] : text[plain]]);
            text = text[(plain + 1)..];
        }

        _buffer.WriteText(text);
    }

    private void WriteCsv(ReadOnlySpan<char> text, bool isForced)
    {
        if (!isForced && !text.ContainsAny(_special) && !text.SequenceEqual(_options.Null)
            && (layout.Columns.Length > 1 || text is not @"\."))
        {
            _buffer.WriteText(text);
            return;
        }

        _buffer.WriteText([_options.Quote]);
        while (text.IndexOfAny(_options.Quote, _options.Escape) is >= 0 and var plain)
        {
            _buffer.WriteText(text[..plain]);
            _buffer.WriteText([_options.Escape, text[plain]]);
            text = text[(plain + 1)..];
        }

        _buffer.WriteText(text);
        _buffer.WriteText([_options.Quote]);
    }
}
