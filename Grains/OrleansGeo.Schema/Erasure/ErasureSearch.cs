using OrleansGeo.Schema.Tenants;

namespace OrleansGeo.Schema.Erasure;

/// <summary>The rows of one table that an erasure has found.</summary>
internal sealed class FoundRows(ErasedTable erased, TableDescriptor table)
{
    private readonly int[] _columns = RowReferences.PositionsOf(table, erased.ColumnIds);

    public ErasedTable Erased => erased;

    public TableDescriptor Table => table;

    /// <summary>For each key without its partition, the periods of its erased lives. Other versions are those of other rows.</summary>
    public Dictionary<Key, Period[]> Lives { get; } = [];

    /// <summary>For each key without its partition, the periods in which its followers belonged to an erased row.</summary>
    public Dictionary<Key, Period[]> Owned { get; } = [];

    /// <summary>The rows that still exist, by their keys without partitions, with their places and their parents.</summary>
    public OrderedDictionary<Key, (Key Place, Key Parent)> Existing { get; } = [];

    /// <summary>The versions to remove.</summary>
    public List<VersionPosition> Removed { get; } = [];

    /// <summary>The values that become deletions, because another row with their key has older versions.</summary>
    public List<VersionPosition> Blanked { get; } = [];

    /// <summary>The table may have lost the versions up to this timestamp.</summary>
    public HlcTimestamp Threshold { get; set; }

    /// <summary>True if the version of a key with a timestamp is that of an erased row.</summary>
    public bool IsErased(Key name, HlcTimestamp version) =>
        Lives.TryGetValue(name, out var periods) && Array.Exists(periods, period => period.HasVersion(version));

    /// <summary>True if the last row with a key is erased.</summary>
    public bool IsLastErased(Key name) => Lives.GetValueOrDefault(name) is [.., var last] && last.To == HlcTimestamp.Max;

    /// <summary>Returns the encoded key of the parent of a row; null without one. In the first table, it is its own key.</summary>
    public Key? ParentOf(FoundValue row) => erased.ColumnIds.IsEmpty ? TenantTables.NameOf(row.Key)
        : RowReferences.ValuesOf(RowLayout.Of(table).Decode(row), _columns) is not { } values ? null
        : RowReferences.NameOf([
            .. values.Select((value, i) =>
                erased.PaddedIds.Contains(erased.ColumnIds[i]) ? Datum.FromString(value.AsString().TrimEnd(' ')) : value),
        ]);
}

/// <summary>
/// Finds the rows of an erasure among all stored versions of its tables, parents first. It uses no index, because the rows may have been
/// deleted long ago, and it needs no key but the hashes. A row belongs to its last tenant. A deleted row belongs to the
/// tenant of its parent at the time of the deletion.
/// </summary>
internal sealed class ErasureSearch(ErasureCalls calls, ErasureState state, HlcTimestamp begun, HlcTimestamp at)
{
    /// <summary>Test builds only: rows that were deleted before the erasure are not found.</summary>
    public const string BugMissesDeleted = "erasure.misses-deleted-rows";

    /// <summary>Test builds only: a later row with the key of an erased one is erased too.</summary>
    public const string BugErasesSuccessor = "erasure.erases-successor";

    private const int RowsMax = 3_000_000;

    private readonly HashSet<string> _hashes = [.. state.Keys.Hashes];
    private int _count;

    public HlcTimestamp At => at;

    /// <summary>The result for each table of the erasure.</summary>
    public List<FoundRows> Tables { get; } = [];

    public async Task RunAsync()
    {
        foreach (var erased in state.Tables)
        {
            var found = new FoundRows(erased, calls.TableOf(erased.Id));
            if (erased.ColumnIds.Any(id => !found.Table.ColumnIds.Contains(id)))
            {
                throw new ErasureStoppedException($"the table {found.Table.Spec.Name} has lost the columns that name its parent");
            }

            Tables.Add(found);
            await SearchAsync(found);
        }
    }

    /// <summary>Returns the erased keys that later rows have got.</summary>
    public IEnumerable<ReusedKey> FindReused() => !Tables[0].Erased.ColumnIds.IsEmpty ? [] : Tables[0].Owned
        .Select(one => new ReusedKey(state.Keys.HashOf(one.Key), one.Value[0].To)).Where(static key => key.From != HlcTimestamp.Max)
        .OrderBy(static key => key.Hash, StringComparer.Ordinal);

    // The partitions are merged by key, because a row may have moved between them.
    private async Task SearchAsync(FoundRows found)
    {
        var readers = TableChanges.SpansOf(found.Table).Select(span => new HistoryReader(calls, span, at, HistoryKind.All)).ToArray();
        var (names, versions) = (new Key?[readers.Length], new List<StoredVersion>());
        while (true)
        {
            for (var i = 0; i < readers.Length; i++)
            {
                if (names[i] is null && await readers[i].PeekAsync() is { } key)
                {
                    names[i] = TenantTables.NameOf(key);
                }
            }

            if (names.Min() is not { } name)
            {
                break;
            }

            versions.Clear();
            for (var i = 0; i < readers.Length; i++)
            {
                if (names[i] == name)
                {
                    await readers[i].TakeAsync(one =>
                        versions.Add(new(one.Key, one.Version, one.Value is null, one.Value is null ? null : found.ParentOf(one))));
                    names[i] = null;
                }
            }

            found.Threshold = readers.Max(static reader => reader.Threshold);
            Add(found, name, versions);
        }

        found.Threshold = readers.Max(static reader => reader.Threshold);
        if (found.Erased.ColumnIds.IsEmpty && found.Existing.Count > 0 && found.Threshold > begun)
        {
            throw new ErasureStoppedException("the versions from the beginning of the erasure are no longer kept; begin it again");
        }
    }

