namespace OrleansGeo.Localities;

/// <summary>A row that an open transaction has read.</summary>
/// <param name="Table">Its table.</param>
/// <param name="Key">Its key, as the user sees it.</param>
/// <param name="Version">The version found; zero when there was no row.</param>
internal sealed record ReadRow(string Table, ImmutableArray<Datum> Key, HlcTimestamp Version)
{
    /// <summary>The row is stored, but the transaction does not see it.</summary>
    public bool IsExpired { get; init; }

    /// <summary>The key was not read. The commit writes it, and fails if it has a row.</summary>
    public bool IsAssumed { get; init; }

    /// <summary>The key was read before the transaction, and is never refreshed; see <see cref="GuardedTransaction"/>.</summary>
    public bool IsGuard { get; init; }

    /// <summary>The stored row, if the transaction keeps it.</summary>
    public byte[]? Value { get; init; }
}

/// <summary>The writes of an open transaction at one moment, the number of parents that they require, and its changed objects.</summary>
internal readonly record struct WriteMark(
    WriteBuffer Writes, int Parents, ImmutableSortedDictionary<long, TableInfo> Definitions, DatabaseEdits Databases)
{
    /// <summary>The searches for children on which the writes rely.</summary>
    public ImmutableList<AbsentChildren> ChildSearches { get; init; } = [];

    /// <inheritdoc cref="OpenTransaction.Truncated"/>
    public ImmutableHashSet<long> Truncated { get; init; } = [];
}

/// <summary>
/// The reads and the pending writes of an open transaction. Its reads are checked again at the commit. No other request has to wait for it
/// before, unless a <see cref="LockingTransaction"/> takes locks for it. Pure.
/// </summary>
internal sealed class OpenTransaction(TransactionHandle handle, string database, TransactionBegin begin)
{
    /// <summary>Test builds only: versions above the transaction's timestamp are ignored, even those that existed when it began.</summary>
    public const string BugTrustsClocks = "transactions.trusts-clocks";

    /// <summary>Test builds only: a key that was assumed to be free is not checked if the transaction deletes its row again.</summary>
    public const string BugTrustsAssumed = "transactions.trusts-assumed";

    private readonly Dictionary<Key, ReadRow> _rows = [];
    private readonly List<(KeySpan Span, HlcTimestamp UpTo)> _spansRead = [];
    private readonly Dictionary<Key, HlcTimestamp> _keysRead = [];
    private readonly HashSet<Key> _locked = [];
    private readonly HashSet<Key> _released = [];

    // Null unless the rows that it keeps may be outdated. It then has the keys that were read since.
    private HashSet<Key>? _readAgain;
    private long _readBytes;
    private long _keptBytes;

    public TransactionHandle Handle => handle;

    public string Database => database;

    public TransactionLimits Limits { get; init; } = TransactionLimits.OfSteps;

    /// <summary>
    /// Whether keys of new rows and new unique values are taken as free, which saves their reads. Only for a caller that can execute the
    /// transaction again, and that reports nothing unless it has committed.
    /// </summary>
    public bool MayAssume { get; init; }

    public bool HasAssumed { get; private set; }

    /// <summary>True while a statement that fits into memory must stay there, although a large write would be faster.</summary>
    public bool DeclinesLargeWrites { get; set; }

    /// <summary>True if it has reads that no refresh can check, so that its timestamp cannot move.</summary>
    public bool HasUnlistedReads { get; set; }

    /// <summary>True once a commit had an unknown outcome. A later commit that fails does not show what happened to that one.</summary>
    public bool IsInDoubt { get; set; }

    /// <summary>The key without a row beside which its commit is recorded; null for the first written key.</summary>
    public Key? Anchor { get; set; }

    public bool IsStrict => begin.Isolation == TransactionIsolation.Strict;

    public bool IsReadOnly => begin.ReadOnly || begin.AsOf is not null;

    /// <summary>The timestamp at which the user wants it to read; null when it chooses one.</summary>
    public HlcTimestamp? AsOf => begin.AsOf;

    /// <summary>How long it may be idle before it ends.</summary>
    public TimeSpan IdleTimeout { get; } = begin.IdleTimeout ?? GeoLimits.IdleTimeoutDefault;

    /// <summary>The timestamp at which all reads are valid; null before the first read.</summary>
    public HlcTimestamp? ReadAt { get; set; }

