using OrleansGeo.Requests;
using OrleansGeo.Schema.Drafts;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Keeps writers from ending the queries of an <see cref="OpenBlock"/>. A block begins at a <see cref="SnapshotTimestamp"/>, and is then
/// pinned to it: at once if it is READ ONLY, and otherwise when it has only read and can no longer move up. Without such a timestamp it
/// reads as <see cref="OpenReads"/> explains. At READ COMMITTED, only a statement that keeps meeting conflicts is pinned.
/// <para>
/// Under snapshot isolation, queries read in a second transaction that is pinned and never commits. The transaction of the block locks and
/// writes as at READ COMMITTED, and <see cref="SnapshotReads"/> lets the first updater win. See docs/adr/0058.
/// </para>
/// <para>
/// A block that begins with the rows of tenants is pinned only in its own region, and does not wait for the timestamp of the whole
/// database. It moves up to that one when it needs it.
/// </para>
/// </summary>
internal sealed class BlockSnapshot(SqlServices sql, OpenBlock block)
{
    /// <summary>Test builds only: a block that has only read fails when it cannot move up.</summary>
    public const string BugNeverStays = "snapshots.never-stays";

    /// <summary>Test builds only: each statement under snapshot isolation takes a new snapshot.</summary>
    public const string BugRenews = "snapshots.renews-each-statement";

    /// <summary>Test builds only: a table is read at the snapshot although it was changed since.</summary>
    public const string BugPinsChangedTable = "snapshots.pins-changed-table";

    /// <summary>Test builds only: a block that has asked only its own region is pinned in all.</summary>
    public const string BugPinsOtherRegions = "snapshots.pins-other-regions";

    /// <summary>Test builds only: a block that has asked only its own region never uses the answers of the others.</summary>
    public const string BugStaysNearby = "snapshots.stays-nearby";

    // One restart is usual after a wait for a lock, and must not cost a call to other regions.
    private const int RestartsBeforePin = 2;

    private SnapshotTimestamp? _timestamp;
    private HashSet<long>? _pinned;
    private bool _isTaken;

    // The timestamp of the whole database, while the block has only that of its region.
    private Task<SnapshotTimestamp?>? _whole;
    private bool _hasTriedWhole;
    private bool _hasShownRows;
    private bool _isOfStatement;
    private int _restarts;

    /// <summary>The transaction in which the queries read under snapshot isolation; null at other levels.</summary>
    public TransactionState? Queries { get; private set; }

    /// <summary>True if <see cref="Queries"/> must move up before the statement runs again.</summary>
    public bool HasConflict { get; set; }

    /// <summary>True once other transactions may read at its timestamp.</summary>
    public bool IsExported { get; private set; }

    /// <summary>Only under snapshot isolation.</summary>
    public NewKeys NewKeys => field ??= new(Reads, block.State, Queries!);

    /// <summary>The estimated memory of the reads of <see cref="Queries"/>.</summary>
    public long Bytes => Queries is null ? 0 : Queries.Bytes - Queries.Writes.HeapBytes;

    private OpenReads Reads => sql.Drafts.Reads;

    private TransactionState Reader => Queries ?? block.State;

    private bool IsDue => Queries is null
        ? !_isTaken && block is { State.ReadAt: null, IsReadCommitted: false, HasTriedToChange: false, Draft: null }
        : !_isTaken || PlantedBug.Is(BugRenews);

    /// <summary>Returns the partitions of some tables that can be read at a timestamp, or at a later one, without newer versions.</summary>
    public static IEnumerable<long> PinnableOf(SystemView view, ImmutableArray<TableDescriptor> tables, SnapshotTimestamp timestamp) =>
        tables
        .Where(table => view.TableOf(table.Id)?.PlacedSince <= timestamp.At || PlantedBug.Is(BugPinsChangedTable))
        .SelectMany(static table => table.Partitions).Select(static one => one.Id).Where(timestamp.Partitions.Contains);

    /// <summary>Chooses snapshot isolation. No statement may have used a table.</summary>
    public void Isolate() => Queries ??= new(block.State.Handle, block.Database, new())
    {
        Limits = block.State.Limits,
        Tables = block.State.Tables,
        RandomKeys = block.State.RandomKeys,
        NamesWriters = true,
    };

