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

    /// <summary>The timestamp up to which the key stays absent without a refresh; see <see cref="KeyClaims"/>.</summary>
    public HlcTimestamp? ClaimedUntil { get; init; }

    /// <summary>The stored row, if the transaction keeps it.</summary>
    public byte[]? Value { get; init; }
}

/// <summary>
/// The rows and spans that an open transaction has read. They are checked again when its timestamp moves, and when it commits. Pure.
/// </summary>
internal sealed class TrackedReads(TransactionState transaction)
{
    private readonly Dictionary<Key, ReadRow> _rows = [];
    private readonly HashSet<Key> _locked = [];
    private HashSet<Key>? _released;
    private long _keptBytes;

    /// <summary>The rows that the transaction has read, whether they exist or not.</summary>
    public IReadOnlyDictionary<Key, ReadRow> Rows => _rows;

    /// <summary>The rows among them that are locked. They are not refreshed, so the commit must compare their versions.</summary>
    public IReadOnlySet<Key> LockedRows => _locked;

    /// <summary>The spans of which it has read every row; <see cref="AddSpan"/> adds one.</summary>
    public ScannedSpans Spans { get; private set; } = new();

    /// <summary>The number of answers to its scans.</summary>
    public int Scans { get; private set; }

    /// <summary>The rows and index entries in these answers.</summary>
    public long ScannedRows { get; private set; }

    /// <summary>True if a move of the timestamp needs a refresh.</summary>
    public bool NeedRefresh => _rows.Count > _locked.Count - (_released?.Count ?? 0) || Spans.All.Count > 0;

    /// <summary>True if there are reads that no refresh can check, so that the timestamp cannot move.</summary>
    public bool HasUnlisted { get; set; }

    public bool HasAssumed { get; private set; }

    public bool HasClaims { get; private set; }

    /// <summary>The reads of the running statement, if they may be taken back; else null.</summary>
    public StatementReads? Statement { get; set; }

    /// <summary>The time at which the first of the rows that it has seen expires. Its reads are valid only below that.</summary>
    public HlcTimestamp ExpiresAt { get; set; } = HlcTimestamp.Max;

    /// <summary>The key that expires at <see cref="ExpiresAt"/>.</summary>
    public Key? FirstToExpire { get; set; }

    /// <summary>The expired rows that the current step has met, if that step writes; else null.</summary>
    public SortedDictionary<Key, FoundValue>? ExpiredInStep { get; set; }

    /// <summary>The estimated memory of the rows and spans.</summary>
    public long Bytes { get; private set; }

    /// <summary>Adds a row that was read; the version that was found first stays.</summary>
    public void AddRow(Key key, ReadRow row, byte[]? value = null)
    {
        transaction.FirstReads.NoteReadAgain(key);
        var kept = _keptBytes + value?.Length <= transaction.Limits.KeptBytesMax ? value : null;
        if (_rows.TryAdd(key, kept is null ? row : row with { Value = kept }))
        {
            _keptBytes += kept?.Length ?? 0;
            Bytes += HeapSize.EntryBytes + HeapSize.Of(key) + HeapSize.Of(row.Key) + HeapSize.Of(kept);
            Statement?.NoteAdded(key);
        }
    }

    /// <summary>Notes that rows were used for the present purpose of the statement, also those that were read before.</summary>
    public void NoteUsed(IEnumerable<FoundValue> rows)
    {
        foreach (var found in Statement is null ? [] : rows)
        {
            Statement!.NoteUsed(found.Key);
            if (transaction.Tables.HasExpiry && !_rows[found.Key].IsExpired)
            {
                NoteExpiry(found);
            }
        }
    }

    /// <summary>Sets the version of a row that was read before it had one.</summary>
    public void SetVersion(Key key, HlcTimestamp version) => _rows[key] = _rows[key] with { Version = version };

    /// <summary>Sets <see cref="ReadRow.ClaimedUntil"/>, if the key was read as absent.</summary>
    public void NoteClaim(Key key, HlcTimestamp until)
    {
        if (_rows.TryGetValue(key, out var row) && row.Version == HlcTimestamp.Zero)
        {
            (_rows[key], HasClaims) = (row with { ClaimedUntil = until }, true);
        }
    }

    /// <summary>Removes a row from the reads.</summary>
    public void ForgetRow(Key key)
    {
        if (_rows.Remove(key, out var row))
        {
            SetLocked(key, false);
            _keptBytes -= row.Value?.Length ?? 0;
            Bytes -= HeapSize.EntryBytes + HeapSize.Of(key) + HeapSize.Of(row.Key) + HeapSize.Of(row.Value);
        }
    }

