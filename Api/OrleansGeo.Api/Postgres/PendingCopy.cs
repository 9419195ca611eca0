using System.Runtime.InteropServices;
using OrleansGeo.Sql;

namespace OrleansGeo.Api.Postgres;

/// <summary>A COPY FROM STDIN that collects its data.</summary>
/// <param name="command">The command that continues with the COPY.</param>
/// <param name="portal">Its portal; null for a simple query.</param>
internal sealed class PendingCopy(SqlCommand command, Portal? portal)
{
    private byte[] _data = [];

    public Portal? Portal => portal;

    public int Bytes { get; private set; }

    /// <summary>Adds data. Returns an error if there is too much.</summary>
    public GeoError? Add(ReadOnlySpan<byte> data)
    {
        var length = Bytes + data.Length;
        if (length > SqlCopyData.BytesMax)
        {
            return PostgresError.Of(
                PostgresError.LimitExceeded,
                $"a COPY can have {SqlCopyData.BytesMax >> 20} MiB of data; divide it, or load a file of any size with 'geo import'");
        }

        if (length > _data.Length)
        {
            Array.Resize(ref _data, Math.Clamp(2 * _data.Length, length, SqlCopyData.BytesMax));
        }

        data.CopyTo(_data.AsSpan(Bytes));
        Bytes = length;
        return null;
    }

    /// <summary>Returns the command with all data.</summary>
    public SqlCommand Finish()
    {
        Array.Resize(ref _data, Bytes);
        return command with { CopyData = new(ImmutableCollectionsMarshal.AsImmutableArray(_data)) };
    }
}
