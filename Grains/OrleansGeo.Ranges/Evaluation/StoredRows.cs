using OrleansGeo.Storage;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>Reads the rows of a span straight from storage, outside the node's scheduler.</summary>
internal sealed class StoredRows : IStoredRows
{
    private static readonly MvccScanLimits s_piece = new(RowsMax: 64, BytesMax: 32 << 10);
    private readonly MvccReader _reader = new();
    private readonly DetachedCursor _cursor;
    private readonly Func<IOrderedCursor, Key?> _visitPiece;
    private MvccRowVisitor? _visit;

    /// <summary>Opens the rows at a timestamp; with an earlier one, those that changed since then.</summary>
    public StoredRows(IStorageEngine storage, KeySpan span, HlcTimestamp? since, HlcTimestamp at)
    {
        var bounds = MvccKey.SpanBounds(span);
        (_cursor, Unread) = (storage.OpenDetachedCursor(bounds.Start, bounds.End, isBulk: true), span);

        // The first seek may wait for the disk, so it is left to the thread that reads.
        _visitPiece = cursor => Unread.Start != span.Start || cursor.SeekAtOrAfter(bounds.Start)
            ? _reader.VisitRows(cursor, since, at, s_piece, _visit!)
            : null;
    }

    public KeySpan Unread { get; private set; }

    public bool TryVisitSome(MvccRowVisitor visit)
    {
        try
        {
            _visit = visit;
            Unread = Unread with { Start = _cursor.Use(_visitPiece) ?? Unread.End };
            return true;
        }
        catch (Exception failure)
            when (failure is StorageFailedException or StorageCorruptException or CodecException or ObjectDisposedException)
        {
            return false;
        }
    }

    public void Dispose() => _cursor.Dispose();
}
