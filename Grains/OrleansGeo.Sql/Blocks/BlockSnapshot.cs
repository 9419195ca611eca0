using OrleansGeo.Requests;
using OrleansGeo.Schema.Drafts;

namespace OrleansGeo.Sql;

/// <summary>
/// Keeps writers from ending the queries of an <see cref="OpenBlock"/>. A block begins at a <see cref="SnapshotTimestamp"/>, and is then
/// pinned to it: at once if it is READ ONLY, and otherwise when it has only read and can no longer move up. Without such a timestamp it
/// reads as <see cref="OpenReads"/> explains.
/// <para>
/// Under snapshot isolation, queries read in a second transaction that is pinned and never commits. The transaction of the block locks and
/// writes as at READ COMMITTED, and <see cref="SnapshotReads"/> lets the first updater win. See docs/adr/0058.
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

    private SnapshotTimestamp? _timestamp;
    private HashSet<long>? _pinned;
    private bool _isTaken;

    /// <summary>The transaction in which the queries read under snapshot isolation; null at other levels.</summary>
    public OpenTransaction? Queries { get; private set; }

    /// <summary>True if <see cref="Queries"/> must move up before the statement runs again.</summary>
    public bool HasConflict { get; set; }

    /// <summary>The estimated memory of the reads of <see cref="Queries"/>.</summary>
    public long Bytes => Queries is null ? 0 : Queries.Bytes - Queries.Writes.HeapBytes;

    private OpenReads Reads => sql.Drafts.Reads;

    private bool IsDue => Queries is null
        ? !_isTaken && block is { State.ReadAt: null, IsReadCommitted: false, HasTriedToChange: false, Draft: null }
        : !_isTaken || PlantedBug.Is(BugRenews);

    /// <summary>Chooses snapshot isolation. No statement may have used a table.</summary>
    public void Isolate() => Queries ??= new(block.State.Handle, block.Database, new())
    {
        Limits = block.State.Limits,
        Tables = block.State.Tables,
        RandomKeys = block.State.RandomKeys,
    };

    /// <summary>Prepares one run of a statement. The first that reads rows takes the snapshot.</summary>
    /// <exception cref="StoreFailedException">A table has no rows at the snapshot, and earlier reads have changed since.</exception>
    public async ValueTask BeginRunAsync(RequestState scope, PartPlan plan, bool isReadOnly)
    {
        if (plan.ReadsRows && IsDue)
        {
            await TakeAsync(scope, isReadOnly);
        }

        if (_pinned is not null)
        {
            Pin(plan.Tables, _pinned, _timestamp!.Value);
        }

        await (Queries is null ? Task.CompletedTask : BeginQueriesAsync(scope, plan, Queries));
    }

    /// <summary>Lets the commit follow all that the queries have seen.</summary>
    /// <exception cref="StoreFailedException">The block has met a conflict.</exception>
    public async ValueTask EndRunAsync(RequestState scope)
    {
        if (Queries?.ReadAt is { } seen && seen > (block.State.ReadAt ?? HlcTimestamp.Zero))
        {
            StepErrors.Require(await Reads.MoveTimestampAsync(scope, block.State, seen));
        }
    }

    /// <summary>Keeps the reads of a statement that has ended.</summary>
    public void EndStatement()
    {
        Queries?.Statement = null;
        HasConflict = false;
    }

    /// <summary>Pins a block that could not move up. Returns false if it must fail instead.</summary>
    public bool TryStay()
    {
        if (_timestamp is null || _pinned is not null || block is not { HasTriedToChange: false, Draft: null }
            || PlantedBug.Is(BugNeverStays))
        {
            return false;
        }

        block.State.Pinned = _pinned = [];
        return true;
    }

    // A block that may still write at SERIALIZABLE pays no round trip between regions for its snapshot.
    private async Task TakeAsync(RequestState scope, bool isReadOnly)
    {
        var (isPinned, reader) = (isReadOnly || Queries is not null, Queries ?? block.State);
        (_isTaken, _timestamp) = (true, await sql.Snapshots.TryFindAsync(scope, block.Database, mustBeCheap: !isPinned));
        reader.ReadAt = _timestamp?.At;
        reader.Pinned = _pinned = isPinned && _timestamp is not null ? [] : null;
        Queries?.ReadAt ??= HlcTimestamp.Later(sql.Core.Host.Clock, scope.Session);
    }

    // A later change of a table may have moved its rows, so its present record need not lead to those of the snapshot.
    private void Pin(ImmutableArray<TableInfo> tables, HashSet<long> pinned, SnapshotTimestamp timestamp)
    {
        foreach (var table in tables)
        {
            if (sql.Core.View.TableOf(table.Id)?.Version <= timestamp.At || PlantedBug.Is(BugPinsChangedTable))
            {
                pinned.UnionWith(table.Partitions.Select(static one => one.Id).Where(timestamp.Partitions.Contains));
            }
        }
    }

    private async Task BeginQueriesAsync(RequestState scope, PartPlan plan, OpenTransaction queries)
    {
        var needed = block.Draft is { } draft && plan.Tables.Any(table => draft.Has(table.Id))
            ? HlcTimestamp.Later(plan.FilledAt, draft.SettledAt)
            : plan.FilledAt;
        needed = HasConflict ? HlcTimestamp.Later(needed, sql.Core.Host.Clock) : needed;
        (queries.Draft, queries.Writes, HasConflict) = (block.State.Draft, block.State.Writes, false);
        queries.Statement?.ForgetAll();
        queries.Statement = null;
        scope.UseTablesOf(queries);
        if (needed > queries.ReadAt && await Reads.MoveTimestampAsync(scope, queries, needed) is { } error)
        {
            // No further run of the statement can help after this conflict.
            throw new StoreFailedException(
                SqlTransaction.IsConflict(error) ? SqlErrors.SerializationFailure(error.Detail, error.Facts) : error);
        }

        new StatementReads(queries).Begin(forgetsQueries: false);
    }
}
