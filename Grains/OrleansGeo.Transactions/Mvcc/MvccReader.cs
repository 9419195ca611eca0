namespace OrleansGeo.Transactions;

/// <summary>
/// Reads versions from storage as of a timestamp. It reuses its buffers, so one instance can serve all ranges of a thread. It is not
/// thread-safe.
/// </summary>
internal sealed class MvccReader
{
    private const int OldBeforeSeek = 4;
    private readonly CodecWriter _start = new();
    private readonly CodecWriter _end = new();
    private readonly MvccScan _scan = new();

    /// <summary>Gets the newest version of a key at or below a timestamp, including tombstones; false if there is none.</summary>
    public bool TryGet(IOrderedReader reader, Key key, HlcTimestamp at, out MvccValue value)
    {
        using var cursor = OpenAt(reader, key, at);
        var found = cursor.SeekAtOrAfter(_start.Written);
        value = found ? MvccValue.Decode(MvccKey.TimestampOf(cursor.Key), cursor.Value) : default;
        return found;
    }

    /// <summary>Gets the newest version of a key, including tombstones; false if there is none.</summary>
    public bool TryGetNewest(IOrderedReader reader, Key key, out MvccValue value) => TryGet(reader, key, HlcTimestamp.Max, out value);

    /// <summary>The timestamp of a key's newest version, including tombstones; zero if there is none. Does not copy the value.</summary>
    public HlcTimestamp NewestTimestamp(IOrderedReader reader, Key key)
    {
        using var cursor = OpenAt(reader, key, HlcTimestamp.Max);
        return cursor.SeekAtOrAfter(_start.Written) ? MvccKey.TimestampOf(cursor.Key) : HlcTimestamp.Zero;
    }

    /// <summary>Returns the first key of a span with a version, or a tombstone, above one timestamp and at or below another.</summary>
    public Key? FindChanged(IOrderedReader reader, KeySpan span, HlcTimestamp above, HlcTimestamp upTo)
    {
        MvccKey.EncodePrefix(_start, span.Start);
        MvccKey.EncodePrefix(_end, span.End);
        using var cursor = reader.OpenCursor(_start.Written, _end.Written);
        var valid = cursor.SeekAtOrAfter(_start.Written);
        for (var old = 0; valid;)
        {
            var timestamp = MvccKey.TimestampOf(cursor.Key);
            if (timestamp > above && timestamp <= upTo)
            {
                return MvccKey.Decode(cursor.Key).Key;
            }

            // The older versions of a key come last. After a few of them, seek to the next key.
            old += timestamp <= above ? 1 : 0;
            valid = old < OldBeforeSeek ? cursor.MoveNext() : SeekPastKey(cursor, ref old);
        }

        return null;
    }

    /// <summary>
    /// The timestamp of the version that a transaction wrote to a key, at or above a timestamp; null if there is none. That write is done
    /// and must not be repeated. A transaction writes no version below the timestamp at which it began.
    /// </summary>
    public HlcTimestamp? MadeBy(IOrderedReader reader, Key key, TransactionId id, HlcTimestamp notBelow)
    {
        using var cursor = OpenAt(reader, key, HlcTimestamp.Max);
        for (var valid = cursor.SeekAtOrAfter(_start.Written); valid; valid = cursor.MoveNext())
        {
            var timestamp = MvccKey.TimestampOf(cursor.Key);
            if (timestamp < notBelow)
            {
                return null;
            }

            if (MvccValue.IsBy(cursor.Value, id))
            {
                return timestamp;
            }
        }

        return null;
    }

    /// <summary>Returns all rows of a span that is known to be small.</summary>
    public List<MvccRow> ReadAll(IOrderedReader reader, KeySpan span, HlcTimestamp at) =>
        Continue(reader, new(span, at, isReverse: false, new(int.MaxValue, long.MaxValue)), int.MaxValue).Rows;

    /// <summary>Does the next piece of a scan, and returns the scan.</summary>
    public RowScan Continue(IOrderedReader reader, RowScan scan, int workMax)
    {
        if (scan.IsDone)
        {
            return scan;
        }

        MvccKey.EncodePrefix(_start, scan.Rest.Start);
        MvccKey.EncodePrefix(_end, scan.Rest.End);
        using var cursor = reader.OpenCursor(_start.Written, _end.Written);
        return Continue(cursor, scan, workMax);
    }

    /// <summary>Does the same with a cursor whose bounds contain the rest of the scan.</summary>
    public RowScan Continue(IOrderedCursor cursor, RowScan scan, int workMax)
    {
        _scan.Continue(cursor, scan, workMax);
        return scan;
    }

    /// <summary>
    /// Visits the versions of a span above a timestamp, by key and then newest first. The visitor returns false to skip the older versions
    /// of its key. After <paramref name="stepsMax"/> keys and versions, the search ends at the next key. Returns the first key that was not
    /// searched.
    /// </summary>
    public Key FindVersionsAbove(
        IOrderedReader reader, KeySpan span, HlcTimestamp above, int stepsMax, Func<Key, HlcTimestamp, bool> visit) =>
        _scan.FindVersionsAbove(reader, span, above, stepsMax, visit);

    /// <summary>
    /// Visits rows at a timestamp without copying them, from the key on which a cursor stands. With an earlier timestamp, it visits only
    /// the rows that were written or deleted since then. The limits also count the keys that are passed over. Returns the key on which the
    /// cursor stands afterwards; null at its end.
    /// </summary>
    public Key? VisitRows(IOrderedCursor cursor, HlcTimestamp? since, HlcTimestamp at, MvccScanLimits limits, MvccRowVisitor visit) =>
        _scan.VisitRows(cursor, since, at, limits, visit);

    private bool SeekPastKey(IOrderedCursor cursor, ref int old)
    {
        old = 0;
        var prefix = MvccKey.PrefixOf(cursor.Key);
        _start.Clear();
        _start.WriteRaw(prefix[..^1]);
        _start.WriteByte((byte)(prefix[^1] + 1));
        return cursor.SeekAtOrAfter(_start.Written);
    }

    // These bounds contain exactly the versions of this key at or below the timestamp.
    private IOrderedCursor OpenAt(IOrderedReader reader, Key key, HlcTimestamp at)
    {
        MvccKey.Encode(_start, key, at);
        MvccKey.EncodeEnd(_end, key);
        return reader.OpenCursor(_start.Written, _end.Written);
    }
}
