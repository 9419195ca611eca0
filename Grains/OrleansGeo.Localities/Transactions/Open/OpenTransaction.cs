namespace OrleansGeo.Localities;

/// <summary>A row that an open transaction has read.</summary>
/// <param name="Table">Its table.</param>
/// <param name="Key">Its key, as the user sees it.</param>
/// <param name="Version">The version found; zero when there was no row.</param>
internal sealed record ReadRow(string Table, ImmutableArray<Datum> Key, HlcTimestamp Version)
{
    /// <summary>The row is stored, but the transaction does not see it.</summary>
    public bool IsExpired { get; init; }
}

/// <summary>A row that an open transaction is going to write.</summary>
/// <param name="Table">Its table.</param>
/// <param name="Key">Its key, as the user sees it.</param>
/// <param name="Value">The encoded row; null when it is deleted.</param>
/// <param name="Order">Rows are answered in the order in which they were first written.</param>
internal sealed record WrittenRow(TableInfo Table, ImmutableArray<Datum> Key, byte[]? Value, int Order)
{
    /// <summary>This is the row's entry in an index, which is not shown to users.</summary>
    public bool IsEntry { get; init; }

    /// <summary>This removes an expired row that was in the way of a write, which is not shown to users.</summary>
    public bool IsExpired { get; init; }
}

/// <summary>
/// The reads and the pending writes of an open transaction. It locks nothing in any range. Its reads are checked again at the commit, and
/// no other request has to wait for it before. Pure.
/// </summary>
internal sealed class OpenTransaction(TransactionHandle handle, string database, TransactionBegin begin)
{
    /// <summary>Test builds only: versions above the transaction's timestamp are ignored, even those that existed when it began.</summary>
    public const string BugTrustsClocks = "transactions.trusts-clocks";

    // The savepoints of a transaction may hold several times the bytes that it may write, but not more than this.
    private const long SavepointBytesMax = 4L * GeoLimits.TransactionBytesMax;

    // The size of an entry in a dictionary or list, with its share of the unused capacity, and of the object to which it refers.
    private const int EntryBytes = 96;

    private readonly Dictionary<Key, ReadRow> _rows = [];
    private readonly List<KeySpan> _spans = [];
    private readonly List<(KeySpan Span, HlcTimestamp UpTo)> _spansRead = [];
    private readonly Dictionary<Key, HlcTimestamp> _keysRead = [];
    private long _readBytes;

    private readonly List<(string Name, ImmutableSortedDictionary<Key, WrittenRow> Writes)> _savepoints = [];

    public TransactionHandle Handle => handle;

    public string Database => database;

    /// <summary>True once a commit had an unknown outcome. A later commit that fails does not show what happened to that one.</summary>
    public bool IsInDoubt { get; set; }

    public bool IsStrict => begin.Isolation == TransactionIsolation.Strict;

    public bool IsReadOnly => begin.ReadOnly || begin.AsOf is not null;

    /// <summary>The timestamp at which the user wants it to read; null when it chooses one.</summary>
    public HlcTimestamp? AsOf => begin.AsOf;

    /// <summary>How long it may be idle before it ends.</summary>
    public TimeSpan IdleTimeout { get; } = begin.IdleTimeout ?? GeoLimits.IdleTimeoutDefault;

    /// <summary>The timestamp at which all reads are valid; null before the first read.</summary>
    public HlcTimestamp? ReadAt { get; set; }

    /// <summary>The time at which the first of the rows that it has seen expires. Its reads are valid only below that.</summary>
    public HlcTimestamp ExpiresAt { get; private set; } = HlcTimestamp.Max;

    /// <summary>The key that expires at <see cref="ExpiresAt"/>.</summary>
    public Key? FirstToExpire { get; private set; }

    /// <summary>The expired rows that the current step has met, if that step writes; else null.</summary>
    public SortedDictionary<Key, FoundValue>? ExpiredInStep { get; set; }

    /// <summary>The rows that it has read, whether they exist or not.</summary>
    public IReadOnlyDictionary<Key, ReadRow> Rows => _rows;

