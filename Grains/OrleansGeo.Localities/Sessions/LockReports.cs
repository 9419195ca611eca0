using System.Buffers.Binary;
using OrleansGeo.Reports;
using OrleansGeo.Requests;
using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>
/// Describes the locks of the transactions that this node executes, from what it keeps anyway. A locked row appears only in the report of
/// a transaction that waits for it, so no leaseholder is asked.
/// </summary>
internal sealed class LockReports(GatewayServices core)
{
    private const string ForUpdate = "AccessExclusiveLock";
    private const string Reading = "AccessShareLock";
    private const string Writing = "RowExclusiveLock";
    private const string Changing = "ShareUpdateExclusiveLock";
    private const string Closing = "AccessExclusiveLock";

    // Waits for tables are listed apart, because some have no holder.
    private IEnumerable<LockHolder> RowWaiters =>
        core.Locks.All.Where(static holder => holder.State.WaitsFor is { } awaited && TableObstacle.TableIn(awaited.Key) is null);

    /// <summary>Returns the locks of all kinds. Those of tables that this node does not know are left out.</summary>
    public ImmutableArray<LockReport> List()
    {
        IEnumerable<LockReport?>[] kinds =
        [
            RowWaiters.Select(OfRowWait), core.Requests.TableWaits.Select(OfTableWait), core.Transactions.All.SelectMany(OfUses), OfHolds(),
        ];
        return [.. kinds.SelectMany(static some => some).OfType<LockReport>()];
    }

    /// <summary>Returns the sessions of the transactions that other reports may name as blockers.</summary>
    public IEnumerable<HolderReport> ListHolders() =>
        core.Locks.All.Select(static holder => new HolderReport(IdOf(holder.State.Id), holder.Origin.Session));

    public SessionFigures Measure()
    {
        var (time, busy) = (core.Host.Time, core.Requests.All.Select(static request => request.Origin.Session).ToHashSet());
        var waits = RowWaiters.Select(static holder => holder.AskedAt).Concat(core.Requests.TableWaits.Select(static wait => wait.Since));
        var idle = core.Transactions.All.Where(one => one.Counted.Open > 0 && !busy.Contains(one.Origin.Session));
        return new(
            waits.Select(since => time.GetElapsedTime(since)).DefaultIfEmpty().Max(),
            idle.Select(one => time.GetElapsedTime(one.UsedAt)).DefaultIfEmpty().Max());
    }

    private static string IdOf(TransactionId id) => $"{id.High:x16}{id.Low:x16}";

    private static string ModeOf(TableHold? hold) => hold is { IsClosed: false } ? Changing : Closing;

    // The strengths of row locks, and the further holders of a shared lock, belong here.
    private LockReport? OfRowWait(LockHolder waiter)
    {
        var awaited = waiter.State.WaitsFor!;
        var row = BinaryPrimitives.ReadInt64BigEndian(RequestIds.Hash(awaited.Key.Span).AsSpan());
        return TargetOf(TableKeys.TableOf(awaited.Key.Span)) is not { } table ? null : new(
            waiter.Origin.Session, table with { Kind = LockKind.Row, Number = row }, ForUpdate,
            WaitOf(waiter.AskedAt, [new(IdOf(awaited.Owner.Id), ForUpdate)]));
    }

    private LockReport? OfTableWait(AwaitedTable wait)
    {
        var (obstacle, hold) = (wait.Obstacle, core.View.TableOf(wait.Obstacle.Table)?.Info.Hold);
        var holder = obstacle.Fence is null && obstacle.Lock is { } held ? IdOf(held.Owner.Id) : obstacle.RecordOwner;
        var mode = obstacle.IsOfUse ? Reading : Closing;
        return TargetOf(obstacle.Table) is not { } table ? null
            : new(wait.Origin.Session, table, mode, WaitOf(wait.Since, holder is null ? [] : [new(holder, ModeOf(hold))]))
            {
                SchemaVersion = obstacle.Fence,
            };
    }

    private IEnumerable<LockReport?> OfUses(RegisteredTransaction transaction) =>
        (transaction.Counted.Open > 0 ? transaction.State.Tables.All : []).Select(table =>
        {
            var writes = table.Partitions.Any(one => transaction.State.Writes.CountIn(TableKeys.Span(one.Id)) > 0);
            return TargetOf(table.Id) is not { } target ? null
                : new LockReport(transaction.Origin.Session, target, writes ? Writing : Reading, null)
                {
                    SchemaVersion = table.VersionInRequests,
                };
        });

    private IEnumerable<LockReport?> OfHolds() =>
        from holder in core.Locks.All
        where holder.Draft is not null
        from table in core.View.Tables.Values.Select(static one => one.Info)
        where table.Hold is { } hold && core.View.Drafts.GetValueOrDefault(hold.Draft)?.Owner == holder.Owner
        select new LockReport(holder.Origin.Session, TargetOf(table), ModeOf(table.Hold), null);

    private LockTarget? TargetOf(long table) => core.View.TableOf(table) is { } record ? TargetOf(record.Info) : null;

    private static LockTarget TargetOf(TableInfo table) => new(LockKind.Table, table.Database, table.Spec.Name, table.Identity, 0);

    private LockWait WaitOf(long since, ImmutableArray<LockBlocker> blockers)
    {
        var ms = (long)core.Host.Time.GetElapsedTime(since).TotalMilliseconds;
        return new(core.Host.WallTime.WallMillis - ms, ms, blockers);
    }
}
