using OrleansGeo.Sql;

namespace OrleansGeo.Api.Postgres.Messages;

/// <summary>Writes the result of a statement as messages.</summary>
internal static class ResultMessages
{
    /// <summary>Returns the size of the rows of a result.</summary>
    public static long SizeOf(SqlResult result)
    {
        var bytes = 0L;
        foreach (var row in result.Encoded?.Messages ?? [])
        {
            bytes += row.Length;
        }

        return bytes;
    }

    /// <summary>Writes rows of a result, and the message that ends them.</summary>
    /// <param name="writer">The connection.</param>
    /// <param name="result">The result.</param>
    /// <param name="sent">The number of rows that were written before.</param>
    /// <param name="rowsMax">The number of rows after which the portal is suspended; 0 for no limit.</param>
    /// <returns>The number of rows that are written now in all; null if the result has ended.</returns>
    public static async ValueTask<int?> WriteResultAsync(this MessageWriter writer, SqlResult result, int sent = 0, int rowsMax = 0)
    {
        foreach (var notice in sent == 0 ? result.Notices : [])
        {
            writer.NoticeResponse(notice);
        }

        var (rows, copy) = (result.Encoded?.Messages ?? [], result.Encoded?.Copy);
        var isSuspended = copy is null && rowsMax > 0 && rows.Length - sent >= rowsMax;
        var end = isSuspended ? sent + rowsMax : rows.Length;
        if (copy is not null)
        {
            writer.CopyOutResponse(copy);
        }

        if (result.Encoded is { } encoded)
        {
            await writer.WriteRowsAsync(encoded, sent, end);
        }

        if (isSuspended)
        {
            writer.PortalSuspended();
            return end;
        }

        writer.WriteEnd(result, sent);
        return null;
    }

    /// <summary>Writes the rows from one position up to another.</summary>
    public static async ValueTask WriteRowsAsync(this MessageWriter writer, SqlEncodedRows rows, int start, int end)
    {
        for (var row = start; row < end; row++)
        {
            writer.Write(rows.Copy is null ? 'D' : 'd', rows.Messages[row].AsSpan());
            if (writer.IsFull)
            {
                await writer.FlushAsync();
            }
        }
    }

    /// <summary>Writes the messages after the last row. The rows that an earlier Execute has sent do not count.</summary>
    public static void WriteEnd(this MessageWriter writer, SqlResult result, long sent)
    {
        if (result.Encoded?.Copy is not null)
        {
            writer.CopyDone();
        }

        writer.CommandComplete(result.Command, result.RowCount - sent);
    }
}
