using System.Collections;

namespace OrleansGeo.Localities;

/// <summary>A row that an open transaction is going to write.</summary>
/// <param name="Table">Its table.</param>
/// <param name="Key">Its key, as the user sees it.</param>
/// <param name="Value">The encoded row; null when it is deleted.</param>
/// <param name="Order">Rows are answered in the order in which they were first written.</param>
internal sealed record WrittenRow(TableDescriptor Table, ImmutableArray<Datum> Key, byte[]? Value, int Order)
{
    /// <summary>This is the row's entry in an index, which is not shown to users.</summary>
    public bool IsEntry { get; init; }

    /// <summary>The entry is not stored. If it is removed again, its key is not written, and so reaches no disk of its region.</summary>
    public bool IsNewEntry { get; init; }

    /// <summary>The row is not deleted, but has got another region.</summary>
    public bool HasMovedAway { get; init; }

    /// <summary>This removes an expired row that was in the way of a write, which is not shown to users.</summary>
    public bool IsExpired { get; init; }

    /// <summary>Only the action of a foreign key or a trigger has written the row, which is not shown to users.</summary>
    public bool IsCascaded { get; init; }

    /// <summary>The row has only moved with its parent, and its value has the <see cref="RowStamp"/> of its earlier version.</summary>
    public bool KeepsStamp { get; init; }
}

/// <summary>
/// The pending writes of an open transaction, in the order of their stored keys. It is immutable, so a savepoint is a reference to it. No
/// change and no total takes time in proportion to its size.
/// </summary>
internal sealed class WriteBuffer : IEnumerable<KeyValuePair<Key, WrittenRow>>
{
    private static readonly Comparer<KeyValuePair<Key, WrittenRow>> s_byKey =
        Comparer<KeyValuePair<Key, WrittenRow>>.Create(static (a, b) => a.Key.CompareTo(b.Key));

    private readonly ImmutableList<KeyValuePair<Key, WrittenRow>> _writes;

    private WriteBuffer(ImmutableList<KeyValuePair<Key, WrittenRow>> writes) => _writes = writes;

    public static WriteBuffer Empty { get; } = new([]);

    /// <summary>The number of keys, also of index entries.</summary>
    public int Count => _writes.Count;

    /// <summary>The number of rows that the user writes.</summary>
    public int Rows { get; private init; }

    /// <summary>The length of all keys and values.</summary>
    public long Bytes { get; private init; }

    /// <summary>The estimated memory.</summary>
    public long HeapBytes { get; private init; }

    /// <summary>The estimated memory of all writes that later ones have replaced. Earlier buffers may still hold them.</summary>
    public long ReplacedHeapBytes { get; private init; }

    /// <summary>An <see cref="WrittenRow.Order"/> above all others.</summary>
    public int NextOrder { get; private init; }

    /// <summary>The writes for which foreign keys are still to be enforced. A transaction that has some must not commit.</summary>
    public ImmutableList<UncheckedWrite> Unchecked => OpenChecks.Unchecked;

    /// <summary>The checks of foreign keys that wait for the commit. They are here so that they are undone with the writes.</summary>
    public DeferredChecks Deferred => OpenChecks.Deferred;

    // One field for both, because every write makes a buffer.
    private Checks OpenChecks { get; set; } = Checks.None;

    /// <summary>Returns the write of a key; null if there is none.</summary>
    public WrittenRow? Find(Key key) => PositionOf(key) is >= 0 and var position ? _writes[position].Value : null;

    public bool ContainsKey(Key key) => PositionOf(key) >= 0;

    /// <summary>Adds or replaces the write of a key.</summary>
    public WriteBuffer With(Key key, WrittenRow row)
    {
        var position = PositionOf(key);
        var (added, removed) = (SizeOf(key, row), position < 0 ? default : SizeOf(key, _writes[position].Value));
        return new(position < 0 ? _writes.Insert(~position, new(key, row)) : _writes.SetItem(position, new(key, row)))
        {
            Rows = Rows + added.Rows - removed.Rows,
            Bytes = Bytes + added.Bytes - removed.Bytes,
            HeapBytes = HeapBytes + added.HeapBytes - removed.HeapBytes,
            ReplacedHeapBytes = ReplacedHeapBytes + removed.HeapBytes,
            NextOrder = Math.Max(NextOrder, row.Order + 1),
            OpenChecks = OpenChecks,
        };
    }

