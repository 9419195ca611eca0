using System.Buffers.Binary;

namespace OrleansGeo.Transactions;

/// <summary>
/// The newest rows of a span, with the fields of each column together. A read of it touches only the columns that it needs, and no storage.
/// It has the bytes of the stored rows, so it needs no schema. Immutable. See docs/adr/0076.
/// </summary>
internal sealed class ColumnBatch
{
    private const int OwnBytes = 400;

    public required KeySpan Span { get; init; }

    /// <summary>No key of the span has a later version or deletion. A read at an earlier timestamp cannot use the batch.</summary>
    public required HlcTimestamp Since { get; init; }

    public required int Count { get; init; }

    /// <summary>The average size of a stored row.</summary>
    public required int RowBytes { get; init; }

    /// <summary>The bytes with which all keys begin.</summary>
    public required byte[] KeyPrefix { get; init; }

    /// <summary>The rest of each key.</summary>
    public required ByteColumn Keys { get; init; }

    public required ByteColumn Versions { get; init; }

    /// <summary>The format of each row, which is its first byte. It is empty for an index entry without a value.</summary>
    public required ByteColumn Formats { get; init; }

    /// <summary>The ids of the columns that any row stores, in ascending order.</summary>
    public required int[] Ids { get; init; }

    /// <summary>The fields of these columns, as <see cref="RowCodec.FindFields"/> gives them.</summary>
    public required ByteColumn[] Fields { get; init; }

    /// <summary>Its memory.</summary>
    public long Bytes => field = field > 0 ? field
        : OwnBytes + KeyPrefix.Length + Keys.Bytes + Versions.Bytes + Formats.Bytes + Fields.Sum(static column => column.Bytes);

    /// <summary>Returns the fields of a column; null if no row stores it.</summary>
    public ByteColumn? FieldsOf(int id) => Array.BinarySearch(Ids, id) is >= 0 and var position ? Fields[position] : null;

    public HlcTimestamp VersionAt(int row) => new(BinaryPrimitives.ReadUInt64BigEndian(Versions[row]));

    /// <summary>Returns the key of a row, in a buffer.</summary>
    public ReadOnlySpan<byte> KeyAt(int row, CodecWriter buffer)
    {
        buffer.Clear();
        buffer.WriteRaw(KeyPrefix);
        buffer.WriteRaw(Keys[row]);
        return buffer.Written;
    }

    /// <summary>Returns a row as it is stored, in a buffer.</summary>
    public ReadOnlySpan<byte> ValueAt(int row, CodecWriter buffer) => ValueAt(row, Ids, Fields, buffer);

    /// <summary>Does the same with only some columns: their ascending ids, and the results of <see cref="FieldsOf"/>.</summary>
    public ReadOnlySpan<byte> ValueAt(int row, int[] ids, ByteColumn?[] columns, CodecWriter buffer)
    {
        buffer.Clear();
        if (Formats[row] is not [var format])
        {
            return [];
        }

        var count = 0;
        foreach (var column in columns)
        {
            count += column is null || column[row].IsEmpty ? 0 : 1;
        }

        var output = new RowFieldWriter(buffer, format, count);
        for (var i = 0; i < columns.Length; i++)
        {
            output.Add(ids[i], columns[i] is { } column ? column[row] : []);
        }

        return buffer.Written;
    }

    /// <summary>Returns the number of rows whose keys are below a key.</summary>
    public int CountBelow(Key key)
    {
        if (!key.Span.StartsWith(KeyPrefix))
        {
            return key.Span.SequenceCompareTo(KeyPrefix) < 0 ? 0 : Count;
        }

        var rest = key.Span[KeyPrefix.Length..];
        var (low, high) = (0, Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = Keys[middle].SequenceCompareTo(rest) < 0 ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    /// <summary>Returns the position of the row with a key, or -1. It tries one position before it searches.</summary>
    public int Find(Key key, int likelyRow = 0) =>
        HasAt(likelyRow, key) ? likelyRow : CountBelow(key) is var row && HasAt(row, key) ? row : -1;

    private bool HasAt(int row, Key key) =>
        row < Count && key.Span.StartsWith(KeyPrefix) && Keys[row].SequenceEqual(key.Span[KeyPrefix.Length..]);
}
