namespace OrleansGeo.Localities;

/// <summary>A row whose entry in a unique index changes while the index is being built or removed.</summary>
/// <param name="Position">The position of the write that changes the row.</param>
/// <param name="Index">The index.</param>
/// <param name="Row">The row.</param>
/// <param name="OldEntry">The entry that belongs to the row before the write, whether it exists or not; null for none.</param>
/// <param name="NewEntry">The entry that belongs to the row after the write; null for none.</param>
internal readonly record struct IncompleteEntryChange(
    int Position, RowIndex Index, (TableDescriptor Table, ImmutableArray<Datum> Key) Row, IndexEntry? OldEntry, IndexEntry? NewEntry)
{
    /// <summary>The keys under which another row with the same values would have its entry.</summary>
    public ImmutableArray<Key> ConflictingKeys => NewEntry is not { } newEntry ? []
        : newEntry.IsSole && !Index.IsUniqueInPartition && RowLayout.Of(Row.Table).Regions is { } regions
            ? regions.InAll(regions.NameOf(newEntry.Key))
        : [newEntry.Key];

    /// <summary>Every key that has to be read to decide what to write.</summary>
    public ImmutableArray<Key> Places => OldEntry is { } oldEntry ? ConflictingKeys.Add(oldEntry.Key) : ConflictingKeys;
}

/// <summary>
/// Changes of entries in unique indexes that are not complete. A row may lack its entry there. An entry with its values may belong to
/// another row: then the rows violate the index, and only the backfill may report that. So every entry is read first, and a write removes
/// only the entry of its own row. It also deletes an entry that is absent, so that no run of the backfill writes it later. Pure.
/// </summary>
internal sealed class IncompleteIndexEntries
{
    /// <summary>Test builds only: a write leaves no deletion where the old entry of its row is absent.</summary>
    public const string BugSkipsAbsent = "indexes.skips-absent-entry";

    private readonly List<IncompleteEntryChange> _all = [];

    /// <summary>The keys that have to be read. Others may already use the index as a complete one, with <see cref="ShownUuids"/>.</summary>
    public IEnumerable<NeededEntry> Needed =>
        from one in _all
        let isUuid = one.NewEntry?.Key != one.OldEntry?.Key && ShownUuids.Concern(RowLayout.Of(one.Row.Table), one.Index)
        from place in one.Places
        let isOfUuid = isUuid && one.ConflictingKeys.Contains(place)
        select new NeededEntry(place, one.Row.Table, one.Row.Key, MayBeAssumed: false)
        {
            IsUuid = isOfUuid,
            IsElsewhere = isOfUuid && place != one.NewEntry!.Value.Key,
        };

    /// <summary>There are no such changes.</summary>
    public bool IsEmpty => _all.Count == 0;

    public void Add(in IncompleteEntryChange entry) => _all.Add(entry);

    /// <summary>
    /// Adds the writes of the entries, once their keys were read. Returns null, or a refusal, for example because another row has the same
    /// values. The writes are valid while all <see cref="Needed"/> keys are unchanged.
    /// </summary>
    /// <param name="found">What is stored under these keys.</param>
    /// <param name="writes">Receives the writes.</param>
    public (RangeOutcome.Refused Refusal, TableDescriptor Table)? Settle(
        IReadOnlyDictionary<Key, FoundValue> found, IDictionary<Key, EntryWrite> writes)
    {
        var released = new HashSet<Key>();
        foreach (var one in _all.Where(one => one.OldEntry is { } oldEntry && one.NewEntry?.Key != oldEntry.Key))
        {
            var oldEntry = one.OldEntry!.Value;
            var isAbsent = found.GetValueOrDefault(oldEntry.Key) is { Value: null } && !PlantedBug.Is(BugSkipsAbsent);
            if (!oldEntry.IsSole || isAbsent || IsOwn(one, oldEntry.Key, found))
            {
                released.Add(oldEntry.Key);
                writes.TryAdd(oldEntry.Key, new(one.Row.Table, one.Row.Key, null));
            }
        }

        var taken = new HashSet<Key>();
        foreach (var one in _all.Where(one => one.NewEntry is not null))
        {
            var newEntry = one.NewEntry!.Value;
            var blocker = newEntry.IsSole ? one.ConflictingKeys.Select(found.GetValueOrDefault).FirstOrDefault(
                other => other?.Value is not null && !released.Contains(other.Key) && !IsOwn(one, other.Key, found)) : null;
            if (newEntry.CheckSize(one.Position, one.Index) is { } tooLarge)
            {
                return (tooLarge, one.Row.Table);
            }

            if (blocker is null && (!newEntry.IsSole || taken.Add(NameOf(one, newEntry.Key))))
            {
                writes[newEntry.Key] = new(one.Row.Table, one.Row.Key, newEntry.Value);
            }
            else if (!IsUnchanged(one, newEntry.Key))
            {
                var version = blocker?.Version ?? HlcTimestamp.Zero;
                return (new(one.Position, RefusalReason.NotUnique, version) { Index = one.Index.State.Id }, one.Row.Table);
            }
        }

        return null;
    }

    private static bool IsOwn(in IncompleteEntryChange one, Key place, IReadOnlyDictionary<Key, FoundValue> found) =>
        found.GetValueOrDefault(place)?.Value is { } value && one.Index.KeyOf(place, value).AsSpan().SequenceEqual(one.Row.Key.AsSpan());

    // A write that does not change the entry of its row must not fail because another row has the same values. This does not apply to a row
    // that moves to another partition: if that one is already filled, the backfill would miss the violation.
    private bool IsUnchanged(IncompleteEntryChange one, Key newEntry) => _all.Exists(other =>
        ReferenceEquals(other.Index, one.Index) && other.Row.Key.AsSpan().SequenceEqual(one.Row.Key.AsSpan())
        && other.OldEntry is { } oldEntry && oldEntry.Key == newEntry);

    private static Key NameOf(in IncompleteEntryChange one, Key entry) => RowLayout.Of(one.Row.Table).Regions?.NameOf(entry) ?? entry;
}
