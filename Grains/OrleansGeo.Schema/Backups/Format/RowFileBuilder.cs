using System.Buffers;

namespace OrleansGeo.Schema.Backups;

/// <summary>
/// Encodes a <see cref="RowFile"/> row by row, in a buffer from the shared pool. A new large array for each file, and rows that live until
/// their file is full, would make the garbage collector pause the whole node.
/// </summary>
internal sealed class RowFileBuilder
{
    private const int BufferBytes = 4 << 20;

    // One more page still fits into the buffer, unless a row is larger than a page.
    private const int FullBytes = BufferBytes - (300 << 10);

    // The head is known last. With this much room before the rows, only a very long key makes them move.
    private const int HeadBytes = 1 << 10;
    private readonly CodecWriter _piece = new();
    private byte[] _buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);

    /// <summary>The number of rows and of their bytes. Setting it to an earlier value removes the later rows.</summary>
    public (int Rows, int Bytes) Size { get; set; }

    public bool IsFull => Size.Bytes >= FullBytes;

    public void Add(IEnumerable<FoundValue> rows)
    {
        foreach (var row in rows)
        {
            Add(row.Key.Span, row.Version, row.Value is null, row.Value);
        }
    }

    public void Add(ReadOnlySpan<byte> key, HlcTimestamp version, bool isDeletion, ReadOnlySpan<byte> value)
    {
        _piece.Clear();
        _piece.WriteBytes(key);
        _piece.WriteTimestamp(version);
        _piece.WriteBool(!isDeletion);
        if (!isDeletion)
        {
            _piece.WriteBytes(value);
        }

        Reserve(_piece.Length);
        _piece.Written.CopyTo(_buffer.AsSpan(HeadBytes + Size.Bytes));
        Size = (Size.Rows + 1, Size.Bytes + _piece.Length);
    }

    /// <summary>Puts the head before the rows, and returns the file. Call it once.</summary>
    public ArraySegment<byte> Complete(string? previous, Key next)
    {
        _piece.Clear();
        _piece.WriteRaw(RowFile.Magic);
        _piece.WriteByte(RowFile.Version);
        _piece.WriteOptional(previous);
        _piece.WriteKey(next);
        _piece.WriteUInt64((ulong)Size.Rows);
        if (_piece.Length > HeadBytes)
        {
            Reserve(_piece.Length - HeadBytes);
            _buffer.AsSpan(HeadBytes, Size.Bytes).CopyTo(_buffer.AsSpan(_piece.Length));
        }

        var file = new ArraySegment<byte>(_buffer, Math.Max(0, HeadBytes - _piece.Length), _piece.Length + Size.Bytes);
        _piece.Written.CopyTo(file);
        return file;
    }

    /// <summary>Returns the buffer to the pool. Do not call it after a failed write, which may still be reading the file.</summary>
    public void Release()
    {
        ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = [];
    }

    private void Reserve(int bytes)
    {
        var used = HeadBytes + Size.Bytes;
        if (used + bytes > _buffer.Length)
        {
            var larger = ArrayPool<byte>.Shared.Rent(used + bytes);
            _buffer.AsSpan(0, used).CopyTo(larger);
            ArrayPool<byte>.Shared.Return(_buffer);
            _buffer = larger;
        }
    }
}
