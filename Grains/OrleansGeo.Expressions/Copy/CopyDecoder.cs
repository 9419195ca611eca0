using System.Buffers;

namespace OrleansGeo.Expressions;

/// <summary>Reads the rows of a COPY FROM one at a time. Its errors name the line, which for binary data is the row.</summary>
internal abstract class CopyDecoder(CopyLayout layout)
{
    protected ImmutableArray<CopyColumn> Columns => layout.Columns;

    /// <summary>The line on which the current row begins.</summary>
    protected abstract long Line { get; }

    /// <summary>The column whose value is being converted, or null.</summary>
    protected CopyColumn? Column { get; set; }

    /// <summary>Returns the decoder of the data of a statement.</summary>
    /// <exception cref="SqlException">A text is not one of its encoding.</exception>
    public static CopyDecoder Create(CopyLayout layout, EvaluationContext context)
    {
        var (data, recoder) = (context.CopyData, layout.Options.RecoderFor(context, isInput: true));
        return layout.IsBinary ? new BinaryCopyDecoder(layout, data, recoder)
            : new TextCopyDecoder(layout, recoder is null ? data : ToUtf8(data.Span, recoder));
    }

    public static SqlException Malformed(string message) => new(SqlStates.BadCopyFormat, message);

    /// <summary>Returns the next row, or null after the last.</summary>
    /// <exception cref="SqlException">22P04 for malformed data, or the error of a value's type.</exception>
    public SqlValue[]? Next(EvaluationContext context)
    {
        try
        {
            var row = new SqlValue[Columns.Length];
            Column = null;
            return context.EvaluateBounded((values, bounded) => SqlValue.Boolean(TryRead(values, bounded)), row).IsTrue ? row : null;
        }
        catch (SqlException error)
        {
            throw new SqlException(error.State, $"{error.Message} (COPY, line {Line}{(Column is null ? "" : $", column {Column.Name}")})");
        }
    }

    /// <summary>Fills a row. Returns false at the end of the data.</summary>
    protected abstract bool TryRead(SqlValue[] row, EvaluationContext context);

    // The second byte of a character may look like a delimiter or a backslash, but never like the end of a line.
    private static ReadOnlyMemory<byte> ToUtf8(ReadOnlySpan<byte> data, Recoder recoder)
    {
        var converted = new ArrayBufferWriter<byte>(data.Length + 1);
        for (var line = 1L; !data.IsEmpty; line++)
        {
            var length = data.IndexOf((byte)'\n') is >= 0 and var end ? end + 1 : data.Length;
            try
            {
                converted.Write(recoder.Text(data[..length]));
            }
            catch (SqlException error)
            {
                throw new SqlException(error.State, $"{error.Message} (COPY, line {line})");
            }

            data = data[length..];
        }

        return converted.WrittenMemory;
    }
}
