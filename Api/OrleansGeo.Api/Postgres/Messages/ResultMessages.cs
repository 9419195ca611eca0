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

        for (var row = sent; row < end; row++)
        {
            writer.Write(copy is null ? 'D' : 'd', rows[row].AsSpan());
            if (writer.IsFull)
            {
                await writer.FlushAsync();
            }
        }

        if (isSuspended)
        {
            writer.PortalSuspended();
            return end;
        }

        if (copy is not null)
        {
            writer.CopyDone();
        }

        writer.CommandComplete(result.Command, result.RowCount - sent);
        return null;
    }
}
