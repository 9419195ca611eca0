namespace OrleansGeo.Transactions;

/// <summary>
/// Reads versions from storage as of a timestamp. It reuses its buffers, so one instance can serve all ranges of a thread. It is not
/// thread-safe.
/// </summary>
internal sealed class MvccReader
{
    /// <summary>The work of a seek. A step to the next key is one unit.</summary>
    public const int SeekWork = 16;

    /// <summary>So many bytes of a value count as one unit of work.</summary>
    public const int BytesPerWork = 256;

    private const int VersionsBeforeSeek = 4;

    // Near keys differ only in their last byte, which two bytes of the escaping follow.
    private const int NearSuffixBytes = 3;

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

    /// <summary>Does the same with a cursor whose bounds contain the key.</summary>
    public bool TrySeek(IOrderedCursor cursor, Key key, HlcTimestamp at, out MvccValue value)
    {
        MvccKey.Encode(_start, key, at);
        MvccKey.EncodeEnd(_end, key);
        var found = (TryStepToStart(cursor) ? cursor.IsValid : cursor.SeekAtOrAfter(_start.Written))
            && cursor.Key.SequenceCompareTo(_end.Written) < 0;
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
        using var cursor = OpenCursor(reader, span);
        var work = int.MaxValue;
        return SeekChanged(cursor, ref span, above, upTo, ref work);
    }

    /// <summary>Does the same until the work is used up, and for at least one key. Leaves the part that it has not searched.</summary>
    public Key? SeekChanged(IOrderedCursor cursor, ref KeySpan rest, HlcTimestamp above, HlcTimestamp upTo, ref int work)
    {
        MvccKey.EncodePrefix(_start, rest.Start);
        MvccKey.EncodePrefix(_end, rest.End);
        var (valid, previous, falling) = (cursor.SeekAtOrAfter(_start.Written), HlcTimestamp.Zero, 0);
        for (work -= SeekWork; valid && cursor.Key.SequenceCompareTo(_end.Written) < 0; work--)
        {
            var timestamp = MvccKey.TimestampOf(cursor.Key);
            if (timestamp > above && timestamp <= upTo)
            {
                return MvccKey.Decode(cursor.Key).Key;
            }

            if (work <= 0 && MvccKey.Decode(cursor.Key).Key is var key && key > rest.Start)
            {
                rest = rest with { Start = key };
                return null;
            }

            // The versions of a key have falling timestamps. After a few of them, seek past those that cannot match.
            (previous, falling) = (timestamp, timestamp < previous ? falling + 1 : 0);
            if (falling < VersionsBeforeSeek)
            {
                valid = cursor.MoveNext();
                continue;
            }

            (falling, work) = (0, work - SeekWork);
            valid = timestamp > upTo ? SeekVersion(cursor, upTo) : SeekPastKey(cursor);
        }

        rest = rest with { Start = rest.End };
        return null;
    }

    /// <summary>Opens a cursor on the versions of a span.</summary>
    public IOrderedCursor OpenCursor(IOrderedReader reader, KeySpan span)
    {
        MvccKey.EncodePrefix(_start, span.Start);
        MvccKey.EncodePrefix(_end, span.End);
        return reader.OpenCursor(_start.Written, _end.Written);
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

        // A short scan of batches of columns would spend a third of its time on opening a cursor.
        IOrderedCursor? cursor = null;
        try
        {
            _scan.Continue(() => cursor ??= OpenCursor(reader, scan.Rest), scan, workMax);
            return scan;
        }
        finally
        {
            cursor?.Dispose();
        }
    }

    /// <summary>Does the same with a cursor whose bounds contain the rest of the scan.</summary>
    public RowScan Continue(IOrderedCursor cursor, RowScan scan, int workMax)
    {
        _scan.Continue(() => cursor, scan, workMax);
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

    // Keys that are read together are often consecutive. A step towards a far key could pass many entries that the engine has deleted.
    private bool TryStepToStart(IOrderedCursor cursor) => cursor.IsValid
        && cursor.Key.StartsWith(_end.Written[..^NearSuffixBytes]) && cursor.Key.SequenceCompareTo(_start.Written) < 0
        && (!cursor.MoveNext() || cursor.Key.SequenceCompareTo(_start.Written) >= 0);

    private bool SeekVersion(IOrderedCursor cursor, HlcTimestamp at)
    {
        MvccKey.Encode(_start, MvccKey.Decode(cursor.Key).Key, at);
        return cursor.SeekAtOrAfter(_start.Written);
    }

    private bool SeekPastKey(IOrderedCursor cursor)
    {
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
