using System.Runtime.CompilerServices;
using OrleansGeo.Api.Postgres.Messages;
using OrleansGeo.Pooling;
using OrleansGeo.Sql;

namespace OrleansGeo.Api.Postgres;

/// <summary>How much of a result the client has got.</summary>
internal enum CursorState
{
    NotBegun,
    Suspended,
    Ended,

    /// <summary>It has ended before its last row.</summary>
    Failed,
}

/// <summary>Writes the result of a statement as messages, at once or in parts. It fetches the further pieces of a large result.</summary>
/// <param name="session">Fetches the pieces.</param>
/// <param name="first">The result, or its first piece.</param>
internal sealed class ResultCursor(StoreSession session, SqlResult first)
{
    private static readonly SqlResult s_none = new([], []);

    private SqlResult _piece = first;
    private int _sentOfPiece;
    private long _sent;

    public CursorState State { get; private set; }

    /// <summary>The size of the rows that it keeps while it is suspended; else 0.</summary>
    public long Bytes { get; private set; }

    /// <summary>True while the store runs the query for further pieces.</summary>
    public bool IsStreaming => _piece.Encoded is { Rest.IsEmpty: false };

    /// <summary>Writes the next rows, and the message that ends them. The caller must write an error instead of that message.</summary>
    /// <param name="writer">The connection.</param>
    /// <param name="rowsMax">The number of rows after which the portal is suspended; 0 for no limit.</param>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<GeoError?> WriteAsync(MessageWriter writer, int rowsMax = 0)
    {
        var sentBefore = _sent;
        var end = _piece.Encoded is { Copy: null } && rowsMax > 0 ? _sent + rowsMax : long.MaxValue;
        WriteStart(writer);
        State = CursorState.Failed;
        try
        {
            await WriteRowsAsync(writer, end);
            while (_sent < end && IsStreaming)
            {
                var next = await session.FetchAsync(_piece.Encoded!.Rest);
                if (!next.IsOk)
                {
                    return next.Error;
                }

                (_piece, _sentOfPiece, Bytes) = (next.Value, 0, 0);
                await WriteRowsAsync(writer, end);
            }

            State = _sent == end ? Suspend(writer) : Complete(writer, sentBefore);
            return null;
        }
        finally
        {
            if (State != CursorState.Suspended)
            {
                Close();
            }
        }
    }

    /// <summary>Drops the rows, and ends the query in the background if it still runs.</summary>
    public void Close()
    {
        if (IsStreaming)
        {
            _ = session.EndStreamAsync(_piece.Encoded!.Rest);
        }

        (State, Bytes, _piece) = (State == CursorState.Ended ? State : CursorState.Failed, 0, s_none);
    }

    private void WriteStart(MessageWriter writer)
    {
        foreach (var notice in State == CursorState.NotBegun ? _piece.Notices : [])
        {
            writer.NoticeResponse(notice);
        }

        if (_piece.Encoded?.Copy is { } copy)
        {
            writer.CopyOutResponse(copy);
        }
    }

    private async ValueTask WriteRowsAsync(MessageWriter writer, long end)
    {
        var (rows, kind) = (_piece.Encoded?.Messages ?? [], _piece.Encoded?.Copy is null ? 'D' : 'd');
        for (; _sentOfPiece < rows.Length && _sent < end; _sentOfPiece++, _sent++)
        {
            var rest = writer.WriteStart(kind, rows[_sentOfPiece].AsMemory());
            while (writer.IsFull)
            {
                session.Link.BeginTransfer();
                await writer.FlushAsync();
                rest = writer.WriteRest(rest);
            }
        }
    }

    private CursorState Suspend(MessageWriter writer)
    {
        writer.PortalSuspended();
        Bytes = Bytes > 0 ? Bytes : ResultSizes.Of(_piece);
        return CursorState.Suspended;
    }

    // The rows that an earlier Execute has sent do not count.
    private CursorState Complete(MessageWriter writer, long sentBefore)
    {
        if (_piece.Encoded?.Copy is not null)
        {
            writer.CopyDone();
        }

        foreach (var warning in _piece.Warnings)
        {
            writer.WarningResponse(warning);
        }

        writer.CommandComplete(_piece.Command, _piece.RowCount - sentBefore);
        return CursorState.Ended;
    }
}