    /// <summary>Prepares one run of a statement. The first that reads rows takes the snapshot.</summary>
    /// <exception cref="StoreFailedException">A table has no rows at the snapshot, and earlier reads have changed since.</exception>
    public async ValueTask BeginRunAsync(RequestState scope, PartPlan plan, bool isReadOnly)
    {
        // No other transaction changes a temporary table, so a block that has no fixed snapshot asks no leaseholder for one.
        if (plan.ReadsRows && IsDue && (isReadOnly || Queries is not null || !IsOnlyTemporary(plan)))
        {
            await TakeAsync(scope, isReadOnly, IsOfTenants(plan));
        }

        if (_restarts > 0 && _whole is not null && !_hasTriedWhole && !PlantedBug.Is(BugStaysNearby))
        {
            Queries?.Reads.Statement?.ForgetAll();
            (_hasTriedWhole, HasConflict) = (true, false);
            await TryReachWholeAsync(scope);
        }

        if (_restarts >= RestartsBeforePin && !_isTaken && !_isOfStatement && Queries is null && block.IsReadCommitted)
        {
            await TakeForStatementAsync(scope);
        }

        if (!plan.Truncated.IsEmpty)
        {
            block.State.Truncated = block.State.Truncated.Union(plan.Truncated.Select(static table => table.Id));
        }

        _pinned?.UnionWith(PinnableOf(sql.Core.View, plan.Tables, _timestamp!.Value));
        if (_hasTriedWhole && _whole is not null && await _whole is { } whole)
        {
            Reader.FirstReads.Bound = whole with { Partitions = PinnableOf(sql.Core.View, plan.Tables, whole).ToHashSet() };
        }

        if (Queries is not null)
        {
            await BeginQueriesAsync(scope, plan, Queries);
        }
    }

    /// <summary>Returns the timestamp at which all queries of the block read; null if its level has none.</summary>
    /// <exception cref="StoreFailedException">A leaseholder has not answered.</exception>
    public async Task<HlcTimestamp?> TryExportAsync(RequestState scope, bool isReadOnly)
    {
        if (Queries is null && (!isReadOnly || block.IsReadCommitted || block.State.Nearby is not null))
        {
            return null;
        }

        if (IsDue)
        {
            await TakeAsync(scope, isReadOnly);
        }

        if (_pinned is null || (_whole is not null && !await TryReachWholeAsync(scope)))
        {
            throw new StoreFailedException(SqlErrors.SerializationFailure(
                "the transaction has no snapshot, because a leaseholder did not answer or it became READ ONLY after a query", facts: null));
        }

        IsExported = true;
        return Reader.ReadAt;
    }

    /// <summary>
    /// True if one of some tables is newer than an exported snapshot, or if a table of that snapshot was dropped. The system tables show
    /// the present, so a dump would then lack the rows that have moved between such tables.
    /// </summary>
    public bool HasOtherTables(TableDescriptor[] tables) => IsExported && _timestamp is { Partitions: var known }
        && (Array.Exists(tables, table => !table.Partitions.All(one => known.Contains(one.Id)))
            || sql.Core.View.Dropped.Values.Any(dropped => dropped.Info.Partitions.Any(one => known.Contains(one.Id))));

    /// <summary>Returns the timestamp of a pinned block if a plan should be made again without the younger indexes; else null.</summary>
    public HlcTimestamp? FindTimeBeforeIndex(PartPlan plan)
    {
        if (_pinned is null || _isOfStatement)
        {
            return null;
        }

        // ON CONFLICT needs every unique index.
        var at = Reader.ReadAt;
        var younger = plan.Tables.SelectMany(static table => table.Spec.Indexes.Zip(table.IndexStates))
            .Where(index => index.Second.ReadableFrom > at).ToList();
        return younger.Count == 0 || (plan.FirstWritten is not null && younger.Exists(static index => index.First.Unique)) ? null : at;
    }

    /// <summary>Returns the timestamp of a pinned block for a <see cref="ReadBeforeLoad"/>, and keeps it from moving; else null.</summary>
    public HlcTimestamp? TryStayBeforeLoad(PartPlan plan)
    {
        if (_pinned is null || _whole is not null || _isOfStatement || block is not { HasTriedToChange: false, Draft: null }
            || Reader.ReadAt is not { } at || at >= plan.FilledAt || !ReadBeforeLoad.Fits(sql.Core.View, plan, at))
        {
            return null;
        }

        Reader.Reads.HasUnlisted = true;
        return at;
    }

