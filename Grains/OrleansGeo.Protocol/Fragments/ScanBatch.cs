namespace OrleansGeo.Protocol;

/// <summary>Rows of a scan in one array, so that they need no objects and no work on a node's thread.</summary>
/// <param name="Bytes">The key and the value of each row, each after its length. There is at least one row.</param>
/// <param name="Count">The number of rows.</param>
[Encoded]
internal sealed record ScanBatch(byte[] Bytes, int Count)
{
    /// <summary>Returns rows as batches. Their versions are lost.</summary>
    public static ImmutableArray<ScanBatch> Of(ImmutableArray<FoundValue> rows)
    {
        if (rows.IsEmpty)
        {
            return [];
        }

        var writer = new ScanBatchWriter();
        foreach (var row in rows)
        {
            writer.Add(row.Key.Span, row.Value);
        }

        return writer.Finish();
    }

    /// <summary>Reads the row at a position, and returns the position of the next one.</summary>
    /// <exception cref="CodecException">There is no row.</exception>
    public int Read(int position, out ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        var input = new CodecReader(Bytes.AsSpan(position));
        key = input.ReadBytes();
        value = input.ReadBytes();
        return Bytes.Length - input.Remaining;
    }

    /// <summary>Returns the rows, without versions.</summary>
    public List<FoundValue> ToRows()
    {
        var rows = new List<FoundValue>();
        for (var position = 0; position < Bytes.Length;)
        {
            position = Read(position, out var key, out var value);
            rows.Add(new(new(key.ToArray()), HlcTimestamp.Zero, value.ToArray()));
        }

        return rows;
    }
}

/// <summary>Collects rows in batches. Pure.</summary>
internal sealed class ScanBatchWriter
{
    // A batch stays out of the heap for large objects, unless one row is large.
    private const int BatchBytes = 30 << 10;

    private readonly List<ScanBatch> _batches = [];
    private readonly CodecWriter _open = new();
    private int _openRows;

    public int Rows { get; private set; }

    /// <summary>The size of all keys and values.</summary>
    public long Bytes { get; private set; }

    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        _open.WriteBytes(key);
        _open.WriteBytes(value);
        (_openRows, Rows, Bytes) = (_openRows + 1, Rows + 1, Bytes + key.Length + value.Length);
        if (_open.Length >= BatchBytes)
        {
            Close();
        }
    }

    /// <summary>Adds all rows of another writer.</summary>
    public void Add(ScanBatchWriter later)
    {
        Close();
        _batches.AddRange(later.Finish());
        (Rows, Bytes) = (Rows + later.Rows, Bytes + later.Bytes);
    }

    /// <summary>Returns all rows so far.</summary>
    public ImmutableArray<ScanBatch> Finish()
    {
        Close();
        return [.. _batches];
    }

    private void Close()
    {
        if (_openRows > 0)
        {
            _batches.Add(new(_open.ToArray(), _openRows));
            _open.Clear();
            _openRows = 0;
        }
    }
}
