using OrleansGeo.Storage;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>The stored rows of a node, with the readers and buffers that all its replicas share. Not thread-safe.</summary>
internal sealed class RowStorage
{
    public RowStorage(IStorageEngine storage, long newestVersionsBytes)
    {
        Storage = storage;
        Newest = new(storage, Mvcc, newestVersionsBytes);
    }

    public IStorageEngine Storage { get; }

    public MvccReader Mvcc { get; } = new();

    /// <summary>Reads single rows.</summary>
    public NewestVersions Newest { get; }

    public CodecWriter Scratch { get; } = new(1024);

    /// <summary>Reused for each command that is about to be proposed. Propose it before anything else is evaluated.</summary>
    public TransactCommand ScratchCommand { get; } = new();

    /// <summary>The row of a key at a timestamp; without a value if there is none.</summary>
    public FoundValue Find(Key key, HlcTimestamp at) =>
        Newest.TryGet(key, at, out var value) && !value.IsTombstone
            ? new(key, value.Timestamp, value.Bytes)
            : new(key, HlcTimestamp.Zero, null);

    /// <inheritdoc cref="MvccReader.TryGet"/>
    public bool TryGet(Key key, HlcTimestamp at, out MvccValue value) => Mvcc.TryGet(Storage, key, at, out value);

    /// <inheritdoc cref="MvccReader.NewestTimestamp"/>
    public HlcTimestamp NewestTimestamp(Key key) => Mvcc.NewestTimestamp(Storage, key);

    /// <inheritdoc cref="MvccReader.FindChanged"/>
    public Key? FindChanged(KeySpan span, HlcTimestamp above, HlcTimestamp upTo) => Mvcc.FindChanged(Storage, span, above, upTo);

    /// <inheritdoc cref="MvccReader.MadeBy"/>
    public HlcTimestamp? MadeBy(Key key, TransactionId id, HlcTimestamp notBelow) => Mvcc.MadeBy(Storage, key, id, notBelow);

    /// <inheritdoc cref="MvccReader.Scan"/>
    public MvccScanEnd Scan(KeySpan span, HlcTimestamp at, MvccScanLimits limits, bool descending, List<MvccRow> rows) =>
        Mvcc.Scan(Storage, span, at, limits, descending, rows);
}
