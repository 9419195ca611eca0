using System.Buffers;

namespace OrleansGeo.Schema;

/// <summary>
/// Encodes a <see cref="RowFile"/> page by page, in a buffer from the shared pool. A new large array for each file, and rows that live
/// until their file is full, would make the garbage collector pause the whole node.
/// </summary>
internal sealed class RowFileBuilder
{
    private const int BufferBytes = 4 << 20;

    // One more page and the head of the file still fit into the buffer, unless a row is larger than a page.
    private const int FullBytes = BufferBytes - (300 << 10);
    private readonly CodecWriter _piece = new();
    private byte[] _buffer = [];
    private int _length;

    public int Rows { get; private set; }

    public bool IsFull => _length >= FullBytes;

    public void Add(IEnumerable<FoundValue> rows)
    {
        foreach (var row in rows)
        {
            _piece.Clear();
            _piece.WriteKey(row.Key);
            _piece.WriteTimestamp(row.Version);
            _piece.WriteOptional(row.Value);
            InsertPiece(_length);
            Rows++;
        }
    }

    /// <summary>Puts the head before the rows, and returns the file. Call it once.</summary>
    public ArraySegment<byte> Complete(string? previous, Key next)
    {
        _piece.Clear();
        _piece.WriteRaw(RowFile.Magic);
        _piece.WriteByte(RowFile.Version);
        _piece.WriteOptional(previous);
        _piece.WriteKey(next);
        _piece.WriteUInt64((ulong)Rows);
        InsertPiece(0);
        return new(_buffer, 0, _length);
    }

    /// <summary>Returns the buffer to the pool. Do not call it after a failed write, which may still be reading the file.</summary>
    public void Release()
    {
        ArrayPool<byte>.Shared.Return(_buffer);
        (_buffer, _length) = ([], 0);
    }

    private void InsertPiece(int at)
    {
        if (_length + _piece.Length > _buffer.Length)
        {
            var larger = ArrayPool<byte>.Shared.Rent(Math.Max(BufferBytes, _length + _piece.Length));
            _buffer.AsSpan(0, _length).CopyTo(larger);
            ArrayPool<byte>.Shared.Return(_buffer);
            _buffer = larger;
        }

        _buffer.AsSpan(at.._length).CopyTo(_buffer.AsSpan(at + _piece.Length));
        _piece.Written.CopyTo(_buffer.AsSpan(at));
        _length += _piece.Length;
    }
}