    /// <summary>The partitions in which it ignores all newer versions, or null; see <see cref="SnapshotTimestamps"/>.</summary>
    public IReadOnlySet<long>? Pinned { get; set; }

    /// <summary>The tables that its block has truncated.</summary>
    public ImmutableHashSet<long> Truncated { get; set; } = [];

    /// <summary>True if its conflicts have the facts of SQL about the other transaction.</summary>
    public bool NamesWriters { get; init; }

    /// <summary>The time at which the first of the rows that it has seen expires. Its reads are valid only below that.</summary>
    public HlcTimestamp ExpiresAt { get; set; } = HlcTimestamp.Max;

    /// <summary>The key that expires at <see cref="ExpiresAt"/>.</summary>
    public Key? FirstToExpire { get; set; }

    /// <summary>The expired rows that the current step has met, if that step writes; else null.</summary>
    public SortedDictionary<Key, FoundValue>? ExpiredInStep { get; set; }

    /// <summary>The rows that it has read, whether they exist or not.</summary>
    public IReadOnlyDictionary<Key, ReadRow> Rows => _rows;

    /// <summary>The rows among them that are locked. They are not refreshed, so the commit must compare their versions.</summary>
    public IReadOnlySet<Key> LockedRows => _locked;

    /// <summary>True if a move of its timestamp needs a refresh.</summary>
    public bool HasReadsToRefresh => _rows.Count > _locked.Count - _released.Count || Spans.All.Count > 0;

    /// <summary>The reads of the running statement, if they may be taken back; else null.</summary>
    public StatementReads? Statement { get; set; }

    /// <summary>The spans of which it has read every row; <see cref="AddSpan"/> adds one.</summary>
    public ScannedSpans Spans { get; private set; } = new();

    /// <summary>The number of answers to its scans.</summary>
    public int Scans { get; private set; }

    /// <summary>The rows and index entries in these answers.</summary>
    public long ScannedRows { get; private set; }

    /// <summary>The number of spans that a read is compared with, one after the other. Reads of single keys add none.</summary>
    public int SpansSearched => _spansRead.Count;

    /// <summary>The tables that it uses, each as it was when the transaction first used it.</summary>
    public RequestSchemaVersions Tables { get; init; } = new();

    /// <summary>The rows that it is going to write.</summary>
    public WriteBuffer Writes { get; set; } = WriteBuffer.Empty;

    /// <summary>The tables that it has created, changed or dropped, by their ids. A dropped one has its kept name.</summary>
    public ImmutableSortedDictionary<long, TableInfo> Definitions { get; set; } = ImmutableSortedDictionary<long, TableInfo>.Empty;

    /// <summary>The schemas and settings of databases that it has changed.</summary>
    public DatabaseEdits Databases { get; set; } = DatabaseEdits.None;

    /// <summary>The catalog with its <see cref="Definitions"/>; null until its first change of the schema.</summary>
    public ICatalogDraft? Draft { get; set; }

    /// <summary>Returns the reason why it must not commit, or null. It is asked when its writes can no longer be missed.</summary>
    public Func<RequestState, Task<GeoError?>>? Fence { get; set; }

    /// <summary>The parents of the rows that it writes.</summary>
    public RequiredParents Parents { get; private set; } = new();

    /// <summary>The searches for children that are not among its <see cref="Spans"/>.</summary>
    public ImmutableList<AbsentChildren> ChildSearches { get; set; } = [];

    /// <summary>Null unless a statement runs whose foreign keys take locks.</summary>
    public LockingTransaction? Locks { get; set; }

    /// <summary>True if one request runs and commits it. The locks of that request then hold its parents.</summary>
    public bool EndsWithRequest { get; set; }

    /// <summary>The <see cref="RowStamp"/> of all rows that it writes; null until a statement has shown it.</summary>
    public uint? Stamp { get; set; }

    /// <summary>Null unless it both takes random keys as free and answers its client before the commit.</summary>
    public RandomKeys? RandomKeys { get; set; }

    /// <summary>Null unless it reads at a timestamp that newer versions do not move, and takes no locks before its commit.</summary>
    public NearbyReads? Nearby { get; set; }

    /// <summary>A merge into a row that must exist. A transaction that has one reads and writes nothing else.</summary>
    public KeyWrite? Patch { get; set; }