    /// <summary>Adds a span of which every row was read.</summary>
    public void AddSpan(KeySpan span, int rows)
    {
        Statement?.NoteAdding(span);
        Spans.Add(span);
        (Scans, ScannedRows) = (Scans + 1, ScannedRows + rows);
        Bytes += HeapSize.EntryOf(span);
    }

    /// <summary>Removes spans from the reads, so that only some others remain.</summary>
    public void ForgetSpans(List<KeySpan> spans, ScannedSpans remaining)
    {
        (Spans, Scans) = (remaining, Scans - spans.Count);
        Bytes -= spans.Sum(static span => HeapSize.EntryOf(span));
    }

    /// <summary>Adds a row that was read to <see cref="LockedRows"/>, or removes it.</summary>
    public void SetLocked(Key key, bool isLocked)
    {
        _released?.Remove(key);
        _ = isLocked && _rows.ContainsKey(key) ? _locked.Add(key) : _locked.Remove(key);
    }

    /// <summary>Refreshes a row again after its lock. It stays in <see cref="LockedRows"/>, because it has missed refreshes.</summary>
    public void NoteReleased(Key key) => _ = _locked.Contains(key) && (_released ??= []).Add(key);

    /// <summary>Returns what is stored under a key, if the transaction knows that without reading again; else null.</summary>
    public FoundValue? Kept(Key key) => KeptRow(key) is { } row ? new(key, row.Version, row.Value) : null;

    /// <summary>Notes the use of a row that is <see cref="Kept"/>. Returns false for other rows, and if rows can expire.</summary>
    public bool TryUseKept(Key key)
    {
        var isKept = !transaction.Tables.HasExpiry && KeptRow(key) is not null;
        if (isKept)
        {
            Statement?.NoteUsed(key);
        }

        return isKept;
    }

    /// <summary>Takes a key that is about to be written as free, if the transaction may do so and has not seen the key.</summary>
    /// <remarks>Such a key is always written. But a follower may still move to its parent, and must then leave no key behind.</remarks>
    public void AssumeAbsent(Key key, TableDescriptor table, ImmutableArray<Datum> row) =>
        HasAssumed |= transaction.MayAssume && RowLayout.Of(table).References.Following is null && AssumeRandom(key, table, row);

    /// <summary>Takes a key as free if the transaction has not seen it. Every transaction may do so with a random key.</summary>
    public bool AssumeRandom(Key key, TableDescriptor table, ImmutableArray<Datum> row)
    {
        var isUnseen = !_rows.ContainsKey(key) && !transaction.Writes.ContainsKey(key) && !Spans.Contains(key);
        if (isUnseen)
        {
            AddRow(key, new(table.Spec.Name, row, HlcTimestamp.Zero) { IsAssumed = true });
        }

        return isUnseen;
    }

    /// <summary>Returns true if a stored row is expired. Otherwise the transaction now depends on the row being alive.</summary>
    public bool NoteExpiry(FoundValue found)
    {
        var expiresAt = transaction.Tables.HasExpiry ? ExpiredRows.ExpiresAt(transaction.Tables, found) : HlcTimestamp.Max;
        if (expiresAt <= transaction.ReadAt)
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

    /// <summary>Returns all reads, to check them at a later timestamp.</summary>
    public ReadSet ToRefresh() => new(
        [
            .. _rows.Where(row => row.Value is { IsAssumed: false, IsGuard: false }
                && (!_locked.Contains(row.Key) || _released?.Contains(row.Key) == true))
                .Select(static row => row.Key).Order(),
        ],
        ScannedSpans.Cover(Spans.All, transaction.Limits.RefreshedSpansMax),
        null);

    /// <summary>Releases the rows and spans, because the transaction has ended.</summary>
    public void Clear()
    {
        _rows.Clear();
        _rows.TrimExcess();
        _locked.Clear();
        (Spans, _released, Bytes, _keptBytes, Scans) = (new(), null, 0, 0, 0);
    }

    private ReadRow? KeptRow(Key key) =>
        transaction.Limits.KeptBytesMax > 0 && _rows.TryGetValue(key, out var row)
        && (row.Value is not null || row.Version == HlcTimestamp.Zero)
        && (!transaction.FirstReads.MayBeOutdated(key) || row.IsAssumed
            || transaction.Locks?.Holder.Locks.FindGranted(key, LockStrength.Share) is not null)
            ? row
            : null;
}
