namespace OrleansGeo.Transactions;

/// <summary>One version of one key.</summary>
internal readonly record struct MvccVersion(Key Key, HlcTimestamp Timestamp, bool IsTombstone, byte[] Bytes);

/// <summary>
/// Reads one page of the changes between two timestamps. For each changed key it returns the newest version at or below the earlier
/// timestamp, if there is one, and then the later versions, oldest first. The page can end within a key.
/// </summary>
/// <param name="after">The versions above this timestamp are changes.</param>
/// <param name="upTo">The versions above this timestamp are left out.</param>
/// <param name="limits">The page is full at so many changes or bytes.</param>
internal sealed class MvccHistory(HlcTimestamp after, HlcTimestamp upTo, MvccScanLimits limits)
{
    private readonly CodecWriter _prefix = new();
    private readonly CodecWriter _target = new();
    private int _changes;
    private long _bytes;

    /// <summary>The versions of the page, by key and then by timestamp.</summary>
    public List<MvccVersion> Versions { get; } = [];

    /// <summary>True when the page takes no further key.</summary>
    public bool IsFull => _changes >= limits.RowsMax || _bytes >= limits.BytesMax;

    /// <summary>
    /// Adds the changes of a key, with a cursor over its versions. Returns false if the page is full and the key has more changes. The page
    /// then has at least one of them.
    /// </summary>
    public bool TryAdd(IOrderedCursor cursor, Key key)
    {
        MvccKey.EncodePrefix(_prefix, key);
        var (first, changes, bytes) = (Versions.Count, _changes, _bytes);
        for (Seek(cursor, key, upTo); InKey(cursor); cursor.MoveNext())
        {
            var isChange = MvccKey.TimestampOf(cursor.Key) > after;
            if (isChange && IsFull && Versions.Count > first)
            {
                // Versions are stored newest first, but a page must have the oldest ones.
                Versions.RemoveRange(first, Versions.Count - first);
                (_changes, _bytes) = (changes, bytes);
                return TryAddOldestFirst(cursor, key);
            }

            if (isChange || Versions.Count > first)
            {
                Add(cursor, key);
            }

            if (!isChange)
            {
                break;
            }
        }

        Versions.Reverse(first, Versions.Count - first);
        return true;
    }

    // Moving backwards is several times slower in an LSM tree, so only a key that does not fit the page is read like this.
    private bool TryAddOldestFirst(IOrderedCursor cursor, Key key)
    {
        Seek(cursor, key, after);
        if (InKey(cursor))
        {
            Add(cursor, key);
        }

        var changes = _changes;
        for (cursor.SeekBefore(_target.Written); InKey(cursor) && MvccKey.TimestampOf(cursor.Key) <= upTo; cursor.MovePrevious())
        {
            if (IsFull && _changes > changes)
            {
                return false;
            }

            Add(cursor, key);
        }

        return true;
    }

    private void Seek(IOrderedCursor cursor, Key key, HlcTimestamp atOrBelow)
    {
        MvccKey.Encode(_target, key, atOrBelow);
        cursor.SeekAtOrAfter(_target.Written);
    }

    private bool InKey(IOrderedCursor cursor) => cursor.IsValid && cursor.Key.StartsWith(_prefix.Written);

    private void Add(IOrderedCursor cursor, Key key)
    {
        var value = MvccValue.Decode(MvccKey.TimestampOf(cursor.Key), cursor.Value);
        Versions.Add(new(key, value.Timestamp, value.IsTombstone, value.Bytes));
        _changes += value.Timestamp > after ? 1 : 0;
        _bytes += key.Length + value.Bytes.Length;
    }
}