    /// <summary>The spans of which it has read every row; <see cref="AddSpan"/> adds one.</summary>
    public List<KeySpan> Spans => _spans;

    /// <summary>The number of spans that a read is compared with, one after the other. Reads of single keys add none.</summary>
    public int SpansSearched => _spansRead.Count;

    /// <summary>The tables that it uses, each as it was when the transaction first used it.</summary>
    public RequestSchemaVersions Tables { get; } = new();

    /// <summary>The rows that it is going to write.</summary>
    public ImmutableSortedDictionary<Key, WrittenRow> Writes { get; set; } = ImmutableSortedDictionary<Key, WrittenRow>.Empty;

    /// <summary>The estimated memory of all its keys and values. Savepoints count as if they shared nothing.</summary>
    public long Bytes => _readBytes + HeapBytesOf(Writes) + _savepoints.Sum(static savepoint => HeapBytesOf(savepoint.Writes));

    /// <summary>Returns the bytes of keys and values.</summary>
    public static long BytesOf(IEnumerable<KeyValuePair<Key, WrittenRow>> writes) =>
        writes.Sum(row => (long)row.Key.Length + (row.Value.Value?.Length ?? 0));

    /// <summary>Adds a row that was read; the version that was found first stays.</summary>
    public void AddRow(Key key, ReadRow row)
    {
        if (_rows.TryAdd(key, row))
        {
            _readBytes += EntryBytes + HeapSize.Of(key) + HeapSize.Of(row.Key);
        }
    }

    /// <summary>Records that the transaction depends on a row being alive.</summary>
    public void NoteExpiry(Key key, HlcTimestamp expiresAt)
    {
        if (expiresAt < ExpiresAt)
        {
            (ExpiresAt, FirstToExpire) = (expiresAt, key);
        }
    }

    /// <summary>Adds a span of which every row was read.</summary>
    public void AddSpan(KeySpan span)
    {
        _spans.Add(span);
        _readBytes += EntryBytes + HeapSize.Of(span.Start) + HeapSize.Of(span.End);
    }

    /// <summary>
    /// Returns the timestamp above which the transaction can ignore versions in a span. They were written after it first read there, so its
    /// own timestamp does not have to move up to them. The maximum timestamp if it has not read there yet.
    /// </summary>
    public HlcTimestamp IgnoredAbove(KeySpan span)
    {
        if (PlantedBug.Is(BugTrustsClocks))
        {
            return HlcTimestamp.Zero;
        }

        foreach (var (seen, upTo) in _spansRead)
        {
            if (seen.Contains(span))
            {
                return upTo;
            }
        }

        return HlcTimestamp.Max;
    }

    /// <summary>Returns the same for one key.</summary>
    public HlcTimestamp IgnoredAbove(Key key) =>
        _keysRead.TryGetValue(key, out var upTo) && !PlantedBug.Is(BugTrustsClocks) ? upTo : IgnoredAbove(KeySpan.Of(key));

    /// <summary>
    /// Records that a part of a range was read. Everything that was acknowledged there before is at or below a timestamp.
    /// </summary>
    public void NoteRead(KeySpan span, HlcTimestamp upTo)
    {
        if (!span.IsEmpty && IgnoredAbove(span) == HlcTimestamp.Max)
        {
            _spansRead.Add((span, upTo));
            _readBytes += EntryBytes + HeapSize.Of(span.Start) + HeapSize.Of(span.End);
        }
    }

    /// <summary>
    /// Records the same for one key. This is needed where intents leave no span that could be recorded; there may be many such keys.
    /// </summary>
    public void NoteRead(Key key, HlcTimestamp upTo)
    {
        if (IgnoredAbove(key) == HlcTimestamp.Max && _keysRead.TryAdd(key, upTo))
        {
            _readBytes += EntryBytes + HeapSize.Of(key);
        }
    }

