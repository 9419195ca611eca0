using System.Buffers.Binary;

namespace OrleansGeo.Storage;

/// <summary>The kind of an operation in a <see cref="WriteBatch"/>.</summary>
public enum WriteKind : byte
{
    /// <summary>Sets a key to a value.</summary>
    Put = 1,

    /// <summary>Removes a key. Does nothing if the key is absent.</summary>
    Delete = 2,

    /// <summary>Removes every key from the first up to, not including, the second.</summary>
    DeleteRange = 3,

    /// <summary>Adds the pairs of a <see cref="SortedRun"/>. It always follows a range delete of the run's span.</summary>
    AddRun = 4,
}

/// <summary>
/// Operations that are applied together or not at all. They are stored in one buffer, so that a reused batch allocates nothing.
/// </summary>
public sealed class WriteBatch
{
    private const int HeaderBytes = 9;

    private byte[] _buffer = new byte[1024];
    private int _length;

    // Spares the search for runs in nearly all batches.
    private bool _mayHaveRuns;

    /// <summary>The number of operations.</summary>
    public int Count { get; private set; }

    /// <summary>The size of all keys and values, with their framing.</summary>
    public int Bytes => _length;

    /// <summary>True if the batch has no operations.</summary>
    public bool IsEmpty => Count == 0;

    /// <summary>Sets a key to a value.</summary>
    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => Add(WriteKind.Put, key, value);

    /// <summary>Removes a key.</summary>
    public void Delete(ReadOnlySpan<byte> key) => Add(WriteKind.Delete, key, default);

    /// <summary>Removes every key from start up to, not including, end.</summary>
    public void DeleteRange(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end) => Add(WriteKind.DeleteRange, start, end);

    /// <summary>Replaces all pairs in the span of a run by those of the run. The runs of one batch must not overlap.</summary>
    public void Replace(SortedRun run)
    {
        DeleteRange(run.Start, run.End);
        Add(WriteKind.AddRun, run.Start, run.Encode());
        _mayHaveRuns = true;
    }

    /// <summary>Adds all operations of another batch at the end.</summary>
    public void Append(WriteBatch other)
    {
        Reserve(other._length);
        other._buffer.AsSpan(0, other._length).CopyTo(_buffer.AsSpan(_length));
        _length += other._length;
        Count += other.Count;
        _mayHaveRuns |= other._mayHaveRuns;
    }

    /// <summary>The runs of the batch in order; null if there are none.</summary>
    internal List<SortedRun>? Runs()
    {
        if (!_mayHaveRuns)
        {
            return null;
        }

        List<SortedRun>? runs = null;
        foreach (var operation in this)
        {
            if (operation.Kind == WriteKind.AddRun)
            {
                (runs ??= []).Add(SortedRun.Of(operation));
            }
        }

        return runs;
    }

    /// <summary>The encoded batch, which engines may store.</summary>
    internal ReadOnlySpan<byte> Encoded => _buffer.AsSpan(0, _length);

    /// <summary>Replaces the content by an encoded batch. Throws <see cref="StorageCorruptException"/> for invalid bytes.</summary>
    internal void Load(ReadOnlySpan<byte> encoded)
    {
        Clear();
        Reserve(encoded.Length);
        encoded.CopyTo(_buffer);
        for (var rest = encoded; !rest.IsEmpty; Count++)
        {
            var keyLength = rest.Length < HeaderBytes ? -1 : BinaryPrimitives.ReadInt32LittleEndian(rest[1..]);
            var valueLength = rest.Length < HeaderBytes ? -1 : BinaryPrimitives.ReadInt32LittleEndian(rest[5..]);
            if (keyLength < 0 || valueLength < 0 || (long)keyLength + valueLength > rest.Length - HeaderBytes
                || rest[0] is < (byte)WriteKind.Put or > (byte)WriteKind.AddRun)
            {
                throw new StorageCorruptException("a stored batch has an invalid operation");
            }

            _mayHaveRuns |= rest[0] == (byte)WriteKind.AddRun;
            rest = rest[(HeaderBytes + keyLength + valueLength)..];
        }

        _length = encoded.Length;
    }

    /// <summary>The current end of the batch, for <see cref="RollBack"/>.</summary>
    public (int Bytes, int Count) Mark => (_length, Count);

    /// <summary>Removes all operations that were added after a mark was taken.</summary>
    public void RollBack((int Bytes, int Count) mark)
    {
        _length = mark.Bytes;
        Count = mark.Count;
    }

    /// <summary>Removes all operations but keeps the buffer.</summary>
    public void Clear()
    {
        _length = 0;
        Count = 0;
        _mayHaveRuns = false;
    }

    /// <summary>Enumerates the operations, as in <c>foreach (var op in batch)</c>. Spans are valid until the batch changes.</summary>
    public Enumerator GetEnumerator() => new(_buffer.AsSpan(0, _length));

    private void Add(WriteKind kind, ReadOnlySpan<byte> first, ReadOnlySpan<byte> second)
    {
        Reserve(HeaderBytes + first.Length + second.Length);
        var span = _buffer.AsSpan(_length);
        span[0] = (byte)kind;
        BinaryPrimitives.WriteInt32LittleEndian(span[1..], first.Length);
        BinaryPrimitives.WriteInt32LittleEndian(span[5..], second.Length);
        first.CopyTo(span[HeaderBytes..]);
        second.CopyTo(span[(HeaderBytes + first.Length)..]);
        _length += HeaderBytes + first.Length + second.Length;
        Count++;
    }

    private void Reserve(int count)
    {
        if (_buffer.Length - _length < count)
        {
            Array.Resize(ref _buffer, Math.Max(_buffer.Length * 2, _length + count));
        }
    }

    /// <summary>One operation. For a range delete, <see cref="Key"/> is the start and <see cref="Value"/> the end.</summary>
    public readonly ref struct Operation(WriteKind kind, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        /// <summary>The kind of the operation.</summary>
        public WriteKind Kind { get; } = kind;

        /// <summary>The key, or the start of the range.</summary>
        public ReadOnlySpan<byte> Key { get; } = key;

        /// <summary>The value, or the end of the range.</summary>
        public ReadOnlySpan<byte> Value { get; } = value;
    }

    /// <summary>Enumerates the operations without allocating.</summary>
    public ref struct Enumerator(ReadOnlySpan<byte> source)
    {
        private ReadOnlySpan<byte> _rest = source;

        /// <summary>The current operation.</summary>
        public Operation Current { get; private set; }

        /// <summary>Moves to the next operation; false at the end.</summary>
        public bool MoveNext()
        {
            if (_rest.IsEmpty)
            {
                return false;
            }

            var keyLength = BinaryPrimitives.ReadInt32LittleEndian(_rest[1..]);
            var valueLength = BinaryPrimitives.ReadInt32LittleEndian(_rest[5..]);
            Current = new((WriteKind)_rest[0], _rest.Slice(HeaderBytes, keyLength), _rest.Slice(HeaderBytes + keyLength, valueLength));
            _rest = _rest[(HeaderBytes + keyLength + valueLength)..];
            return true;
        }
    }
}
