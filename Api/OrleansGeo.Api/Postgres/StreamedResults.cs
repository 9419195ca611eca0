using OrleansGeo.Api.Postgres.Messages;
using OrleansGeo.Sql;

namespace OrleansGeo.Api.Postgres;

/// <summary>Writes results that the store returns in pieces. A portal that is suspended in such a result cannot continue.</summary>
internal static class StreamedResults
{
    /// <summary>Writes all rows, and the message that ends them. The caller must write an error instead of that message.</summary>
    /// <param name="writer">The connection.</param>
    /// <param name="session">Fetches the pieces.</param>
    /// <param name="piece">The first piece.</param>
    /// <param name="rowsMax">The number of rows after which the portal is suspended; 0 for no limit.</param>
    public static async Task<(bool IsSuspended, GeoError? Error)> WriteStreamAsync(
        this MessageWriter writer, StoreSession session, SqlResult piece, int rowsMax = 0)
    {
        var copy = piece.Encoded!.Copy;
        var left = copy is null && rowsMax > 0 ? rowsMax : long.MaxValue;
        if (copy is not null)
        {
            writer.CopyOutResponse(copy);
        }

        try
        {
            while (true)
            {
                var rows = piece.Encoded!;
                var count = (int)Math.Min(left, rows.Messages.Length);
                await writer.WriteRowsAsync(rows, 0, count);
                if ((left -= count) == 0)
                {
                    writer.PortalSuspended();
                    return (true, null);
                }

                if (rows.Rest.IsEmpty)
                {
                    writer.WriteEnd(piece, sent: 0);
                    return (false, null);
                }

                var next = await session.FetchAsync(rows.Rest);
                if (!next.IsOk)
                {
                    return (false, next.Error);
                }

                piece = next.Value;
            }
        }
        finally
        {
            await (piece.Encoded!.Rest is { IsEmpty: false } rest ? session.EndStreamAsync(rest) : Task.CompletedTask);
        }
    }
}
