namespace OrleansGeo.Transactions;

/// <summary>Receives a version of a row. The spans are valid only during the call; the value of a deletion is empty.</summary>
internal delegate void MvccRowVisitor(ReadOnlySpan<byte> key, HlcTimestamp version, bool isDeletion, ReadOnlySpan<byte> value);

/// <summary>Scans the versions of a span; one scan at a time. It steps over a few invisible versions, then seeks past the rest.</summary>
internal sealed class MvccScan
{
    // A step is several times cheaper than a seek in an LSM tree, and most keys have few versions.
    private const int StepsBeforeSeek = 4;

    private readonly CodecWriter _key = new();
    private readonly CodecWriter _target = new();
    private readonly CodecWriter _value = new();
    private readonly CodecWriter _bound = new();

    /// <summary>Does the next piece. It asks for the cursor, which must always be the same, only if it reads storage.</summary>
    public void Continue(Func<IOrderedCursor> cursor, RowScan scan, int workMax)
    {
        scan.BeginPiece(workMax);
        var isFirst = true;
        foreach (var (part, batch) in scan.Parts())
        {
            if (!scan.BeginPart(part) || !(batch is not null ? Visit(batch, part, scan)
                : scan.IsReverse ? Backward(cursor(), part, scan) : Forward(cursor(), part, scan, isFirst)))
            {
                return;
            }

            scan.EndPart(part, isOfBatch: batch is not null);
            isFirst &= batch is not null;
        }

        scan.End();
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

    // Returns false if the scan has stopped inside the part.
    private static bool Visit(ColumnBatch batch, KeySpan part, RowScan scan)
    {
        scan.NoteVersion(batch.Since);
        var (first, end) = (batch.CountBelow(part.Start), batch.CountBelow(part.End));
        for (var i = 0; i < end - first; i++)
        {
            if (!scan.VisitRow(new(batch, scan.IsReverse ? end - 1 - i : first + i)))
            {
                return false;
            }
        }

        return true;
    }

    private bool Forward(IOrderedCursor cursor, KeySpan part, RowScan scan, bool isFirst)
    {
        MvccKey.EncodePrefix(_target, part.Start);
        MvccKey.EncodePrefix(_bound, part.End);

        // After a part, the cursor is on the next key. The spans of a join are often so near that this is their first.
        if (isFirst || (cursor.IsValid && cursor.Key.SequenceCompareTo(_target.Written) < 0))
        {
            cursor.SeekAtOrAfter(_target.Written);
        }

        while (cursor.IsValid && cursor.Key is var key && key.SequenceCompareTo(_bound.Written) < 0)
        {
            _key.Clear();
            _key.WriteRaw(MvccKey.PrefixOf(key));
            var version = MvccKey.TimestampOf(key);
            var isNewest = version <= scan.At;
            if (!(isNewest ? Visit(scan, version, cursor.Value, isNewest)
                : StepToVisible(cursor, scan.At) ? Visit(scan, MvccKey.TimestampOf(cursor.Key), cursor.Value, isNewest)
                : scan.VisitLater(_key.Written)))
            {
                return false;
            }

            if (isNewest)
            {
                cursor.MoveNext();
            }

            StepPastKey(cursor, steps: isNewest ? 1 : 0);
        }

        return true;
    }

    private bool Backward(IOrderedCursor cursor, KeySpan part, RowScan scan)
    {
        MvccKey.EncodePrefix(_target, part.End);
        MvccKey.EncodePrefix(_bound, part.Start);
        cursor.SeekBefore(_target.Written);
        for (; cursor.IsValid && cursor.Key.SequenceCompareTo(_bound.Written) >= 0; StepBackPastKey(cursor))
        {
            EnterKey(cursor);
            if (!(StepBackToVisible(cursor, scan.At, out var version)
                ? Visit(scan, version, _value.Written, isNewest: !InKey(cursor))
                : scan.VisitLater(_key.Written)))
            {
                return false;
            }
        }

        return true;
    }

    private bool Visit(RowScan scan, HlcTimestamp version, ReadOnlySpan<byte> stored, bool isNewest)
    {
        scan.NoteVersion(version);
        return !MvccValue.IsStoredTombstone(stored) ? scan.VisitRow(new(_key.Written, version, MvccValue.StoredBytes(stored)))
            : isNewest ? scan.VisitDeleted(_key.Written, version)
            : scan.VisitLater(_key.Written);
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

    private void StepPastKey(IOrderedCursor cursor, int steps = 0)
    {
        for (; InKey(cursor); steps++)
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
}
