namespace OrleansGeo.Storage.RocksDb;

/// <summary>
/// Bulk puts of one batch, in the order of their keys: at least one. It is immutable, so cursors and other threads may read it.
/// </summary>
internal sealed class BulkPiece
{
    private readonly byte[] _operations;

    // The position of each operation, and the end of the last one.
    private readonly ReadOnlyMemory<int> _offsets;

    private BulkPiece(byte[] operations, ReadOnlyMemory<int> offsets, long load, long section, long number) =>
        (_operations, _offsets, Load, Section, Number) = (operations, offsets, load, section, number);

    /// <inheritdoc cref="BulkSpan.Load"/>
    internal long Load { get; }

    /// <summary>The section of the write-ahead log that has its batch.</summary>
    internal long Section { get; }

    /// <summary>Later pieces have higher numbers.</summary>
    internal long Number { get; }

    internal int Count => _offsets.Length - 1;

    internal int Bytes => _offsets.Span[^1] - _offsets.Span[0];

    internal ReadOnlySpan<byte> FirstKey => this[0].Key;

    internal ReadOnlySpan<byte> LastKey => this[Count - 1].Key;

    internal WriteBatch.Operation this[int index] => WriteBatch.Operation.AtStartOf(_operations.AsSpan(_offsets.Span[index]));

    /// <summary>Copies encoded puts.</summary>
    internal static BulkPiece Of(ReadOnlySpan<byte> operations, BulkSpan span, long section, long number)
    {
        var offsets = new int[span.Count + 1];
        for (var i = 0; i < span.Count; i++)
        {
            offsets[i + 1] = offsets[i] + WriteBatch.Operation.AtStartOf(operations[offsets[i]..]).Bytes;
        }

        return new(operations.ToArray(), offsets, span.Load, section, number);
    }

    /// <summary>Returns the number of its keys that are below a key.</summary>
    internal int CountBelow(ReadOnlySpan<byte> key)
    {
        var (low, high) = (0, Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = this[middle].Key.SequenceCompareTo(key) < 0 ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    /// <summary>Returns the pairs from one index up to, not including, another: at least one.</summary>
    internal BulkPiece Slice(int from, int to) =>
        to - from == Count ? this : new(_operations, _offsets[from..(to + 1)], Load, Section, Number);

    internal void CopyTo(WriteBatch batch) => batch.Append(_operations.AsSpan(_offsets.Span[0], Bytes));
}
