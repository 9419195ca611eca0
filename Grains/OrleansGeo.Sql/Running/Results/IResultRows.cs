using System.Text;
using OrleansGeo.Sql.Execution;

namespace OrleansGeo.Sql.Running;

/// <summary>Collects the rows of a result in the form that its caller reads.</summary>
internal interface IResultRows
{
    int Count { get; }

    /// <summary>Adds a row, and returns the memory that it takes.</summary>
    long Add(SqlValue[] row);

    SqlResult ToResult();
}

/// <summary>Rows that can be sent in pieces. <see cref="IResultRows.ToResult"/> has the last piece.</summary>
internal interface IDivisibleRows : IResultRows
{
    /// <summary>Returns and removes the rows so far. They still count.</summary>
    SqlResult TakePiece();
}

/// <summary>The rows for REST and C#.</summary>
internal sealed class RequestRows(ResultShape shape, EvaluationContext context) : IResultRows
{
    private readonly Func<SqlValue, Datum>[] _converters = Array.ConvertAll(shape.Types, type => ResultValues.ConverterOf(type, context));
    private readonly ImmutableArray<ImmutableArray<Datum>>.Builder _rows = ImmutableArray.CreateBuilder<ImmutableArray<Datum>>();

    public int Count => _rows.Count;

    public long Add(SqlValue[] row)
    {
        var (values, bytes) = (ImmutableArray.CreateBuilder<Datum>(row.Length), MemoryBudget.BytesOf(row));
        for (var i = 0; i < row.Length; i++)
        {
            values.Add(row[i].IsNull ? Datum.Null : _converters[i](row[i]));

            // The text of a record can be far larger than its values, because each level doubles the quotes.
            if (shape.Types[i].HasRecords && !row[i].IsNull)
            {
                bytes += 2L * (values[i].Type == DatumType.Json ? values[i].AsJson() : values[i].AsString()).Length;
                if (bytes > RequestRun.ResultBytesMax)
                {
                    throw RequestRun.ResultTooLarge();
                }
            }
        }

        _rows.Add(values.MoveToImmutable());
        return bytes;
    }

    public SqlResult ToResult() => new(shape.ForRequests, _rows.ToImmutable());
}

/// <summary>The rows for a connection of PostgreSQL's protocol.</summary>
internal class ConnectionRows(ResultShape shape, ImmutableArray<bool> binaryColumns, EvaluationContext context) : IDivisibleRows
{
    private const int RowOverheadBytes = 32;

    private readonly ImmutableArray<ImmutableArray<byte>>.Builder _rows = ImmutableArray.CreateBuilder<ImmutableArray<byte>>(1);
    private readonly RowEncoder _encoder = EncoderOf(shape, binaryColumns, context);

    public int Count { get; private set; }

    /// <summary>Returns rows in the encoding that the settings of a connection name.</summary>
    /// <exception cref="SqlException">The formats do not fit the columns, or that encoding lacks a character of their names.</exception>
    public static ConnectionRows Create(
        ResultShape shape, ImmutableArray<bool> binaryColumns, EvaluationContext context,
        ImmutableSortedDictionary<string, string> settings) => SessionSettings.RecoderOf(settings, isInput: false) is { } recoder
            ? new RecodedRows(shape, binaryColumns, context, recoder)
            : new ConnectionRows(shape, binaryColumns, context);

    /// <summary>Converts the result of a statement about the catalog or the session.</summary>
    public static SqlResult Of(SqlResult result, ImmutableArray<bool> binaryColumns, ImmutableSortedDictionary<string, string> settings)
    {
        if (result.Columns.IsEmpty)
        {
            return result;
        }

        var (texts, context) = (SqlType.Text.ToArray(), new EvaluationContext());
        SqlType[] types = [.. result.Columns.Select(column => column.Type == texts.Name ? texts : SqlType.Named(column.Type))];
        var rows = Create(new([.. result.Columns.Select((column, i) => (column.Name, types[i]))]), binaryColumns, context, settings);
        foreach (var row in result.Rows)
        {
            rows.Add([.. row.Select((value, i) => StoredType.Declared(types[i]).ToSql(value, context))]);
        }

        return rows.ToResult() with { Command = result.Command, Notices = result.Notices };
    }

    public long Add(SqlValue[] row)
    {
        Count++;
        _rows.Add(Encode(row));
        return _rows[^1].Length + RowOverheadBytes;
    }

    public SqlResult TakePiece() => ToResult();

    public SqlResult ToResult() =>
        new(shape.ForConnections, []) { Encoded = new(_rows.DrainToImmutable(), Copy: null) };

    protected virtual ImmutableArray<byte> Encode(SqlValue[] row) => _encoder.Encode(row);

    private static RowEncoder EncoderOf(ResultShape shape, ImmutableArray<bool> binaryColumns, EvaluationContext context)
    {
        var (columns, formats) = (shape.Types.Length, binaryColumns.Length);
        if (formats > 1 && formats != columns)
        {
            throw new SqlException(SqlStates.ProtocolViolation, $"the statement has {columns} columns, but {formats} formats of results");
        }

        return new(shape.Types, binaryColumns, context);
    }
}

/// <summary>The rows for a connection whose encoding is not UTF-8.</summary>
internal sealed class RecodedRows : ConnectionRows
{
    private readonly Recoder _recoder;
    private readonly SqlType[] _sentTypes;

    public RecodedRows(ResultShape shape, ImmutableArray<bool> binaryColumns, EvaluationContext context, Recoder recoder)
        : base(shape, binaryColumns, context)
    {
        _recoder = recoder;
        _sentTypes =
            [.. shape.Types.Select((type, i) => binaryColumns is [true] || binaryColumns.ElementAtOrDefault(i) ? type : SqlType.Text)];

        // The port converts the names, but only after the commit.
        foreach (var column in shape.ForConnections)
        {
            recoder.Text(Encoding.UTF8.GetBytes(column.Name));
        }
    }

    protected override ImmutableArray<byte> Encode(SqlValue[] row) => _recoder.Row(base.Encode(row).AsSpan(), _sentTypes);
}

/// <summary>The data of a COPY TO STDOUT.</summary>
internal sealed class CopyRows : IDivisibleRows
{
    private const int RowOverheadBytes = 32;

    private readonly ImmutableArray<ImmutableArray<byte>>.Builder _messages = ImmutableArray.CreateBuilder<ImmutableArray<byte>>();
    private readonly CopyEncoder _encoder;
    private readonly SqlCopyRequest _form;

    public CopyRows(CopyLayout layout, EvaluationContext context)
    {
        (_encoder, _form) = (new(layout, context), FormOf(layout));
        _messages.AddRange(_encoder.Header());
    }

    public int Count { get; private set; }

    public static SqlCopyRequest FormOf(CopyLayout layout) => new(layout.Columns.Length, layout.IsBinary);

    public long Add(SqlValue[] row)
    {
        Count++;
        _messages.Add(_encoder.Encode(row));
        return _messages[^1].Length + RowOverheadBytes;
    }

    public SqlResult TakePiece() => new([], []) { Encoded = new(_messages.DrainToImmutable(), _form) };

    public SqlResult ToResult()
    {
        _messages.AddRange(_encoder.Trailer());
        return TakePiece();
    }
}
