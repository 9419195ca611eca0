namespace OrleansGeo.Sql;

/// <summary>Encodes the rows of one FETCH for its client, piece by piece.</summary>
internal sealed class FetchedRows
{
    private const long PieceBytes = 1L << 20;

    private readonly OpenCursor _cursor;
    private readonly ResultShape _shape;
    private readonly ConnectionRows _rows;
    private readonly SqlResult _empty;
    private CursorRange _left;

    /// <summary>Prepares the rows of a range.</summary>
    /// <param name="cursor">The cursor.</param>
    /// <param name="range">The rows.</param>
    /// <param name="connection">The settings and the formats of the FETCH.</param>
    /// <param name="isBinary">True to ignore these formats, and use the binary one.</param>
    /// <exception cref="SqlException">The client expects other columns.</exception>
    public FetchedRows(OpenCursor cursor, CursorRange range, SqlConnection connection, bool isBinary)
    {
        (_cursor, _left) = (cursor, range);
        _shape = new([.. cursor.Columns.Select(static column => (column.Name, TypeNames.FindByOid(column.TypeOid)!))]);
        _shape.CheckDescribed(connection);
        _rows = ConnectionRows.Create(
            _shape, isBinary ? [true] : connection.BinaryColumns, new() { Times = SessionTimes.Of(connection) }, connection.Settings);
        _empty = new(cursor.Columns, []) { Command = "FETCH", RowCount = range.Count, Subject = isBinary ? ISqlCursors.BinaryRows : null };
    }

    public bool HasMore => _left.Count > 0;

    /// <summary>Encodes further rows, and returns their memory. Call it beside the node's thread.</summary>
    /// <exception cref="SqlException">They could not be read or encoded.</exception>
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

    /// <summary>Returns and removes the encoded rows. With the last ones, the FETCH has succeeded. Call it on the node's thread.</summary>
    public SqlResult TakePiece()
    {
        _cursor.HasFailed = HasMore;
        return _empty with { Encoded = _rows.TakePiece().Encoded };
    }
}