    /// <summary>True if the block has created, rewritten or truncated a table. It then has only rows that the block must see.</summary>
    public bool ReadsNewest(TableDescriptor table) =>
        block.State.Truncated.Contains(table.Id) || (block.Draft is { } draft && draft.Has(table.Id) && draft.IsNew(table.Id));

    /// <summary>Returns one timestamp at which a query that has just run reads the same rows again.</summary>
    /// <exception cref="StoreFailedException">There is none.</exception>
    public async Task<HlcTimestamp?> FindTimeOfRepetitionAsync(RequestState scope, PartPlan plan)
    {
        if (Queries is null || plan.Tables.All(ReadsNewest))
        {
            return block.State.ReadAt;
        }

        if (plan.Tables.Any(ReadsNewest))
        {
            await MoveQueriesAsync(scope, Queries, block.State.ReadAt ?? default);
        }

        return Queries.ReadAt;
    }

    /// <summary>Under snapshot isolation, takes a later snapshot. The queries so far must have the same results there.</summary>
    /// <exception cref="StoreFailedException">They do not.</exception>
    public async Task MoveUpAsync(RequestState scope, HlcTimestamp to)
    {
        if (Queries is not null)
        {
            if (IsDue)
            {
                await TakeAsync(scope, isReadOnly: false);
            }

            await MoveQueriesAsync(scope, Queries, to);
        }
    }

    /// <summary>Notes that the running statement begins again. A lock in its code may have ended its pin.</summary>
    public void NoteRestart()
    {
        _restarts++;
        block.State.FirstReads.Pinned = _isOfStatement ? _pinned : block.State.FirstReads.Pinned;
    }

    /// <summary>Lets the commit follow all that the queries have seen.</summary>
    /// <exception cref="StoreFailedException">The block has met a conflict.</exception>
    public async ValueTask EndRunAsync(RequestState scope)
    {
        // The first statement has waited for other regions anyway, and it can still run again.
        if (_whole is not null && !_hasShownRows && !_hasTriedWhole && Reader.FirstReads.Partitions.Any(IsOfOtherRegion)
            && !PlantedBug.Is(BugStaysNearby) && !await TryReachWholeAsync(scope) && await _whole is not null)
        {
            throw new StoreFailedException(OpenTransactionErrors.Conflict("the rows of the first statement have changed"));
        }

        if (Queries?.ReadAt is { } seen && seen > (block.State.ReadAt ?? HlcTimestamp.Zero))
        {
            SqlErrors.ThrowIf(await Reads.MoveTimestampAsync(scope, block.State, seen));
        }
    }

    /// <summary>Keeps the reads of a statement that has ended.</summary>
    public void EndStatement()
    {
        Queries?.Reads.Statement = null;
        (HasConflict, _restarts, _hasShownRows) = (false, 0, _isTaken);
        if (_isOfStatement)
        {
            (block.State.FirstReads.Pinned, _pinned, _timestamp, _isOfStatement) = (null, null, null, false);
        }
    }

    /// <summary>Pins a block that could not move up. Returns false if it must fail instead.</summary>
    public bool TryStay()
    {
        if (_whole is not null && Queries is null && !PlantedBug.Is(BugStaysNearby))
        {
            return !_hasTriedWhole;
        }

        if (_timestamp is null || _pinned is not null || block is not { HasTriedToChange: false, Draft: null }
            || PlantedBug.Is(BugNeverStays))
        {
            return false;
        }

        block.State.FirstReads.Pinned = _pinned = [];
        return true;
    }

    private static bool IsOfTenants(PartPlan plan) =>
        plan.Tables.Where(static table => table.Spec.Locality is not TableLocality.Global).ToList() is [_, ..] tables
        && tables.TrueForAll(static table => RowLayout.Of(table).References.IsOfTenants);

    private static bool IsOnlyTemporary(PartPlan plan) =>
        !plan.Tables.IsEmpty && plan.Tables.All(static table => TemporaryTables.HasId(table.Id));

