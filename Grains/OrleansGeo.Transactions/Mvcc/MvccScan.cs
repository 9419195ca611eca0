namespace OrleansGeo.Transactions;

/// <summary>A row as of a timestamp: its key, the version that was current, and the value.</summary>
internal readonly record struct MvccRow(Key Key, HlcTimestamp Timestamp, byte[] Value);

/// <summary>The limits of one scan: rows, and bytes of keys and values.</summary>
internal readonly record struct MvccScanLimits(int RowsMax, long BytesMax);

/// <summary>Receives a version of a row. The spans are valid only during the call; the value of a deletion is empty.</summary>
internal delegate void MvccRowVisitor(ReadOnlySpan<byte> key, HlcTimestamp version, bool isDeletion, ReadOnlySpan<byte> value);

/// <summary>The result of a scan.</summary>
/// <param name="Read">The part of the span whose rows were all returned; the timestamp cache must record it.</param>
/// <param name="Rest">The part that is left to scan, with at least one more row; null if the span was read to its end.</param>
/// <param name="Bytes">The number of bytes of the returned keys and values.</param>
internal readonly record struct MvccScanEnd(KeySpan Read, KeySpan? Rest, long Bytes);

/// <summary>Scans the versions of a span; one scan at a time. It steps over a few invisible versions, then seeks past the rest.</summary>
internal sealed class MvccScan
{
    // A step is several times cheaper than a seek in an LSM tree, and most keys have few versions.
    private const int StepsBeforeSeek = 4;

    private readonly CodecWriter _key = new();
    private readonly CodecWriter _target = new();
    private readonly CodecWriter _value = new();

    public MvccScanEnd Run(
        IOrderedReader reader, KeySpan span, HlcTimestamp at, MvccScanLimits limits, bool reverse, List<MvccRow> rows)
    {
        Invariant.Holds(limits.RowsMax > 0);
        if (span.IsEmpty)
        {
            return new(span, null, 0);
        }

        using var cursor = Open(reader, span);
        var page = new Page(limits, rows);
        return reverse ? Backward(cursor, span, at, page) : Forward(cursor, span, at, page);
    }

    public Key FindVersionsAbove(IOrderedReader reader, KeySpan span, HlcTimestamp above, int stepsMax, Func<Key, HlcTimestamp, bool> visit)
    {
        using var cursor = Open(reader, span);
        cursor.SeekAtOrAfter(_key.Written);
        for (var steps = 0; cursor.IsValid; steps++)
        {
            EnterKey(cursor);
            if (steps >= stepsMax)
            {
                return MvccKey.DecodeKey(_key.Written);
            }

            Key? key = null;
            while (InKey(cursor) && MvccKey.TimestampOf(cursor.Key) is var version && version > above
                && visit(key ??= MvccKey.DecodeKey(_key.Written), version))
            {
                cursor.MoveNext();
                steps++;
            }

            StepPastKey(cursor);
        }

        return span.End;
    }

    public Key? VisitRows(IOrderedCursor cursor, HlcTimestamp? since, HlcTimestamp at, MvccScanLimits limits, MvccRowVisitor visit)
    {
        for (var (keys, bytes) = (0, 0L); cursor.IsValid; keys++)
        {
            EnterKey(cursor);
            if (keys >= limits.RowsMax || bytes >= limits.BytesMax)
            {
                return MvccKey.DecodeKey(_key.Written);
            }

            if (!StepToVisible(cursor, at))
            {
                continue;
            }

            var stored = cursor.Value;
            var (version, isDeletion) = (MvccKey.TimestampOf(cursor.Key), MvccValue.IsStoredTombstone(stored));
            if (since is null ? !isDeletion : version > since)
            {
                EscapedBytes.Unescape(_key.Written[1..], _value);
                visit(_value.Written, version, isDeletion, isDeletion ? [] : MvccValue.StoredBytes(stored));
            }

            bytes += _key.Length + stored.Length;
            StepPastKey(cursor);
        }

        return null;
    }

    private IOrderedCursor Open(IOrderedReader reader, KeySpan span)
    {
        MvccKey.EncodePrefix(_key, span.Start);
        MvccKey.EncodePrefix(_target, span.End);
        return reader.OpenCursor(_key.Written, _target.Written);
    }

