using OrleansGeo.Api.Postgres.Messages;
using OrleansGeo.Sql;

namespace OrleansGeo.Api.Postgres;

/// <summary>A result that the store returns in pieces, with the position up to which the client has got it.</summary>
/// <param name="session">Fetches the pieces.</param>
/// <param name="first">The first piece.</param>
internal sealed class StreamedResult(StoreSession session, SqlResult first)
{
    private SqlResult _piece = first;
    private int _sentOfPiece;
    private long _sent;

    /// <summary>True after its last row, an error, or <see cref="End"/>.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>The size of the rows that it keeps.</summary>
    public long Bytes => ResultMessages.SizeOf(_piece);

    /// <summary>Writes the next rows, and the message that ends them. The caller must write an error instead of that message.</summary>
    /// <param name="writer">The connection.</param>
    /// <param name="rowsMax">The number of rows after which the portal is suspended; 0 for no limit.</param>
    public async Task<GeoError?> WriteAsync(MessageWriter writer, int rowsMax = 0)
    {
        var (copy, sentBefore, isSuspended) = (_piece.Encoded!.Copy, _sent, false);
        var end = copy is null && rowsMax > 0 ? _sent + rowsMax : long.MaxValue;
        if (copy is not null)
        {
            writer.CopyOutResponse(copy);
        }

        try
        {
            while (true)
            {
                var rows = _piece.Encoded!;
                var count = (int)Math.Min(end - _sent, rows.Messages.Length - _sentOfPiece);
                await writer.WriteRowsAsync(rows, _sentOfPiece, _sentOfPiece + count);
                (_sent, _sentOfPiece) = (_sent + count, _sentOfPiece + count);
                if (_sent == end)
                {
                    isSuspended = true;
                    writer.PortalSuspended();
                    return null;
                }

                if (rows.Rest.IsEmpty)
                {
                    writer.WriteEnd(_piece, sentBefore);
                    return null;
                }

                var next = await session.FetchAsync(rows.Rest);
                if (!next.IsOk)
                {
                    return next.Error;
                }

                (_piece, _sentOfPiece) = (next.Value, 0);
            }
        }
        finally
        {
            if (!isSuspended)
            {
                End();
            }
        }
    }

    /// <summary>Drops the rows, and ends the query in the background if it still runs.</summary>
    public void End()
    {
        if (_piece.Encoded!.Rest is { IsEmpty: false } rest)
        {
            _ = session.EndStreamAsync(rest);
        }

        (HasEnded, _piece) = (true, _piece with { Encoded = new([], null) });
    }
}
