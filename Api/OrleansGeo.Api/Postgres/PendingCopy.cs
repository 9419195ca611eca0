using System.Runtime.InteropServices;
using OrleansGeo.Sql;

namespace OrleansGeo.Api.Postgres;

/// <summary>A COPY FROM STDIN that collects its data: all of it, or one piece after the other.</summary>
/// <param name="command">The command that continues with the COPY.</param>
/// <param name="portal">Its portal; null for a simple query.</param>
internal sealed class PendingCopy(SqlCommand command, Portal? portal)
{
    private byte[] _data = [];
    private int _pieces;

    public Portal? Portal => portal;

    public int Bytes { get; private set; }

    /// <summary>The memory of the data so far.</summary>
    public int HeldBytes => _data.Length;

    /// <summary>Adds data, up to the size of a piece. Returns the number of bytes that it has taken.</summary>
    public int Add(ReadOnlySpan<byte> data, int pieceBytes)
    {
        var count = Math.Min(data.Length, pieceBytes - Bytes);
        if (Bytes + count > _data.Length)
        {
            Array.Resize(ref _data, Math.Clamp(2 * _data.Length, Bytes + count, pieceBytes));
        }

        data[..count].CopyTo(_data.AsSpan(Bytes));
        Bytes += count;
        return count;
    }

    /// <summary>Returns the command with the data since the last call.</summary>
    public SqlCommand Take(bool hasMore)
    {
        Array.Resize(ref _data, Bytes);
        var data = new SqlCopyData(ImmutableCollectionsMarshal.AsImmutableArray(_data)) { Piece = _pieces++, HasMore = hasMore };
        (_data, Bytes) = ([], 0);
        return command with { CopyData = data };
    }
}
