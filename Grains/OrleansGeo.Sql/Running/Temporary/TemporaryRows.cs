namespace OrleansGeo.Sql.Running;

/// <summary>
/// The rows, index entries and sequence counters of one temporary table, in the order of their keys.
/// <para>
/// A write adds a version. The end of its transaction only records whether the new versions count, so it needs no disk and cannot fail.
/// A page drops the versions that no reader needs when it is next used. Every read sees all committed versions, whatever its timestamp,
/// because only one session writes.
/// </para>
/// </summary>
internal sealed class TemporaryRows
{
    private const long PageBytesMax = 64 << 10;
    private const int PagesPerScanMax = 16;

    private static readonly Comparer<TemporaryPage> s_byFirst = Comparer<TemporaryPage>.Create(static (a, b) => a.First.CompareTo(b.First));

    private readonly TemporaryPages _cache;
    private readonly List<TemporaryPage> _pages;
    private readonly List<(HlcTimestamp After, HlcTimestamp UpTo)> _rolledBack = [];
    private readonly List<TemporaryPage> _written = [];
    private HlcTimestamp _ended = Permanent;
    private HlcTimestamp _newest = Permanent;

    public TemporaryRows(TemporaryPages cache) => (_cache, _pages) = (cache, [cache.Add(Key.Min, [])]);

    /// <summary>The version of a write that no rollback undoes.</summary>
    public static HlcTimestamp Permanent { get; } = new(1);

    /// <summary>True if it has versions of a transaction that has not ended.</summary>
    public bool HasUncommitted => _newest > _ended;

    /// <summary>Returns a key with the value that a reader sees at a timestamp.</summary>
    public FoundValue Get(Key key, HlcTimestamp at)
    {
        var rows = RowsOf(_pages[PositionOf(key)]);
        var index = IndexOf(rows, key);
        return (index < rows.Count && rows[index].Key == key ? Visible(rows[index], at) : null) ?? new(key, HlcTimestamp.Zero, null);
    }

    /// <summary>Returns the first rows of a span at a timestamp, and the part of the span that is left.</summary>
    public (ImmutableArray<FoundValue> Rows, KeySpan? Resume) Scan(
        KeySpan span, HlcTimestamp at, bool descending, int rowsMax, int bytesMax)
    {
        var (found, bytes) = (ImmutableArray.CreateBuilder<FoundValue>(), 0L);
        for (var pages = 0; !span.IsEmpty && pages < PagesPerScanMax; pages++)
        {
            var position = PositionOf(descending ? span.End : span.Start);
            position -= descending && _pages[position].First == span.End ? 1 : 0;
            var (part, rows) = (span.Intersect(SpanAt(position)), RowsOf(_pages[position]));
            var (first, end) = (IndexOf(rows, part.Start), IndexOf(rows, part.End));
            for (var i = 0; i < end - first; i++)
            {
                var row = rows[descending ? end - 1 - i : first + i];
                if (found.Count > 0 && (found.Count >= rowsMax || bytes >= bytesMax))
                {
                    return (found.DrainToImmutable(), descending ? span with { End = row.Key.Successor } : span with { Start = row.Key });
                }

                if (Visible(row, at) is { } visible)
                {
                    found.Add(visible);
                    bytes += visible.Key.Length + visible.Value!.Length;
                }
            }

            RemoveIfEmpty(position);
            span = descending ? span with { End = part.Start } : span with { Start = part.End };
        }

        return (found.DrainToImmutable(), span.IsEmpty ? null : span);
    }

    /// <summary>Returns the number of keys in the pages that have a span.</summary>
    public long Estimate(KeySpan span) => _pages.Where((_, i) => SpanAt(i).Overlaps(span)).Sum(static page => (long)page.Count);

    /// <summary>Writes a key, or with null deletes it. The version must be the newest of the key, or <see cref="Permanent"/>.</summary>
    public void Put(Key key, byte[]? value, HlcTimestamp version)
    {
        var position = PositionOf(key);
        var (page, rows) = (_pages[position], RowsOf(_pages[position]));
        _cache.BeginChange(page);
        var index = IndexOf(rows, key);
        var older = index < rows.Count && rows[index].Key == key ? rows[index] : null;
        var row = new TemporaryRow(key, version, value, version == Permanent ? null : older);
        if (older is null)
        {
            rows.Insert(index, row);
        }
        else
        {
            rows[index] = row;
        }

        if (page.Newest <= _ended && version > _ended)
        {
            _written.Add(page);
        }

        (page.Newest, _newest) = (HlcTimestamp.Later(page.Newest, version), HlcTimestamp.Later(_newest, version));
        _cache.Resize(page, page.Bytes + row.Bytes - (older?.Bytes ?? 0));
        if (page.Bytes > PageBytesMax && rows.Count > 1)
        {
            // Ascending keys leave full pages behind.
            Split(position, index == rows.Count - 1 ? index : rows.Count / 2);
        }
    }

