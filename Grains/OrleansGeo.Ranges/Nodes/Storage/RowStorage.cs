using OrleansGeo.Consensus;
using OrleansGeo.Storage;
using OrleansGeo.Transactions;
using StorageWrite = OrleansGeo.Storage.WriteKind;

namespace OrleansGeo.Ranges;

/// <summary>The stored rows of a node, with the readers and buffers that all its replicas share. Not thread-safe.</summary>
internal sealed class RowStorage
{
    public RowStorage(IStorageEngine storage, NodeOptions options, Func<MonoTime> clock)
    {
        (Storage, Limits) = (storage, options.WorkLimits);
        Deleted = new(Limits.DeletedKeysMin);
        Newest = new(storage, Mvcc, options.NewestVersionsBytes);
        Columns = new(options.ColumnBatchBytes, Limits, clock);
    }

    public IStorageEngine Storage { get; }

    public MvccReader Mvcc { get; } = new();

    /// <summary>Reads single rows.</summary>
    public NewestVersions Newest { get; }

    public DeletedRows Deleted { get; }

    public ColumnCache Columns { get; }

    public WorkLimits Limits { get; }

    public CodecWriter Scratch { get; } = new(1024);

    /// <summary>Reused for each command that is about to be proposed. Propose it before anything else is evaluated.</summary>
    public TransactCommand ScratchCommand { get; } = new();

    /// <summary>Updates what is in memory, after a batch was written to storage.</summary>
    public void NoteWritten(WriteBatch batch)
    {
        if (!Newest.FollowsWrites && !Deleted.FollowsWrites && !Columns.FollowsWrites)
        {
            return;
        }

        foreach (var operation in batch)
        {
            if (operation.Kind is StorageWrite.Put or StorageWrite.Delete && operation.Key[0] == MvccKey.Prefix)
            {
                NoteVersion(operation.Kind, operation.Key, operation.Value);
            }
            else if (operation.Kind == StorageWrite.DeleteRange && MvccKey.HasVersionsBetween(operation.Key, operation.Value))
            {
                Newest.NoteRemoved();
                Deleted.NoteRemoved();
                Columns.NoteRemoved(operation.Key, operation.Value);
            }
        }
    }

    /// <inheritdoc cref="MvccReader.TryGet"/>
    public bool TryGet(Key key, HlcTimestamp at, out MvccValue value) => Mvcc.TryGet(Storage, key, at, out value);

    /// <inheritdoc cref="MvccReader.NewestTimestamp"/>
    public HlcTimestamp NewestTimestamp(Key key) => Mvcc.NewestTimestamp(Storage, key);

    /// <inheritdoc cref="MvccReader.FindChanged"/>
    public Key? FindChanged(KeySpan span, HlcTimestamp above, HlcTimestamp upTo) => Deleted.Spans.Outside(span, above, reverse: false)
        .Select(part => Mvcc.FindChanged(Storage, part, above, upTo)).FirstOrDefault(static changed => changed is not null);

    /// <inheritdoc cref="MvccReader.MadeBy"/>
    public HlcTimestamp? MadeBy(Key key, TransactionId id, HlcTimestamp notBelow) => Mvcc.MadeBy(Storage, key, id, notBelow);

    /// <summary>Does the first piece of a scan, and returns the scan.</summary>
    public RowScan Begin(RowScan scan, int workMax)
    {
        Deleted.Learn(Mvcc.Continue(Storage, scan, workMax));
        return scan;
    }

    // Decoding a key allocates, so it is done once, and only if the key is needed.
    private void NoteVersion(StorageWrite kind, ReadOnlySpan<byte> storageKey, ReadOnlySpan<byte> stored)
    {
        Newest.NoteWritten(kind, storageKey, stored);
        var concernsDeleted = kind == StorageWrite.Put && Deleted.FollowsWrites;
        if (concernsDeleted || Columns.FollowsWrites)
        {
            var key = MvccKey.Decode(storageKey).Key;
            Columns.NoteWritten(key);
            if (concernsDeleted)
            {
                Deleted.NoteWritten(key);
            }
        }
    }
}