    /// <summary>Removes the writes of some keys. Only this takes time in proportion to its size.</summary>
    public WriteBuffer Without(Func<Key, bool> isRemoved)
    {
        var removed = _writes.Where(write => isRemoved(write.Key)).Select(static write => SizeOf(write.Key, write.Value)).ToList();
        var heapBytes = removed.Sum(static one => one.HeapBytes);
        return new([.. _writes.Where(write => !isRemoved(write.Key))])
        {
            Rows = Rows - removed.Sum(static one => one.Rows),
            Bytes = Bytes - removed.Sum(static one => one.Bytes),
            HeapBytes = HeapBytes - heapBytes,
            ReplacedHeapBytes = ReplacedHeapBytes + heapBytes,
            NextOrder = NextOrder,
            OpenChecks = OpenChecks,
        };
    }

    /// <summary>Replaces <see cref="Unchecked"/>.</summary>
    public WriteBuffer With(ImmutableList<UncheckedWrite> writes) => With(new Checks(writes, Deferred));

    /// <summary>Replaces <see cref="Deferred"/>.</summary>
    public WriteBuffer With(DeferredChecks deferred) => ReferenceEquals(deferred, Deferred) ? this : With(new Checks(Unchecked, deferred));

    /// <summary>Returns the writes in a span, in ascending order.</summary>
    public IEnumerable<KeyValuePair<Key, WrittenRow>> In(KeySpan span)
    {
        for (var i = FirstFrom(span.Start); i < _writes.Count && _writes[i] is var write && write.Key < span.End; i++)
        {
            yield return write;
        }
    }

    /// <summary>Returns the number of writes in a span.</summary>
    public int CountIn(KeySpan span) => FirstFrom(span.End) - FirstFrom(span.Start);

    /// <summary>Returns the key at which a scan of a span has passed so many writes; null if the span has no more than these.</summary>
    public Key? BoundAfter(KeySpan span, int count, bool descending)
    {
        var (first, end) = (FirstFrom(span.Start), FirstFrom(span.End));
        return end - first > count ? _writes[descending ? end - count : first + count].Key : null;
    }

    /// <summary>
    /// Returns the stored rows of a span with these writes applied. Written rows have version zero: they have none yet.
    /// </summary>
    /// <param name="stored">The stored rows.</param>
    /// <param name="covered">The span of which these are all rows.</param>
    /// <param name="descending">Rows come in reverse key order.</param>
    public ImmutableArray<FoundValue> Overlay(ImmutableArray<FoundValue> stored, KeySpan covered, bool descending)
    {
        var written = In(covered).ToDictionary();
        if (written.Count == 0)
        {
            return stored;
        }

        var rows = stored.Where(row => !written.ContainsKey(row.Key))
            .Concat(written.Where(write => write.Value.Value is not null)
                .Select(write => new FoundValue(write.Key, HlcTimestamp.Zero, write.Value.Value)));
        return [.. descending ? rows.OrderByDescending(row => row.Key) : rows.OrderBy(row => row.Key)];
    }

    /// <summary>Returns a stored row as the transaction sees it.</summary>
    public FoundValue Seen(FoundValue found) =>
        Find(found.Key) is { } write ? new(found.Key, HlcTimestamp.Zero, write.Value) : found;

    public IEnumerator<KeyValuePair<Key, WrittenRow>> GetEnumerator() => _writes.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private static (int Rows, long Bytes, long HeapBytes) SizeOf(Key key, WrittenRow row) => (
        row.IsEntry || row.IsExpired ? 0 : 1,
        key.Length + (row.Value?.Length ?? 0),
        HeapSize.EntryBytes + HeapSize.Of(key) + HeapSize.Of(row.Key) + HeapSize.Of(row.Value));

    private WriteBuffer With(Checks checks)
    {
        var copy = (WriteBuffer)MemberwiseClone();
        copy.OpenChecks = checks;
        return copy;
    }

    private int FirstFrom(Key key) => PositionOf(key) is var position && position < 0 ? ~position : position;

    private int PositionOf(Key key) => _writes.BinarySearch(new(key, null!), s_byKey);

    private sealed record Checks(ImmutableList<UncheckedWrite> Unchecked, DeferredChecks Deferred)
    {
        public static Checks None { get; } = new([], DeferredChecks.None);
    }
}