    private MvccScanEnd Forward(IOrderedCursor cursor, KeySpan span, HlcTimestamp at, Page page)
    {
        cursor.SeekAtOrAfter(_key.Written);
        while (cursor.IsValid)
        {
            EnterKey(cursor);
            if (StepToVisible(cursor, at))
            {
                if (!MvccValue.IsStoredTombstone(cursor.Value)
                    && !page.TryAdd(_key.Written, MvccKey.TimestampOf(cursor.Key), cursor.Value, out var key))
                {
                    return new(new(span.Start, key), new(key, span.End), page.Bytes);
                }

                StepPastKey(cursor);
            }
        }

        return new(span, null, page.Bytes);
    }

    private MvccScanEnd Backward(IOrderedCursor cursor, KeySpan span, HlcTimestamp at, Page page)
    {
        cursor.SeekBefore(_target.Written);
        while (cursor.IsValid)
        {
            EnterKey(cursor);
            if (StepBackToVisible(cursor, at, out var timestamp)
                && !MvccValue.IsStoredTombstone(_value.Written)
                && !page.TryAdd(_key.Written, timestamp, _value.Written, out var key))
            {
                var end = key.Successor;
                return new(new(end, span.End), new(span.Start, end), page.Bytes);
            }

            StepBackPastKey(cursor);
        }

        return new(span, null, page.Bytes);
    }

    private void EnterKey(IOrderedCursor cursor)
    {
        _key.Clear();
        _key.WriteRaw(MvccKey.PrefixOf(cursor.Key));
    }

    private bool InKey(IOrderedCursor cursor) => cursor.IsValid && cursor.Key.StartsWith(_key.Written);

    private bool StepToVisible(IOrderedCursor cursor, HlcTimestamp at)
    {
        for (var steps = 0; InKey(cursor); steps++)
        {
            if (MvccKey.TimestampOf(cursor.Key) <= at)
            {
                return true;
            }

            _ = steps < StepsBeforeSeek ? cursor.MoveNext() : SeekToVisible(cursor, at);
        }

        return false;
    }

    private void StepPastKey(IOrderedCursor cursor)
    {
        for (var steps = 0; InKey(cursor); steps++)
        {
            if (steps < StepsBeforeSeek)
            {
                cursor.MoveNext();
                continue;
            }

            _target.Clear();
            _target.WriteRaw(_key.Written[..^1]);
            _target.WriteByte((byte)(_key.Written[^1] + 1));
            cursor.SeekAtOrAfter(_target.Written);
        }
    }

    // A backward scan meets older versions first. The last one at or below the timestamp is the visible one, so keep each until the next.
    private bool StepBackToVisible(IOrderedCursor cursor, HlcTimestamp at, out HlcTimestamp timestamp)
    {
        timestamp = default;
        var found = false;
        for (var steps = 0; InKey(cursor) && MvccKey.TimestampOf(cursor.Key) <= at; steps++)
        {
            if (steps == StepsBeforeSeek)
            {
                SeekToVisible(cursor, at);
            }

            found = true;
            timestamp = MvccKey.TimestampOf(cursor.Key);
            _value.Clear();
            _value.WriteRaw(cursor.Value);
            cursor.MovePrevious();
        }

        return found;
    }

    private void StepBackPastKey(IOrderedCursor cursor)
    {
        for (var steps = 0; InKey(cursor); steps++)
        {
            _ = steps < StepsBeforeSeek ? cursor.MovePrevious() : cursor.SeekBefore(_key.Written);
        }
    }

    private bool SeekToVisible(IOrderedCursor cursor, HlcTimestamp at)
    {
        _target.Clear();
        _target.WriteRaw(_key.Written);
        _target.WriteFixed64(~at.Value);
        return cursor.SeekAtOrAfter(_target.Written);
    }

    private sealed class Page(MvccScanLimits limits, List<MvccRow> rows)
    {
        private int _count;

        public long Bytes { get; private set; }

        public bool TryAdd(ReadOnlySpan<byte> prefix, HlcTimestamp timestamp, ReadOnlySpan<byte> stored, out Key key)
        {
            key = MvccKey.DecodeKey(prefix);
            var value = MvccValue.StoredBytes(stored);
            var bytes = key.Length + value.Length;
            if (_count > 0 && (_count == limits.RowsMax || Bytes + bytes > limits.BytesMax))
            {
                return false;
            }

            rows.Add(new(key, timestamp, value.ToArray()));
            _count++;
            Bytes += bytes;
            return true;
        }
    }
}
