using OrleansGeo.Primitives;

namespace OrleansGeo.Storage.RocksDb;

// Bulk puts are young writes: the write-ahead log has them as ordinary puts, and recovery treats them so. Readers find them in a buffer,
// until RocksDB gets them as a sorted file. See docs/adr/0068.
public sealed partial class RocksDbEngine : IBulkTarget
{
    private readonly BulkBuffer _bulk;
    private readonly BulkFiles _bulkFiles;
    private readonly WriteBatch _movedBulk = new();

    /// <summary>The bytes of the bulk puts that are only in memory and in the write-ahead log.</summary>
    internal long BulkBytes => _bulk.Bytes;

    /// <summary>The files of bulk puts.</summary>
    internal BulkFiles BulkFiles => _bulkFiles;

    public void StoreIdleLoads()
    {
        ThrowIfUnusable();
        _bulkFiles.StoreIdle();
    }

    Readiness IBulkTarget.ReadinessFor(byte[] start, byte[] end) => ReadinessFor(start, end);

    void IBulkTarget.CloseMemtable() => CloseMemtableForFile();

    void IBulkTarget.Ingest(string path)
    {
        // Tables must contain nothing that the log can lose.
        SyncLog();
        Ingest([path]);
    }

    void IBulkTarget.WriteToMemtable(BulkPiece piece)
    {
        _movedBulk.Clear();
        piece.CopyTo(_movedBulk);
        Apply(_movedBulk);
        _log.KeepUntilStored(piece.Section);
    }

    private IOrderedCursor WithBulk(RocksDbCursor stored, BulkPiece[] pieces) =>
        pieces.Length == 0 ? stored : new BulkCursor(this, stored, pieces);
}