    /// <summary>The estimated memory of all its keys and values.</summary>
    public long Bytes => _readBytes + Parents.Bytes + Writes.HeapBytes + Writes.Deferred.Bytes + (RandomKeys?.Bytes ?? 0)
        + (Savepoints.Count == 0 ? 0 : SavepointBytes());

    /// <summary>The oldest first. Each has the number of locks that the transaction had kept.</summary>
    public List<(string Name, WriteMark Mark, int Locks)> Savepoints { get; } = [];

    /// <summary>The moment to which <see cref="ReturnTo"/> can return.</summary>
    public WriteMark Mark => new(Writes, Parents.Count, Definitions, Databases) { ChildSearches = ChildSearches, Truncated = Truncated };

    /// <summary>Undoes the writes since a moment. The reads stay.</summary>
    public void ReturnTo(WriteMark mark)
    {
        (Writes, Definitions, Databases, ChildSearches) = (mark.Writes, mark.Definitions, mark.Databases, mark.ChildSearches);
        Truncated = mark.Truncated;
        Parents.KeepFirst(mark.Parents);
    }

    /// <summary>Adds a row that was read; the version that was found first stays.</summary>
    public void AddRow(Key key, ReadRow row, byte[]? value = null)
    {
        _readAgain?.Add(key);
        var kept = _keptBytes + value?.Length <= Limits.KeptBytesMax ? value : null;
        if (_rows.TryAdd(key, kept is null ? row : row with { Value = kept }))
        {
            _keptBytes += kept?.Length ?? 0;
            _readBytes += HeapSize.EntryBytes + HeapSize.Of(key) + HeapSize.Of(row.Key) + HeapSize.Of(kept);
            Statement?.NoteAdded(key);
        }
    }

    /// <summary>Notes that rows were used for the present purpose of the statement, also those that were read before.</summary>
    public void NoteUsed(IEnumerable<FoundValue> rows)
    {
        foreach (var found in Statement is null ? [] : rows)
        {
            Statement!.NoteUsed(found.Key);
            if (Tables.HasExpiry && !_rows[found.Key].IsExpired)
            {
                NoteExpiry(found);
            }
        }
    }

    /// <summary>Sets the version of a row that was read before it had one.</summary>
    public void SetVersion(Key key, HlcTimestamp version) => _rows[key] = _rows[key] with { Version = version };

    /// <summary>Removes a row from the reads.</summary>
    public void ForgetRow(Key key)
    {
        if (_rows.Remove(key, out var row))
        {
            SetLocked(key, false);
            _keptBytes -= row.Value?.Length ?? 0;
            _readBytes -= HeapSize.EntryBytes + HeapSize.Of(key) + HeapSize.Of(row.Key) + HeapSize.Of(row.Value);
        }
    }

    /// <summary>Removes spans from the reads, so that only some others remain.</summary>
    public void ForgetSpans(List<KeySpan> spans, ScannedSpans remaining)
    {
        (Spans, Scans) = (remaining, Scans - spans.Count);
        _readBytes -= spans.Sum(BytesOf);
    }

    /// <summary>Lets its next read of every range see all that is committed there; see <see cref="IgnoredAbove(KeySpan)"/>.</summary>
    /// <param name="rereadsKeptRows">True if the rows that it keeps may be outdated too. A changed one is then a conflict.</param>
    public void ForgetFirstReads(bool rereadsKeptRows = false)
    {
        _readBytes -= _spansRead.Sum(static one => BytesOf(one.Span))
            + _keysRead.Keys.Sum(static key => HeapSize.EntryBytes + HeapSize.Of(key));
        _spansRead.Clear();
        _keysRead.Clear();
        _readAgain = rereadsKeptRows ? [] : null;
    }

    /// <summary>Adds a row that was read to <see cref="LockedRows"/>, or removes it.</summary>
    public void SetLocked(Key key, bool isLocked)
    {
        _released.Remove(key);
        _ = isLocked && _rows.ContainsKey(key) ? _locked.Add(key) : _locked.Remove(key);
    }

    /// <summary>Refreshes a row again after its lock. It stays in <see cref="LockedRows"/>, because it has missed refreshes.</summary>
    public void NoteReleased(Key key) => _ = _locked.Contains(key) && _released.Add(key);

    /// <summary>True if the commit writes a key, and so compares its version with the one that was read.</summary>
    public bool IsCheckedByWrite(Key key) => Writes.Find(key) is { } row && WriteOf(key, row) is not null;