    /// <summary>
    /// Makes a savepoint of the writes so far. Returns false when there are too many savepoints, or they hold too many bytes.
    /// </summary>
    public bool TryAddSavepoint(string name)
    {
        _savepoints.RemoveAll(savepoint => string.Equals(savepoint.Name, name, StringComparison.Ordinal));
        if (_savepoints.Count >= GeoLimits.SavepointsMax || SavepointBytes() + BytesOf(Writes) > SavepointBytesMax)
        {
            return false;
        }

        _savepoints.Add((name, Writes));
        return true;
    }

    /// <summary>
    /// Undoes the writes since a savepoint, and removes the savepoints made since. Returns false when there is no such savepoint.
    /// </summary>
    public bool TryRollBackTo(string name)
    {
        var place = _savepoints.FindIndex(savepoint => string.Equals(savepoint.Name, name, StringComparison.Ordinal));
        if (place < 0)
        {
            return false;
        }

        Writes = _savepoints[place].Writes;
        _savepoints.RemoveRange(place + 1, _savepoints.Count - place - 1);
        return true;
    }

    /// <summary>
    /// Returns the stored rows of a span with the transaction's own writes applied. Written rows have version zero: they have none yet.
    /// </summary>
    /// <param name="stored">The stored rows.</param>
    /// <param name="covered">The span of which these are all rows.</param>
    /// <param name="descending">Rows come in reverse key order.</param>
    public ImmutableArray<FoundValue> Overlay(ImmutableArray<FoundValue> stored, KeySpan covered, bool descending)
    {
        var written = Writes.Where(write => covered.Contains(write.Key)).ToDictionary();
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
        Writes.TryGetValue(found.Key, out var write) ? new(found.Key, HlcTimestamp.Zero, write.Value) : found;

    /// <summary>
    /// Returns the plan of the commit: it writes the rows that the transaction changes, and checks that every row it has read is unchanged.
    /// </summary>
    public WritePlan Plan()
    {
        var writes = Writes.Where(pair => pair.Value.Value is not null
                || (Rows.TryGetValue(pair.Key, out var read) ? read.Version > HlcTimestamp.Zero : pair.Value.IsEntry))
            .OrderBy(pair => pair.Value.Order)
            .Select(pair => pair.Value.Value is { } value ? new KeyWrite(WriteKind.Put, pair.Key, value, Precondition.None)
                : pair.Value.IsEntry ? KeyWrite.Nothing(pair.Key)
                : new KeyWrite(WriteKind.Delete, pair.Key, default, Precondition.None));
        var checks = Rows.OrderBy(pair => pair.Key).Select(pair => KeyCheck.AsFound(pair.Key, pair.Value.Version));
        return new([.. writes], [.. checks]);
    }

    private static long HeapBytesOf(IEnumerable<KeyValuePair<Key, WrittenRow>> writes) => writes.Sum(static row =>
        EntryBytes + HeapSize.Of(row.Key) + HeapSize.Of(row.Value.Key) + HeapSize.Of(row.Value.Value));

    private long SavepointBytes() => _savepoints.Sum(savepoint => BytesOf(savepoint.Writes));

    /// <summary>Returns the spans that it has read, without the rows that it has also read on their own and writes.</summary>
    public IEnumerable<KeySpan> SpansWithout(IReadOnlyCollection<Key> written)
    {
        foreach (var span in Spans)
        {
            var start = span.Start;
            foreach (var key in written.Where(key => Rows.ContainsKey(key) && span.Contains(key)).Order())
            {
                yield return new(start, key);
                start = key.Successor;
            }

            yield return new(start, span.End);
        }
    }

    /// <summary>Releases all reads and writes, because the transaction has ended.</summary>
    public void Clear()
    {
        _rows.Clear();
        _rows.TrimExcess();
        _spans.Clear();
        _spans.TrimExcess();
        _spansRead.Clear();
        _spansRead.TrimExcess();
        _keysRead.Clear();
        _keysRead.TrimExcess();
        Writes = Writes.Clear();
        _savepoints.Clear();
        _readBytes = 0;
    }
}