    // A block that may still write at SERIALIZABLE pays no round trip between regions for its snapshot.
    private async Task TakeAsync(RequestState scope, bool isReadOnly, bool isOfTenants = false)
    {
        var isPinned = isReadOnly || Queries is not null;
        var reach = !isPinned ? SnapshotReach.Cheap : isOfTenants ? SnapshotReach.Nearby : SnapshotReach.Whole;
        var whole = reach == SnapshotReach.Nearby ? sql.Snapshots.TryFindBesideAsync(block.Database) : null;
        (_isTaken, _timestamp) = (true, await sql.Snapshots.TryFindAsync(scope, block.Database, reach));
        if (whole is not null && _timestamp is { } near && PlantedBug.Is(BugPinsOtherRegions) && await whole is { } all)
        {
            _timestamp = all with { At = near.At };
        }

        (Reader.ReadAt, _whole) = (_timestamp?.At, _timestamp is null ? null : whole);
        Reader.FirstReads.Pinned = _pinned = isPinned && _timestamp is not null ? [] : null;
        Queries?.ReadAt = HlcTimestamp.Later(
            Queries.ReadAt ?? HlcTimestamp.Later(sql.Core.Host.Clock, scope.Whole.Session), block.Draft?.SettledAt ?? HlcTimestamp.Zero);
    }

    // Fails if another region has not answered, or if one of the reads has changed before the last answer.
    private async Task<bool> TryReachWholeAsync(RequestState scope)
    {
        if (await _whole! is not { } whole)
        {
            return false;
        }

        scope.Schema.UseTablesOf(Reader);
        if (whole.At > Reader.ReadAt && await Reads.MoveTimestampAsync(scope, Reader, whole.At) is { } error)
        {
            SqlErrors.ThrowIf(TransactionAccess.IsConflict(error) ? null : error);
            return false;
        }

        (_timestamp, _whole, Reader.FirstReads.Bound) = (whole, null, null);
        return true;
    }

    private bool IsOfOtherRegion(long partition) =>
        sql.Core.View.TableOf(partition)?.Info is { Spec.Locality: not TableLocality.Global } table
        && table.HomeOf(partition) != sql.Core.Host.Self.Region;

    private async Task TakeForStatementAsync(RequestState scope)
    {
        _isOfStatement = true;
        if (await sql.Snapshots.TryFindAsync(scope, block.Database, SnapshotReach.Whole) is { } timestamp)
        {
            scope.Schema.UseTablesOf(block.State);
            var at = HlcTimestamp.Later(timestamp.At, block.State.ReadAt ?? HlcTimestamp.Zero);
            SqlErrors.ThrowIf(await Reads.MoveTimestampAsync(scope, block.State, at));
            block.State.FirstReads.Pinned = _pinned = [];
            _timestamp = timestamp;
        }
    }

    private async Task BeginQueriesAsync(RequestState scope, PartPlan plan, TransactionState queries)
    {
        var needed = plan.Tables.Where(table => !ReadsNewest(table)).Select(CompleteFrom)
            .Append(HasConflict ? sql.Core.Host.Clock : HlcTimestamp.Zero).Max();
        (queries.Draft, queries.Writes, HasConflict) = (block.State.Draft, block.State.Writes, false);
        queries.Reads.Statement?.ForgetAll();
        queries.Reads.Statement = null;
        await MoveQueriesAsync(scope, queries, needed);
        new StatementReads(queries).Begin(forgetsQueries: false);
    }

    // The indexes of a draft do not yet say since when they have their entries.
    private HlcTimestamp CompleteFrom(TableDescriptor table) => HlcTimestamp.Later(
        table.FilledAt,
        block.Draft is { } draft && !draft.IndexesAddedTo(table.Id).IsEmpty ? draft.SettledAt : HlcTimestamp.Zero);

    private async Task MoveQueriesAsync(RequestState scope, TransactionState queries, HlcTimestamp to)
    {
        scope.Schema.UseTablesOf(queries);
        if (to > queries.ReadAt && await Reads.MoveTimestampAsync(scope, queries, to) is { } error)
        {
            // No further run of the statement can help after this conflict.
            throw new StoreFailedException(
                TransactionAccess.IsConflict(error) ? SqlErrors.SerializationFailure(error.Detail, error.Facts) : error);
        }
    }
}