    /// <summary>Returns what is stored under a key, if the transaction knows that without reading again; else null.</summary>
    public FoundValue? Kept(Key key) => KeptRow(key) is { } row ? new(key, row.Version, row.Value) : null;

    /// <summary>Notes the use of a row that is <see cref="Kept"/>. Returns false for other rows, and if rows can expire.</summary>
    public bool TryUseKept(Key key)
    {
        var isKept = !Tables.HasExpiry && KeptRow(key) is not null;
        if (isKept)
        {
            Statement?.NoteUsed(key);
        }

        return isKept;
    }

    /// <summary>Takes a key that is about to be written as free, if the transaction may do so and has not seen the key.</summary>
    public void AssumeAbsent(Key key, TableInfo table, ImmutableArray<Datum> row) =>
        HasAssumed |= MayAssume && AssumeRandom(key, table, row);

    /// <summary>Takes a key as free if the transaction has not seen it. Every transaction may do so with a random key.</summary>
    public bool AssumeRandom(Key key, TableInfo table, ImmutableArray<Datum> row)
    {
        var isUnseen = !_rows.ContainsKey(key) && !Writes.ContainsKey(key) && !Spans.Contains(key);
        if (isUnseen)
        {
            AddRow(key, new(table.Spec.Name, row, HlcTimestamp.Zero) { IsAssumed = true });
        }

        return isUnseen;
    }

    /// <summary>Returns true if a stored row is expired. Otherwise the transaction now depends on the row being alive.</summary>
    public bool NoteExpiry(FoundValue found)
    {
        var expiresAt = Tables.HasExpiry ? ExpiredRows.ExpiresAt(Tables, found) : HlcTimestamp.Max;
        if (expiresAt <= ReadAt)
        {
            return true;
        }

        DependOnLife(found.Key, expiresAt);
        return false;
    }

    /// <summary>Notes that the reads are valid only until a row expires.</summary>
    public void DependOnLife(Key key, HlcTimestamp expiresAt)
    {
        Statement?.NoteExpiry(key, expiresAt);
        if (expiresAt < ExpiresAt)
        {
            (ExpiresAt, FirstToExpire) = (expiresAt, key);
        }
    }

    /// <summary>Adds a span of which every row was read.</summary>
    public void AddSpan(KeySpan span, int rows)
    {
        Statement?.NoteAdding(span);
        Spans.Add(span);
        (Scans, ScannedRows) = (Scans + 1, ScannedRows + rows);
        _readBytes += BytesOf(span);
    }