    // The period of a life lasts until the next one, so it has the deletion, and the followers that were deleted after their parent.
    private static Period PeriodOf(List<RowLife> lives, int position) => new(
        position == 0 ? HlcTimestamp.Zero : lives[position].Start,
        position + 1 < lives.Count ? lives[position + 1].Start : HlcTimestamp.Max);

    // A key loses its oldest versions at once. The values that follow a row that stays must be replaced one by one.
    private static void AddRemovals(FoundRows found, Key name, List<StoredVersion> versions)
    {
        foreach (var place in versions.GroupBy(static one => one.Place))
        {
            var ordered = place.Reverse().ToList();
            var count = ordered.TakeWhile(one => one.IsDeletion || found.IsErased(name, one.At)).Count();
            found.Removed.AddRange(count == 0 ? [] : [new(place.Key, ordered[count - 1].At)]);
            found.Blanked.AddRange(ordered.Skip(count).Where(one => !one.IsDeletion && found.IsErased(name, one.At))
                .Select(static one => new VersionPosition(one.Place, one.At)));
        }
    }

    private void Add(FoundRows found, Key name, List<StoredVersion> versions)
    {
        var lives = RowLife.Of(versions);
        var (erased, owned) = found.Erased.ColumnIds.IsEmpty ? JudgeRoot(found, name, lives) : JudgeFollower(found, lives);

        // A key that has only deletions may be anyone's, and no one needs it.
        if ((lives.Count > 0 && owned.Length == 0)
            || (erased is [.., var last] && lives[last].End < begun && PlantedBug.Is(BugMissesDeleted)))
        {
            return;
        }

        if (++_count > RowsMax)
        {
            throw new ErasureStoppedException($"there are more than {RowsMax} rows to erase; erase some of their followers first");
        }

        if (owned.Length > 0)
        {
            found.Owned[name] = owned;
        }

        if (erased.Length > 0)
        {
            found.Lives[name] = Array.ConvertAll(erased, position => PeriodOf(lives, position));
        }

        if (erased.Length > 0 && lives[erased[^1]] is { HasEnded: false } existing)
        {
            found.Existing[name] = (existing.Last.Place, existing.Last.Parent!.Value);
        }
        else if (erased.Length > 0 || lives.Count == 0)
        {
            AddRemovals(found, name, versions);
        }
    }

    // The application may use the key again as soon as its row is deleted, and the followers of that later row must stay. The first
    // versions of a row may have been collected, or, if it is deleted, removed by an earlier run.
    private (int[] Erased, Period[] Owned) JudgeRoot(FoundRows found, Key name, List<RowLife> lives)
    {
        if (lives.Count == 0 || !_hashes.Contains(state.Keys.HashOf(name)))
        {
            return ([], []);
        }

        var count = lives.TakeWhile((life, i) => life.Start <= HlcTimestamp.Later(begun, found.Threshold) || (i == 0 && life.HasEnded)
            || PlantedBug.Is(BugErasesSuccessor)).Count();
        return ([.. Enumerable.Range(0, count)], [new(HlcTimestamp.Zero, count < lives.Count ? lives[count].Start : HlcTimestamp.Max)]);
    }

    private (int[] Erased, Period[] Owned) JudgeFollower(FoundRows found, List<RowLife> lives)
    {
        var (erased, owned) = (new List<int>(), new List<Period>());
        foreach (var (position, life) in lives.Index())
        {
            if (Array.Exists(OwnedBy(found, life.Last.Parent), period => period.HasEnd(life.End)))
            {
                erased.Add(position);
            }

            var (whole, changes) = (PeriodOf(lives, position), life.ParentChanges);
            foreach (var (i, change) in changes.Index())
            {
                var part = new Period(i == 0 ? whole.From : change.At, i + 1 < changes.Count ? changes[i + 1].At : whole.To);
                owned.AddRange(
                    OwnedBy(found, change.Parent ?? life.Last.Parent).Select(part.Intersect).Where(static period => !period.IsEmpty));
            }
        }

        return ([.. erased], [.. owned]);
    }

    // Returns the periods in which the rows of a table that name a parent belonged to an erased row.
    private Period[] OwnedBy(FoundRows found, Key? parent) => parent is not { } name ? []
        : found.Erased.Parent >= 0 ? Tables[found.Erased.Parent].Owned.GetValueOrDefault(name, [])
        : !_hashes.Contains(state.Keys.HashOf(name)) ? []
        : Tables[0].Erased.ColumnIds.IsEmpty ? Tables[0].Owned.GetValueOrDefault(name, [Period.Always])
        : [Period.Always];
}
