using System.Diagnostics.CodeAnalysis;

namespace OrleansGeo.Expressions;

/// <summary>Reads the rows of a COPY FROM one at a time. Its errors name the line, which for binary data is the row.</summary>
internal abstract class CopyDecoder(CopyLayout layout)
{
    // A row that spans pieces of the data is kept until its end arrives.
    private const int RestBytesMax = 32 << 20;

    protected ImmutableArray<CopyColumn> Columns => layout.Columns;

    /// <summary>The line on which the current row begins.</summary>
    protected abstract long Line { get; }

    /// <summary>The column whose value is being converted, or null.</summary>
    protected CopyColumn? Column { get; set; }

    /// <summary>Returns a decoder without data.</summary>
    public static CopyDecoder Create(CopyLayout layout, EvaluationContext context)
    {
        var recoder = layout.Options.RecoderFor(context, isInput: true);
        return layout.IsBinary ? new BinaryCopyDecoder(layout, recoder) : new TextCopyDecoder(layout, recoder);
    }

    public static SqlException Malformed(string message) => new(SqlStates.BadCopyFormat, message);

    public static void Require(bool isValid, [ConstantExpected] string message) =>
        SqlException.ThrowIf(!isValid, SqlStates.BadCopyFormat, message);

    /// <summary>Returns the unread rest of the earlier data, followed by the next.</summary>
    /// <exception cref="SqlException">The rest is too long.</exception>
    public static ReadOnlyMemory<byte> Join(ReadOnlySpan<byte> rest, ReadOnlyMemory<byte> next)
    {
        if (rest.IsEmpty)
        {
            return next;
        }

        if (rest.Length > RestBytesMax)
        {
            throw new SqlException(SqlStates.LimitExceeded, $"a row of the COPY is longer than {RestBytesMax >> 20} MiB");
        }

        return (byte[])[.. rest, .. next.Span];
    }

    /// <summary>Takes the next piece of the data. All whole rows of the earlier ones must be read.</summary>
    /// <inheritdoc cref="CopyInput.Open" path="/exception"/>
    public abstract void Add(ReadOnlyMemory<byte> data, bool hasMore);

    /// <summary>Returns the next row, or null after the last whole one.</summary>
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
}
