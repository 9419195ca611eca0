namespace OrleansGeo.Localities;

/// <summary>An index entry that must not exist when a request commits, so that its values are unique.</summary>
/// <param name="Entry">Its key.</param>
/// <param name="Position">The position of the write that needs the values.</param>
/// <param name="Index">The index.</param>
/// <param name="Table">Its table.</param>
/// <param name="Row">The key of the row that needs the values.</param>
/// <param name="IsWritten">The request writes this entry. Otherwise the entry is in another partition.</param>
internal readonly record struct UniquenessCheck(
    Key Entry, int Position, RowIndex Index, TableDescriptor Table, ImmutableArray<Datum> Row, bool IsWritten);

/// <summary>An index entry after a request.</summary>
/// <param name="Table">Its table.</param>
/// <param name="Row">The key of its row.</param>
/// <param name="Value">Its value; null when it is removed.</param>
internal readonly record struct EntryWrite(TableDescriptor Table, ImmutableArray<Datum> Row, byte[]? Value)
{
    /// <summary>True if no row had the entry before these changes.</summary>
    public bool IsNew { get; init; }
}

/// <summary>
/// Computes the changes of index entries for all rows of a request together, because one row may take a unique value that another one gives
/// up. The result is valid only while every row is as it was read: only then are the stored entries those that follow from the row. Pure.
/// </summary>
internal sealed class IndexChanges
{
    /// <summary>Test builds only: the entry of a row's old values is not removed.</summary>
    public const string BugEntryStays = "indexes.entry-stays";

    /// <summary>Test builds only: a unique value is checked only in the partition of the row.</summary>
    public const string BugUniqueNearby = "indexes.unique-nearby";

    private readonly SortedDictionary<Key, EntryWrite> _writes = [];
    private readonly List<(Key Name, UniquenessCheck Check)> _uniquenessChecks = [];
    private readonly HashSet<Key> _removedNames = [];
    private readonly HashSet<Key> _addedNames = [];
    private List<RowIndex>? _nearby;
    private long _addedBytes;

    /// <summary>The reason to refuse the request whatever is stored; null without one.</summary>
    public RangeOutcome.Refused? Refusal { get; private set; }

    /// <summary>The first write for whose row an expression of an index fails; null without one. The request must be refused.</summary>
    public (int Position, RowViolation Violation)? Failure { get; private set; }

    /// <summary>
    /// True if the new entries alone exceed a log entry. The request must be refused, and the other results are incomplete: indexes that
    /// store large columns would cost the gateway's thread seconds and gigabytes.
    /// </summary>
    public bool IsTooLarge => LogEntryLimit.IsExceeded(_addedBytes);

    /// <summary>Every entry that changes.</summary>
    public IReadOnlyDictionary<Key, EntryWrite> Writes => _writes;

    /// <summary>Entries that have to be read before their changes are known.</summary>
    public IncompleteIndexEntries Incomplete { get; } = new();

    /// <summary>
    /// Adds the changes of entries in incomplete indexes. Returns null, or a refusal, for example because another row has the same values.
    /// </summary>
    /// <param name="found">What is stored under their keys.</param>
    public (RangeOutcome.Refused Refusal, TableDescriptor Table)? Settle(IReadOnlyDictionary<Key, FoundValue> found) =>
        Incomplete.Settle(found, _writes);

