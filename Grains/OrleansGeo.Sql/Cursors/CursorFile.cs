using System.Buffers.Binary;
using System.Security.Cryptography;

namespace OrleansGeo.Sql;

/// <summary>
/// The temporary file of a cursor. Its rows may have to stay in another region, so it is encrypted with a key that exists only in this
/// object. No decision depends on the key, so it need not come from the seeded generator.
/// </summary>
internal sealed class CursorFile(ISqlCursorPort port) : IDisposable
{
    private const int KeyBytes = 32;
    private const int NonceBytes = 12;
    private const int TagBytes = 16;

    private readonly byte[] _key = RandomNumberGenerator.GetBytes(KeyBytes);
    private Stream? _stream;
    private long _reservedBytes;

    public static SqlException NoRoom() => new(
        SqlStates.DiskFull,
        "the disk of this node, or the part of it that one caller may use, has no room for the rows of the cursor; "
        + "close other cursors, or select fewer rows");

    /// <summary>Appends a page, and returns its offset. Call it before the first <see cref="Read"/>.</summary>
    /// <param name="page">The page.</param>
    /// <param name="neededBytes">The space to reserve for it and for later pages; zero if it is reserved already.</param>
    /// <exception cref="SqlException">The disk has no room, or has failed.</exception>
    public long Write(ReadOnlySpan<byte> page, long neededBytes)
    {
        try
        {
            _reservedBytes += neededBytes == 0 || port.TryReserve(neededBytes) ? neededBytes : throw NoRoom();
            _stream ??= port.CreateFile();
            var (offset, stored) = (_stream.Position, new byte[page.Length + TagBytes]);
            using var cipher = new AesGcm(_key, TagBytes);
            cipher.Encrypt(NonceOf(offset), page, stored.AsSpan(..page.Length), stored.AsSpan(page.Length));
            _stream.Write(stored);
            return offset;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new SqlException(SqlStates.IoError, "the node could not write the rows of the cursor to a temporary file");
        }
    }

    /// <summary>Returns a page.</summary>
    /// <exception cref="SqlException">The file is closed, or could not be read.</exception>
    public byte[] Read(long offset, int length)
    {
        try
        {
            var (stored, page) = (new byte[length + TagBytes], new byte[length]);
            _stream!.Position = offset;
            _stream.ReadExactly(stored.AsSpan());
            using var cipher = new AesGcm(_key, TagBytes);
            cipher.Decrypt(NonceOf(offset), stored.AsSpan(..length), stored.AsSpan(length), page);
            return page;
        }
        catch (ObjectDisposedException)
        {
            throw new SqlException(SqlStates.UndefinedCursor, "the cursor was closed before the client had read all rows of its FETCH");
        }
        catch (Exception failure) when (failure is IOException or AuthenticationTagMismatchException)
        {
            throw new SqlException(SqlStates.IoError, "the node could not read the rows of the cursor from their temporary file");
        }
    }

    /// <summary>Removes the file. Any thread may call it.</summary>
    public void Dispose()
    {
        _stream?.Dispose();
        port.Release(Interlocked.Exchange(ref _reservedBytes, 0));
    }

    // A nonce must not repeat for a key, and each offset is written once.
    private static byte[] NonceOf(long offset)
    {
        var nonce = new byte[NonceBytes];
        BinaryPrimitives.WriteInt64BigEndian(nonce, offset);
        return nonce;
    }
}
