namespace OrleansGeo.Ranges;

/// <summary>
/// The sizes of the pieces into which a node divides long work. A unit of reading is a key, or 256 bytes of a value, and takes about 0.4
/// microseconds.
/// </summary>
/// <param name="FirstWork">A scan reads this much on the node's thread, so that a short one need not change threads.</param>
/// <param name="PieceWork">The size of each later piece, and of a whole answer to a transaction.</param>
/// <param name="DeletedKeysMin">So many consecutive deleted rows are worth remembering.</param>
internal sealed record WorkLimits(int FirstWork = 256, int PieceWork = 8_192, int DeletedKeysMin = 32)
{
    /// <summary>A read or a check of keys does this much on the node's thread; about 128 keys.</summary>
    public int KeysWork => Math.Max(1, PieceWork / 4);

    /// <summary>The same for a read at a given timestamp; about 16 keys. Those of a join are seldom among the rows in memory.</summary>
    public int PinnedKeysWork => Math.Max(1, KeysWork / 8);

    /// <summary>The bytes of log entries that a turn applies; about 2,500 small rows.</summary>
    public long AppliedBytes => PieceWork * 32L;

    /// <summary>The rows of a batch of columns.</summary>
    public int BatchRows => Math.Clamp(PieceWork / 8, 3, 1_024);

    /// <summary>Rows become a batch of columns only if none of them was written for so long.</summary>
    public long QuietMs { get; init; } = 5_000;

    /// <summary>The size of a digest; up to 4 MB, or 16,000 small rows.</summary>
    public long DigestWork { get; init; } = 16_384;

    /// <inheritdoc cref="IGatewayHost.TransactionPartBytes"/>
    public long TransactionPartBytes { get; init; } = 256 << 10;

    /// <inheritdoc cref="IGatewayHost.ListedKeysMax"/>
    public int ListedKeysMax { get; init; } = 6_400;

    /// <inheritdoc cref="IGatewayHost.SwitchKeysMax"/>
    public int SwitchKeysMax { get; init; } = 1_000;

    /// <summary>A write that has read so many bytes of stored rows, and has further keys, is sent back to be divided.</summary>
    public long StoredBytes { get; init; } = 2 << 20;

    /// <summary>The same for a read of keys. It bounds the answer, and what a transaction reads on the node's thread.</summary>
    public long ReadBytes { get; init; } = 16 << 20;
}