    /// <summary>Adds the change of a row under one stored key.</summary>
    /// <param name="position">The position of the write that changes the row.</param>
    /// <param name="row">The row.</param>
    /// <param name="place">The stored key.</param>
    /// <param name="before">The encoded row before the write; null for none.</param>
    /// <param name="after">The encoded row after the write; null for none.</param>
    public void Add(int position, (TableDescriptor Table, ImmutableArray<Datum> Key) row, Key place, byte[]? before, byte[]? after)
    {
        var layout = RowLayout.Of(row.Table);
        if (layout.Indexes.IsEmpty || IsTooLarge || Failure is not null)
        {
            return;
        }

        var partition = TableKeys.TableOf(place.Span);
        var old = before is null ? null : layout.Decode(row.Key.AsSpan(), place, before);
        var now = after is null ? null : layout.Decode(row.Key.AsSpan(), place, after);
        foreach (var index in layout.Indexes)
        {
            var (oldEntry, newEntry) = (old is null ? null : index.EntryOf(old, partition), default(IndexEntry?));
            if (now is not null && index.State.Phase != IndexPhase.Leaving && index.TryNewEntry(now, partition, out newEntry) is { } failed)
            {
                Failure = (position, failed);
                return;
            }

            var isReady = index.State.Phase == IndexPhase.Ready;
            if (!isReady && index.Spec.Unique)
            {
                Incomplete.Add(new(position, index, row, oldEntry, newEntry));
                continue;
            }

            if (oldEntry is { } given && (newEntry is null || given.Key != newEntry.Value.Key))
            {
                RemoveEntry(NameOf(layout, index, given.Key), row, given);
            }
            else if (isReady && oldEntry is { } same && same.Value.AsSpan().SequenceEqual(newEntry!.Value.Value))
            {
                continue;
            }

            if (newEntry is { } entry)
            {
                AddEntry(layout, row, entry, new(entry.Key, position, index, row.Table, row.Key, true), oldEntry?.Key == entry.Key);
            }
        }
    }

    /// <inheritdoc cref="WritePlanner.CheckOnlyNearby"/>
    public void CheckOnlyNearby(RowIndex index) => (_nearby ??= []).Add(index);

    /// <summary>Returns the entries that must not exist. Call this after all changes were added.</summary>
    public IEnumerable<UniquenessCheck> UniquenessChecks()
    {
        foreach (var (name, check) in _uniquenessChecks)
        {
            // Another row of this request gives the value up. It was unique, so no third row can have it.
            if (_removedNames.Contains(name))
            {
                continue;
            }

            yield return check;
            var regions = RowLayout.Of(check.Table).Regions;
            if (check.Index.IsUniqueInPartition || check.Index.IsUniqueInTenant || regions is null
                || _nearby?.Contains(check.Index) == true || PlantedBug.Is(BugUniqueNearby))
            {
                continue;
            }

            foreach (var place in regions.InAll(name).Where(place => place != check.Entry))
            {
                yield return check with { Entry = place, IsWritten = false };
            }
        }
    }

    private void RemoveEntry(Key name, (TableDescriptor Table, ImmutableArray<Datum> Key) row, IndexEntry entry)
    {
        if (PlantedBug.Is(BugEntryStays))
        {
            return;
        }

        _removedNames.Add(name);
        _writes[entry.Key] = _writes.TryGetValue(entry.Key, out var taken) ? taken with { IsNew = false } : new(row.Table, row.Key, null);
    }

    private void AddEntry(
        RowLayout layout, (TableDescriptor Table, ImmutableArray<Datum> Key) row, IndexEntry entry, UniquenessCheck check, bool isUnchanged)
    {
        Refusal ??= entry.CheckSize(check.Position, check.Index);
        _addedBytes += entry.Value.Length - (_writes.GetValueOrDefault(entry.Key).Value?.Length ?? 0);
        _writes[entry.Key] = new(row.Table, row.Key, entry.Value) { IsNew = !isUnchanged && !_writes.ContainsKey(entry.Key) };
        if (!entry.IsSole || isUnchanged)
        {
            return;
        }

        var name = NameOf(layout, check.Index, entry.Key);
        if (!_addedNames.Add(name))
        {
            Refusal ??= new(check.Position, RefusalReason.NotUnique, HlcTimestamp.Zero) { Index = check.Index.State.Id };
        }

        _uniquenessChecks.Add((name, check));
    }

    // A value of a tenant was checked in one region only. So a row that gives it up there says nothing about another region.
    private static Key NameOf(RowLayout layout, RowIndex index, Key entry) =>
        index.IsUniqueInTenant && !PlantedBug.Is(TenantKeys.BugChecksFirstRegion) ? entry : layout.Regions?.NameOf(entry) ?? entry;
}
