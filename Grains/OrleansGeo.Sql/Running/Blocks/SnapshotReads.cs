using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Reading;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// The reads of one run of a statement under snapshot isolation, and the rule that the first updater wins: a statement may lock or change
/// only rows that no other transaction has changed since the snapshot. Each method throws a <see cref="StoreFailedException"/>.
/// </summary>
internal sealed class SnapshotReads(PartRun run, BlockSnapshot snapshot, TransactionState state) : IStoreReads, IFragmentReads
{
    /// <summary>Test builds only: a statement changes a row that is newer than its snapshot.</summary>
    public const string BugLastUpdaterWins = "snapshots.last-updater-wins";

    private readonly TransactionState _queries = snapshot.Queries!;
    private readonly TransactionAccess _reads = new(run, snapshot.Queries!);

    /// <summary>Returns the calls for one read of a plan. The given ones read the newest rows.</summary>
    public IStoreReads ReadsOf(TableRead read, IStoreReads newest) => snapshot.ReadsNewest(StoreCatalog.InfoOf(read.Table)) ? newest
        : read.IsArbiter ? new ArbiterReads(this, newest)
        : this;

    /// <summary>Notes applied writes to one table.</summary>
    public void NoteWritten(StepWrite[] writes)
    {
        if (!snapshot.ReadsNewest(writes[0].Row.Table))
        {
            snapshot.NewKeys.Add(writes);
        }
    }

    /// <summary>Checks the newest state of a row that the statement has seen in the snapshot, and has locked.</summary>
    public void RequireUnchanged(RowLocations row, FoundValue? newest)
    {
        if (newest is null && !row.Places.Any(state.Writes.ContainsKey) && !PlantedBug.Is(BugLastUpdaterWins))
        {
            throw Lost(row.Table, "delete", version: null);
        }

        RequireSeen(row.Table, newest?.Version);
    }

    /// <summary>Does the same for FOR KEY SHARE, which accepts a newer row with the same unique values.</summary>
    public async Task RequireSameKeysAsync(RowLocations row, FoundValue? newest)
    {
        var hasSameKeys = newest is { } now && now.Version > _queries.ReadAt
            && await FindAsync(new(row.Table, null, row.Key, row.Name)) is { } seen
            && RowLayout.Of(row.Table).Indexes.All(index => !index.IsKey || index.EntryOf(now)?.Key == index.EntryOf(seen)?.Key);
        if (!hasSameKeys)
        {
            RequireUnchanged(row, newest);
        }
    }

    /// <summary>Checks the rows that foreign keys have changed, which were found among the newest ones.</summary>
    public void RequireCascadesSeen(int firstOrder)
    {
        foreach (var (key, row) in state.Writes.NextOrder > firstOrder ? state.Writes : WriteBuffer.Empty)
        {
            if (row is { IsEntry: false, IsExpired: false } && row.Order >= firstOrder)
            {
                RequireSeen(row.Table, state.Reads.Rows.GetValueOrDefault(key)?.Version);
            }
        }
    }

    public bool FindsStoredRows(TableDescriptor table, bool isOnlyCall) => _reads.FindsStoredRows(table, isOnlyCall);

    public bool FindsRegions => true;

    public Task<string?> FindRegionAsync(TableDescriptor table, NamedParents parents) =>
        CallAsync(table, () => _reads.FindRegionAsync(table, parents));

    public async ValueTask<FoundValue?> FindAsync(RowSearch search) =>
        await CallAsync(search.Table, () => _reads.FindAsync(search).AsTask());

    public Task<ImmutableArray<VersionedRow>> ReadAsync(
        TableDescriptor table, ImmutableArray<ImmutableArray<Datum>> keys, bool isOnlyCall) =>
        CallAsync(table, () => _reads.ReadAsync(table, keys, isOnlyCall));

    public Task<FoundValue?[]> FindAllAsync(TableDescriptor table, List<RowSearch> searches) =>
        CallAsync(table, () => _reads.FindAllAsync(table, searches));

    public Task<ScanPage[]> ScanAsync(TableDescriptor table, IReadOnlyList<ScanRequest> scans, bool isOnlyCall) =>
        CallAsync(table, () => _reads.ScanAsync(table, scans, isOnlyCall));

    public Task<bool> TryBeginAsync(FragmentScan scan, ScanRequest first, bool isOnlyCall) =>
        CallAsync(scan.Table, () => _reads.TryBeginAsync(scan, first, isOnlyCall));

    public Task ContinueAsync(FragmentScan scan) => CallAsync(scan.Table, async () =>
    {
        await _reads.ContinueAsync(scan);
        return true;
    });

    private static StoreFailedException Lost(TableDescriptor table, string change, HlcTimestamp? version)
    {
        var facts = ImmutableSortedDictionary<string, string>.Empty.Add(SqlFacts.Table, table.Spec.Name);
        var error = SqlErrors.SerializationFailure($"could not serialize access due to concurrent {change}", facts);
        return new(ConflictHints.WithWriter(error, version));
    }

    private void RequireSeen(TableDescriptor table, HlcTimestamp? version)
    {
        if (version > _queries.ReadAt && !snapshot.ReadsNewest(table) && !PlantedBug.Is(BugLastUpdaterWins))
        {
            throw Lost(table, "update", version);
        }
    }

    private async Task<T> CallAsync<T>(TableDescriptor table, Func<Task<T>> call)
    {
        _queries.Writes = state.Writes;
        try
        {
            if (await snapshot.NewKeys.IsAnyInSnapshotAsync(run.Scope, table))
            {
                throw Lost(table, "delete", version: null);
            }

            return await call();
        }
        catch (StoreFailedException failure) when (TransactionAccess.IsConflict(failure.Error))
        {
            snapshot.HasConflict = true;
            throw;
        }
    }

    // As in PostgreSQL, a conflict with a row that the snapshot does not show is an error.
    private sealed class ArbiterReads(SnapshotReads snapshot, IStoreReads newest) : IStoreReads
    {
        public bool FindsStoredRows(TableDescriptor table, bool isOnlyCall) => newest.FindsStoredRows(table, isOnlyCall);

        public async ValueTask<FoundValue?> FindAsync(RowSearch search)
        {
            var found = await newest.FindAsync(search);
            snapshot.RequireSeen(search.Table, found?.Value is null ? null : found.Version);
            return found;
        }

        public async Task<ImmutableArray<VersionedRow>> ReadAsync(
            TableDescriptor table, ImmutableArray<ImmutableArray<Datum>> keys, bool isOnlyCall)
        {
            var rows = await newest.ReadAsync(table, keys, isOnlyCall);
            RequireSeen(table, rows);
            return rows;
        }

        public async Task<ScanPage[]> ScanAsync(TableDescriptor table, IReadOnlyList<ScanRequest> scans, bool isOnlyCall)
        {
            var pages = await newest.ScanAsync(table, scans, isOnlyCall);
            RequireSeen(table, pages.SelectMany(static page => page.Rows));
            return pages;
        }

        private void RequireSeen(TableDescriptor table, IEnumerable<VersionedRow> rows) =>
            snapshot.RequireSeen(table, rows.Max(static row => (HlcTimestamp?)row.Version));
    }
}
