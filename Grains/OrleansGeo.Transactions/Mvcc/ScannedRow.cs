namespace OrleansGeo.Transactions;

/// <summary>The row at which a scan stands: under its cursor, or in a batch of columns.</summary>
internal readonly ref struct ScannedRow
{
    private readonly ReadOnlySpan<byte> _prefix;
    private readonly HlcTimestamp _version;

    /// <summary>Takes the storage key of a row without its timestamp, its version, and its value.</summary>
    public ScannedRow(ReadOnlySpan<byte> prefix, HlcTimestamp version, ReadOnlySpan<byte> stored)
    {
        _prefix = prefix;
        Stored = stored;
        _version = version;
    }

    public ScannedRow(ColumnBatch batch, int position) => (Batch, Position) = (batch, position);

    /// <summary>Null for a row of a cursor.</summary>
    public ColumnBatch? Batch { get; }

    public int Position { get; }

    /// <summary>The key in the form of <see cref="EscapedBytes"/>. Only a row of a cursor has it.</summary>
    public ReadOnlySpan<byte> EscapedKey => _prefix[1..];

    /// <summary>The value; empty for a row of a batch.</summary>
    public ReadOnlySpan<byte> Stored { get; }

    public HlcTimestamp Version => Batch?.VersionAt(Position) ?? _version;

    /// <summary>Returns a copy of the key.</summary>
    public Key CopyKey() => Batch is null ? MvccKey.DecodeKey(_prefix) : new([.. Batch.KeyPrefix, .. Batch.Keys[Position]]);

    /// <summary>Returns the key, perhaps in a buffer.</summary>
    public ReadOnlySpan<byte> KeyIn(CodecWriter buffer) =>
        Batch is null ? EscapedBytes.Unescaped(EscapedKey, buffer) : Batch.KeyAt(Position, buffer);

    /// <summary>Returns the value, perhaps in a buffer.</summary>
    public ReadOnlySpan<byte> ValueIn(CodecWriter buffer) => Batch is null ? Stored : Batch.ValueAt(Position, buffer);
}