    /// <summary>
    /// Returns the timestamp above which the transaction can ignore versions in a span. They were written after it first read there, so its
    /// own timestamp does not have to move up to them. The maximum timestamp if it has not read there yet.
    /// </summary>
    public HlcTimestamp IgnoredAbove(KeySpan span)
    {
        if (IsPinnedAt(span.Start) || PlantedBug.Is(BugTrustsClocks))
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
        _keysRead.TryGetValue(key, out var upTo) && !IsPinnedAt(key) && !PlantedBug.Is(BugTrustsClocks)
            ? upTo
            : IgnoredAbove(KeySpan.Of(key));

    /// <summary>True if a key is in one of the <see cref="Pinned"/> partitions.</summary>
    public bool IsPinnedAt(Key key) => Pinned?.Contains(TableKeys.TableOf(key.Span)) == true;

    /// <summary>
    /// Records that a part of a range was read. Everything that was acknowledged there before is at or below a timestamp.
    /// </summary>
    public void NoteRead(KeySpan span, HlcTimestamp upTo)
    {
        if (!span.IsEmpty && IgnoredAbove(span) == HlcTimestamp.Max)
        {
            _spansRead.Add((span, upTo));
            _readBytes += BytesOf(span);
        }
    }

    /// <summary>
    /// Records the same for one key. This is needed where intents leave no span that could be recorded; there may be many such keys.
    /// </summary>
    public void NoteRead(Key key, HlcTimestamp upTo)
    {
        if (IgnoredAbove(key) == HlcTimestamp.Max && _keysRead.TryAdd(key, upTo))
        {
            _readBytes += HeapSize.EntryBytes + HeapSize.Of(key);
        }
    }

    /// <summary>
    /// Makes a savepoint of the writes so far. Returns false when there are too many savepoints, or they hold too many bytes.
    /// </summary>
    public bool TryAddSavepoint(string name, int locks = 0)
    {
        Savepoints.RemoveAll(savepoint => string.Equals(savepoint.Name, name, StringComparison.Ordinal));
        if (Savepoints.Count >= GeoLimits.SavepointsMax
            || Savepoints.Sum(static savepoint => savepoint.Mark.Writes.Bytes) + Writes.Bytes > Limits.SavepointBytesMax)
        {
            return false;
        }

        Savepoints.Add((name, Mark, locks));
        return true;
    }

    /// <summary>
    /// Undoes the writes since a savepoint, and removes the savepoints made since. Returns false when there is no such savepoint.
    /// </summary>
    public bool TryRollBackTo(string name)
    {
        var place = Savepoints.FindIndex(savepoint => string.Equals(savepoint.Name, name, StringComparison.Ordinal));
        if (place < 0)
        {
            return false;
        }

        ReturnTo(Savepoints[place].Mark);
        Savepoints.RemoveRange(place + 1, Savepoints.Count - place - 1);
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
        var written = Writes.In(covered).ToDictionary();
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
        Writes.Find(found.Key) is { } write ? new(found.Key, HlcTimestamp.Zero, write.Value) : found;

    /// <summary>Returns all reads, to check them at a later timestamp.</summary>
    public ReadSet AllReads() => new(
        [
            .. _rows.Where(row => row.Value is { IsAssumed: false, IsGuard: false }
                && (!_locked.Contains(row.Key) || _released.Contains(row.Key)))
                .Select(static row => row.Key).Order(),
        ],
        ScannedSpans.Cover(Spans.All, Limits.RefreshedSpansMax),
        null);

    /// <summary>Releases all reads and writes, because the transaction has ended.</summary>
    public void Clear()
    {
        _rows.Clear();
        _rows.TrimExcess();
        _spansRead.Clear();
        _spansRead.TrimExcess();
        _keysRead.Clear();
        _keysRead.TrimExcess();
        (Spans, Writes, Parents, ChildSearches, RandomKeys) = (new(), WriteBuffer.Empty, new(), [], null);
        Savepoints.Clear();
        _locked.Clear();
        _released.Clear();
        (_readBytes, _keptBytes, Scans) = (0, 0, 0);
    }

    private ReadRow? KeptRow(Key key) =>
        Limits.KeptBytesMax > 0 && _rows.TryGetValue(key, out var row) && (row.Value is not null || row.Version == HlcTimestamp.Zero)
        && (_readAgain?.Contains(key) != false || row.IsAssumed || Locks?.Holder.Locks.FindGranted(key, LockStrength.Share) is not null)
            ? row
            : null;

    // Without a limit of their own, savepoints count only where they may hold writes that the transaction has replaced.
    private long SavepointBytes()
    {
        var whole = Savepoints.Sum(static savepoint => savepoint.Mark.Writes.HeapBytes);
        var replaced = Writes.ReplacedHeapBytes - Savepoints[0].Mark.Writes.ReplacedHeapBytes;
        return Limits.SavepointBytesMax is null ? Math.Min(whole, replaced) : whole;
    }

    private static long BytesOf(KeySpan span) => HeapSize.EntryBytes + HeapSize.Of(span.Start) + HeapSize.Of(span.End);

    /// <summary>
    /// Returns the write of the commit; null for the deletion of a key that had no row. An assumed key is always written, because only its
    /// write checks it. So is an index entry, which <see cref="IncompleteIndexEntries"/> also deletes where it is absent.
    /// </summary>
    public KeyWrite? WriteOf(Key key, WrittenRow row) => (row, Rows.GetValueOrDefault(key)) switch
    {
        ({ Value: { } value, IsEntry: false }, _) when Stamp is { } stamp =>
            new(WriteKind.Put, key, RowStamp.Add(value, stamp), Precondition.None),
        ({ Value: { } value }, _) => new(WriteKind.Put, key, value, Precondition.None),
        (_, { IsAssumed: true }) when !PlantedBug.Is(BugTrustsAssumed) => KeyWrite.Nothing(key),
        ({ IsEntry: true }, _) => KeyWrite.Nothing(key),
        (_, { } read) when read.Version == HlcTimestamp.Zero => null,
        (_, null) => null,
        _ => new(WriteKind.Delete, key, default, Precondition.None),
    };
}
