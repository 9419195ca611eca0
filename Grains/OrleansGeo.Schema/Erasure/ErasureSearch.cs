using OrleansGeo.Schema.Tenants;

namespace OrleansGeo.Schema.Erasure;

/// <summary>The rows of one table that an erasure has found.</summary>
internal sealed class FoundRows(ErasedTable erased, TableDescriptor table)
{
    private readonly int[] _columns = RowReferences.PositionsOf(table, erased.ColumnIds);

    public ErasedTable Erased => erased;

    public TableDescriptor Table => table;

    /// <summary>The keys without partitions. The versions below each timestamp are erased; later ones are another row.</summary>
    public Dictionary<Key, HlcTimestamp> Until { get; } = [];

    /// <summary>The rows that still exist, by their keys without partitions, with their places and their parents.</summary>
    public OrderedDictionary<Key, (Key Place, Key Parent)> Existing { get; } = [];

    /// <summary>The versions to remove.</summary>
    public List<VersionPosition> Removed { get; } = [];

    /// <summary>The table may have lost the versions up to this timestamp.</summary>
    public HlcTimestamp Threshold { get; set; }

    /// <summary>Returns the encoded key of the parent of a row; null without one. In the first table, it is its own key.</summary>
    public Key? ParentOf(FoundValue row) => erased.ColumnIds.IsEmpty ? TenantTables.NameOf(row.Key)
        : RowReferences.ValuesOf(TenantTables.Decode(table, row), _columns) is not { } values ? null
        : RowReferences.NameOf([
            .. values.Select((value, i) =>
                erased.PaddedIds.Contains(erased.ColumnIds[i]) ? Datum.FromString(value.AsString().TrimEnd(' ')) : value),
        ]);
}

/// <summary>
/// Finds the rows of an erasure among all stored versions of its tables, parents first. It uses no index, because the rows may have been
/// deleted long ago, and it needs no key but the hashes. A row belongs to the tenant that it had last.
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

    // The partitions are merged by key, because a row may have moved between them.
    private async Task SearchAsync(FoundRows found)
    {
        var readers = TableChanges.SpansOf(found.Table).Select(span => new HistoryReader(calls, span, at, HistoryKind.All)).ToArray();
        var (names, versions) = (new Key?[readers.Length], new List<FoundValue>());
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
                    await readers[i].TakeAsync(versions, skipsUpdates: true);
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

    private void Add(FoundRows found, Key name, List<FoundValue> versions)
    {
        var lives = RowLife.Of(versions);
        var last = lives.Count - 1;
        while (last >= 0 && !IsErased(found, lives, last))
        {
            last--;
        }

        // The erased row has no versions left, and the followers of a later row with its key must stay.
        if (last < 0 && lives.Count > 0 && found.Erased.ColumnIds.IsEmpty && _hashes.Contains(state.Keys.HashOf(name)))
        {
            found.Until[name] = lives[0].Start;
        }

        // A key that has only deletions may be anyone's, and no one needs it.
        if ((last < 0 && lives.Count > 0) || (last >= 0 && lives[last].End < begun && PlantedBug.Is(BugMissesDeleted)))
        {
            return;
        }

        if (++_count > RowsMax)
        {
            throw new ErasureStoppedException($"there are more than {RowsMax} rows to erase; erase some of their followers first");
        }

        var until = last + 1 < lives.Count ? lives[last + 1].Start : HlcTimestamp.Max;
        if (last >= 0)
        {
            found.Until[name] = until;
        }

        if (last >= 0 && !lives[last].HasEnded)
        {
            found.Existing[name] = (lives[last].Last.Key, found.ParentOf(lives[last].Last)!.Value);
            return;
        }

        found.Removed.AddRange(versions.Where(one => one.Version < until).DistinctBy(static one => one.Key)
            .Select(static newest => new VersionPosition(newest.Key, newest.Version)));
    }

    private bool IsErased(FoundRows found, List<RowLife> lives, int position)
    {
        if (found.ParentOf(lives[position].Last) is not { } parent)
        {
            return false;
        }

        if (found.Erased.Parent >= 0)
        {
            return Tables[found.Erased.Parent].Until.TryGetValue(parent, out var until) && lives[position].End <= until;
        }

        if (!_hashes.Contains(state.Keys.HashOf(parent)))
        {
            return false;
        }

        // The application may use the key again as soon as its row is deleted. The first versions of a row may have been collected, or, if
        // it is deleted, removed by an earlier run.
        if (found.Erased.ColumnIds.IsEmpty)
        {
            return lives[position].Start <= HlcTimestamp.Later(begun, found.Threshold) || (position == 0 && lives[0].HasEnded)
                || PlantedBug.Is(BugErasesSuccessor);
        }

        return !Tables[0].Erased.ColumnIds.IsEmpty || lives[position].End <= Tables[0].Until.GetValueOrDefault(parent, HlcTimestamp.Max);
    }
}
