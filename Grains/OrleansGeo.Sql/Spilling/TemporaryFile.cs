using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using OrleansGeo.Sql.Execution;

namespace OrleansGeo.Sql;

/// <summary>
/// The temporary file of a cursor or a statement. Its rows may have to stay in another region, so it is encrypted with a key that exists
/// only in this object. No decision depends on the key, so it need not come from the seeded generator.
/// </summary>
/// <param name="space">Creates the file, and limits its size.</param>
/// <param name="noRoom">Returns the error for a page that the space refuses.</param>
internal sealed class TemporaryFile(ITemporarySpace space, Func<SqlException> noRoom) : IDisposable
{
    private const int KeyBytes = 32;
    private const int NonceBytes = 12;
    private const int TagBytes = 16;

    // It reserves space ahead, so that one look at the disk serves many pages.
    private const long ReservedBytesMin = 64 << 10;
    private const long ReservedBytesMax = 4 << 20;

    private readonly AesGcm _cipher = new(RandomNumberGenerator.GetBytes(KeyBytes), TagBytes);
    private readonly FreeExtents _free = new();
    private Stream? _stream;
    private long _length;
    private long _reservedBytes;
    private long _pages;

    /// <summary>Writes a page.</summary>
    /// <exception cref="SqlException">The disk has no room, or has failed.</exception>
    public FilePage Write(ReadOnlySpan<byte> bytes)
    {
        var size = bytes.Length + TagBytes;
        var stored = ArrayPool<byte>.Shared.Rent(size);
        try
        {
            var page = new FilePage(_free.TryTake(size) ?? Append(size), bytes.Length, _pages++);
            _cipher.Encrypt(NonceOf(page), bytes, stored.AsSpan(0, page.Length), stored.AsSpan(page.Length, TagBytes));
            (_stream ??= space.CreateFile()).Position = page.Offset;
            _stream.Write(stored.AsSpan(0, size));
            return page;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new SqlException(SqlStates.IoError, "the node could not write rows to a temporary file");
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(stored);
        }
    }

    /// <summary>Reads a page into a span of its length.</summary>
    /// <exception cref="SqlException">The file could not be read.</exception>
    /// <exception cref="ObjectDisposedException">The file is closed.</exception>
    public void Read(FilePage page, Span<byte> destination)
    {
        var stored = ArrayPool<byte>.Shared.Rent(page.Length + TagBytes);
        try
        {
            _stream!.Position = page.Offset;
            _stream.ReadExactly(stored.AsSpan(0, page.Length + TagBytes));
            _cipher.Decrypt(NonceOf(page), stored.AsSpan(0, page.Length), stored.AsSpan(page.Length, TagBytes), destination);
        }
        catch (Exception failure) when (failure is IOException or AuthenticationTagMismatchException)
        {
            throw new SqlException(SqlStates.IoError, "the node could not read rows from a temporary file");
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(stored);
        }
    }

    /// <summary>Gives the place of a page to later ones.</summary>
    public void Free(FilePage page) => _free.Add(page.Offset, page.Offset + page.Length + TagBytes);

    /// <summary>Removes the file. Any thread may call it.</summary>
    public void Dispose()
    {
        _stream?.Dispose();
        _cipher.Dispose();
        space.Release(Interlocked.Exchange(ref _reservedBytes, 0));
    }

    // A nonce must not repeat for a key, but an offset does.
    private static byte[] NonceOf(FilePage page)
    {
        var nonce = new byte[NonceBytes];
        BinaryPrimitives.WriteInt64BigEndian(nonce, page.Number);
        return nonce;
    }

    private long Append(int size)
    {
        if (_length + size > _reservedBytes)
        {
            var bytes = Math.Max(size, Math.Clamp(_length / 16, ReservedBytesMin, ReservedBytesMax));
            if (!space.TryReserve(bytes))
            {
                throw noRoom();
            }

            _reservedBytes += bytes;
        }

        _length += size;
        return _length - size;
    }
}
