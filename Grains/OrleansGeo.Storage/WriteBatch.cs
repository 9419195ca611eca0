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

    private readonly List<BulkSpan> _bulkSpans = [];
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

    /// <summary>
    /// Does the same for a pair of a large load, whose keys mostly ascend. The engine may then write it to a sorted file of that load,
    /// which affects only speed.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value.</param>
    /// <param name="load">Any number that is the same for the pairs of one load, and differs where other keys lie between them.</param>
    public void PutInBulk(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long load)
    {
        var at = _length;
        Put(key, value);
        if (_bulkSpans is [.., var span] && span.End == at && span.Load == load
            && Operation.AtStartOf(_buffer.AsSpan(span.Last)).Key.SequenceCompareTo(key) < 0)
        {
            _bulkSpans[^1] = span with { Last = at, End = _length, Count = span.Count + 1 };
        }
        else
        {
            _bulkSpans.Add(new(load, at, at, _length, Count: 1));
        }
    }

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

    /// <summary>Adds all operations of another batch at the end. Its bulk puts become ordinary ones.</summary>
    public void Append(WriteBatch other) => Append(other.Encoded);

    /// <summary>Adds whole operations of an <see cref="Encoded"/> batch at the end.</summary>
    internal void Append(ReadOnlySpan<byte> operations)
    {
        Reserve(operations.Length);
        operations.CopyTo(_buffer.AsSpan(_length));
        _length += operations.Length;
        for (var each = new Enumerator(operations); each.MoveNext(); Count++)
        {
            _mayHaveRuns |= each.Current.Kind == WriteKind.AddRun;
        }
    }

    /// <summary>The places of its bulk puts, in order. They are not encoded.</summary>
    internal List<BulkSpan> BulkSpans => _bulkSpans;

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
        while (_bulkSpans is [.., var span] && span.End > _length)
        {
            _bulkSpans.RemoveAt(_bulkSpans.Count - 1);
        }
    }

    /// <summary>Removes all operations but keeps the buffer.</summary>
    public void Clear()
    {
        _length = 0;
        Count = 0;
        _mayHaveRuns = false;
        _bulkSpans.Clear();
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

        /// <summary>Its size in an encoded batch.</summary>
        internal int Bytes => HeaderBytes + Key.Length + Value.Length;

        /// <summary>Reads the first of some encoded operations.</summary>
        internal static Operation AtStartOf(ReadOnlySpan<byte> encoded)
        {
            var keyLength = BinaryPrimitives.ReadInt32LittleEndian(encoded[1..]);
            var valueLength = BinaryPrimitives.ReadInt32LittleEndian(encoded[5..]);
            return new((WriteKind)encoded[0], encoded.Slice(HeaderBytes, keyLength), encoded.Slice(HeaderBytes + keyLength, valueLength));
        }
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

            Current = Operation.AtStartOf(_rest);
            _rest = _rest[Current.Bytes..];
            return true;
        }
    }
}
