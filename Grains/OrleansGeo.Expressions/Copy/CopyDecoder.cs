namespace OrleansGeo.Expressions;

/// <summary>Reads the rows of a COPY FROM one at a time. Its errors name the line, which for binary data is the row.</summary>
internal abstract class CopyDecoder(CopyLayout layout)
{
    protected ImmutableArray<CopyColumn> Columns => layout.Columns;

    /// <summary>The line on which the current row begins.</summary>
    protected abstract long Line { get; }

    /// <summary>The column whose value is being converted, or null.</summary>
    protected CopyColumn? Column { get; set; }

    public static CopyDecoder Create(CopyLayout layout, ReadOnlyMemory<byte> data) =>
        layout.IsBinary ? new BinaryCopyDecoder(layout, data) : new TextCopyDecoder(layout, data);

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
}