    /// <summary>Makes the uncommitted versions count, or discards them.</summary>
    public void EndTransaction(bool isCommitted)
    {
        var discards = !isCommitted && HasUncommitted;
        if (discards)
        {
            _rolledBack.Add((_ended, _newest));
        }

        _ended = _newest;
        foreach (var page in _written.Where(static page => page.Rows is not null))
        {
            Prune(page);
            RemoveIfEmpty(PositionOf(page.First));
        }

        // Only the file can still have discarded versions.
        if (discards && _written.TrueForAll(static page => page.Stored is null))
        {
            _rolledBack.RemoveAt(_rolledBack.Count - 1);
        }

        _written.Clear();
    }

    /// <summary>Removes the pages that have no key in some spans.</summary>
    public void KeepOnly(KeySpan[] spans)
    {
        var unused = _pages.Where((_, i) => i > 0 && !Array.Exists(spans, SpanAt(i).Overlaps)).ToList();
        unused.ForEach(_cache.Remove);
        _pages.RemoveAll(unused.ToHashSet().Contains);
    }

    /// <summary>Removes all pages. Later calls fail.</summary>
    public void Drop()
    {
        _pages.ForEach(_cache.Remove);
        _pages.Clear();
    }

    // Returns the index of the first row at or after a key.
    private static int IndexOf(List<TemporaryRow> rows, Key key)
    {
        var (low, high) = (0, rows.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = rows[middle].Key < key ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    private int PositionOf(Key key)
    {
        SqlErrors.ThrowIf(_pages.Count == 0 ? TemporaryRoutes.Unreachable : null);
        var position = _pages.BinarySearch(new(key), s_byFirst);
        return position < 0 ? ~position - 1 : position;
    }

    private KeySpan SpanAt(int position) => new(_pages[position].First, position + 1 < _pages.Count ? _pages[position + 1].First : Key.Max);

    private List<TemporaryRow> RowsOf(TemporaryPage page)
    {
        var rows = _cache.Load(page);
        Prune(page);
        return rows;
    }

    // The copy in the file need not change, because it is pruned again whenever it is loaded.
    private void Prune(TemporaryPage page)
    {
        if (page.PrunedUpTo < HlcTimestamp.Earlier(_ended, page.Newest))
        {
            TemporaryRow[] needed = [.. page.Rows!.Select(Needed).OfType<TemporaryRow>()];
            page.Rows!.Clear();
            page.Rows.AddRange(needed);
            _cache.Resize(page, needed.Sum(static row => row.Bytes));
        }

        page.PrunedUpTo = _ended;
    }

    // The page of an uncommitted version was pruned before that was written.
    private TemporaryRow? Needed(TemporaryRow? row)
    {
        while (row is { Version: var version } && _rolledBack.Exists(one => one.After < version && version <= one.UpTo))
        {
            row = row.Older;
        }

        return row is null || row.Version > _ended ? row
            : row.Value is null ? null
            : row.Older is null ? row
            : new(row.Key, row.Version, row.Value, Older: null);
    }

    private FoundValue? Visible(TemporaryRow? row, HlcTimestamp at)
    {
        while (row is not null && row.Version > at && row.Version > _ended)
        {
            row = row.Older;
        }

        return row is { Value: not null } ? new(row.Key, row.Version, row.Value) : null;
    }

    private void Split(int position, int index)
    {
        var (left, rows) = (_pages[position], _pages[position].Rows!);
        var right = _cache.Add(rows[index].Key, rows[index..]);
        (right.Newest, right.PrunedUpTo) = (left.Newest, left.PrunedUpTo);
        rows.RemoveRange(index, rows.Count - index);
        _cache.Resize(left, left.Bytes - right.Bytes);
        _pages.Insert(position + 1, right);
        _written.AddRange(right.Newest > _ended ? [right] : []);
    }

    private void RemoveIfEmpty(int position)
    {
        if (position > 0 && _pages[position].Count == 0)
        {
            _cache.Remove(_pages[position]);
            _pages.RemoveAt(position);
        }
    }
}
