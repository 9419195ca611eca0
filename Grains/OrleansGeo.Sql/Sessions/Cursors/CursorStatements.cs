using OrleansGeo.Requests;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Running;

namespace OrleansGeo.Sql.Sessions;

/// <summary>Executes FETCH, MOVE and CLOSE, on the node of the connection.</summary>
internal sealed class CursorStatements(SqlServices sql, ExecuteSqlBatch request, SessionState state, StepDispatcher dispatcher)
{
    private static readonly TimeSpan s_blockUseInterval = TimeSpan.FromSeconds(1);

    /// <summary>Returns the result, or its first piece.</summary>
    /// <exception cref="SqlException">The statement is wrong, or its rows could not be read.</exception>
    /// <exception cref="StoreFailedException">The transaction has ended, or the statement has reached a limit.</exception>
    public async Task<SqlResult> ExecuteAsync(SessionAction.UseCursor use)
    {
        if (use.Statement is SessionStatement.Close close)
        {
            if (state.Session.Link!.Cursors?.Close(close.Cursor) != true)
            {
                throw Missing(close.Cursor);
            }

            return new([], []) { Command = close.Tag };
        }

        var fetch = (SessionStatement.Fetch)use.Statement;
        var cursor = OpenCursors.Of(state.Session)?.Find(fetch.Cursor) ?? throw Missing(fetch.Cursor);
        if (cursor.HasFailed)
        {
            throw new SqlException(SqlStates.WrongObjectState, $"portal \"{fetch.Cursor}\" cannot be run");
        }

        if (cursor.ChangedSetting is { } setting)
        {
            throw SqlException.Unsupported($"{fetch.Tag} after a change of {setting}, which the query of the cursor may read,");
        }

        await UseBlockAsync(OpenCursors.Of(state.Session)!);
        var rows = fetch.IsMove ? null : new FetchedRows(cursor, use.Connection, isBinary: use.IsSimple && cursor.Facts.Syntax.IsBinary);
        cursor.HasFailed = true;
        var range = cursor.Position.Move(fetch);
        if (rows is null)
        {
            cursor.HasFailed = false;
            return new([], []) { Command = fetch.Tag, RowCount = range.Count };
        }

        rows.Begin(range);
        return await dispatcher.LimitedAsync(part => ReadAsync(part, rows));
    }

    private SqlException Missing(string name) => state.Session.Link!.Port?.HasPortal(name) == true
        ? SqlException.Unsupported("FETCH, MOVE or CLOSE of a portal that Bind has made")
        : new(SqlStates.UndefinedCursor, $"cursor \"{name}\" does not exist");

    // The rows are here, so the open transaction would seem idle. An empty step would start the rewrite for dropped keys.
    private async Task UseBlockAsync(OpenCursors cursors)
    {
        var time = sql.Core.Host.Time;
        if (state.Block is { Transaction: not null, HasDroppedKeys: false }
            && time.GetElapsedTime(cursors.UsedBlockAt) >= s_blockUseInterval)
        {
            SqlErrors.ThrowIf((await dispatcher.RunAsync(new([], CommitCause.None, MayStream: false))).Error);
            cursors.UsedBlockAt = time.GetTimestamp();
        }
    }

    private async Task<SqlResult> ReadAsync(RequestState scope, FetchedRows rows)
    {
        using var memory = sql.Memory.Open(scope);
        for (var bytes = 0L; rows.HasMore;)
        {
            if (bytes > RequestRun.ResultBytesMax)
            {
                var timeout = SessionSettings.StatementTimeoutOf(state.Changed);
                if (!request.Batch.MayPause)
                {
                    throw RequestRun.ResultTooLarge();
                }

                var first = await sql.Streams.BeginAsync(scope, request.Database, timeout, rows, rows.Complete);
                return first.Value ?? throw new StoreFailedException(first.Error!);
            }

            bytes += await sql.Core.Host.ScanBesideAsync(rows.Advance);
            SqlErrors.ThrowIf(scope.IsOver ? SqlErrors.OutOfTime : memory.Set(bytes));
        }

        rows.Complete();
        return rows.TakePiece();
    }
}
