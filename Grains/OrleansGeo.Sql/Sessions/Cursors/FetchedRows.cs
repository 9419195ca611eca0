using OrleansGeo.Sql.Running;

namespace OrleansGeo.Sql.Sessions;

/// <summary>Encodes the rows of one FETCH for its client, piece by piece.</summary>
internal sealed class FetchedRows : IStoredResult
{
    private const long PieceBytes = 1L << 20;

    private readonly OpenCursor _cursor;
    private readonly ResultShape _shape;
    private readonly ConnectionRows _rows;
    private SqlResult _empty;
    private CursorRange _left;

    /// <summary>Checks that the client can get the rows. As in PostgreSQL, a prepared FETCH may have other columns each time.</summary>
    /// <param name="cursor">The cursor.</param>
    /// <param name="connection">The settings and the formats of the FETCH.</param>
    /// <param name="isBinary">True to ignore these formats, and use the binary one.</param>
    /// <exception cref="SqlException">The formats or the encoding do not fit the columns.</exception>
    public FetchedRows(OpenCursor cursor, SqlConnection connection, bool isBinary)
    {
        _cursor = cursor;
        _shape = new([.. cursor.Columns.Select(static column => (column.Name, TypeNames.ForOutput(column.TypeOid)))]);
        _rows = ConnectionRows.Create(
            _shape, isBinary ? [true] : connection.BinaryColumns, new() { Times = SessionTimes.Of(connection) }, connection.Settings);
        _empty = new(cursor.Columns, []) { Command = "FETCH", Subject = isBinary ? ISqlCursors.BinaryRows : null };
    }

    public bool HasMore => _left.Count > 0;

    /// <summary>Sets the rows to encode.</summary>
    public void Begin(CursorRange range) => (_left, _empty) = (range, _empty with { RowCount = range.Count });

    public long Advance()
    {
        var bytes = 0L;
        while (HasMore && bytes < PieceBytes)
        {
            var rows = _cursor.Pages.Read(_left);
            bytes += rows.Sum(row => _rows.Add(DeclaredRows.Decode(row.Span, _shape.Types)));
            _left = _left.Skip(rows.Count);
        }

        return bytes;
    }

    public SqlResult TakePiece() => _empty with { Encoded = _rows.TakePiece().Encoded };

    /// <summary>
    /// Records that the connection gets the last piece, so that the cursor can continue. Call it on the gateway's thread.
    /// </summary>
    public void Complete() => _cursor.HasFailed = false;
}
