using System.Buffers.Binary;
using OrleansGeo.Reports;
using OrleansGeo.Requests;
using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>
/// Describes the locks of the transactions that this node executes, and the advisory locks of its connections, from what it keeps anyway.
/// A locked row appears only in the report of a transaction that waits for it, so no leaseholder is asked.
/// </summary>
internal sealed class LockReports(GatewayServices core)
{
    private const string Reading = "AccessShareLock";
    private const string Writing = "RowExclusiveLock";
    private const string Changing = "ShareUpdateExclusiveLock";
    private const string Closing = "AccessExclusiveLock";

    // Waits for tables are listed apart, because some have no holder. Those for advisory locks are listed by the node of their session.
    private IEnumerable<LockHolder> RowWaiters => core.Locks.All.Where(static holder =>
        holder.State.WaitsFor is { Key: var key } && TableObstacle.TableIn(key) is null && !AdvisoryKeys.IsAwaited(key));

    /// <summary>Returns the locks of all kinds. Those of tables that this node does not know are left out.</summary>
    public ImmutableArray<LockReport> List()
    {
        IEnumerable<LockReport?>[] kinds =
        [
            RowWaiters.Select(OfRowWait), core.Requests.TableWaits.Select(OfTableWait), core.Transactions.All.SelectMany(OfUses), OfHolds(),
            core.Advisory.All.SelectMany(OfAdvisoryLocks),
        ];
        return [.. kinds.SelectMany(static some => some).OfType<LockReport>()];
    }

    /// <summary>Returns the sessions that other reports may name as blockers.</summary>
    public IEnumerable<HolderReport> ListHolders() =>
        core.Locks.All.Select(static holder => new HolderReport(IdOf(holder.State.Id), holder.Origin.Session))
            .Concat(core.Advisory.All.Select(static session => new HolderReport(IdOf(session.Id), OriginOf(session))));

    public SessionFigures Measure()
    {
        var (time, busy) = (core.Host.Time, core.Requests.All.Select(static request => request.Origin.Session).ToHashSet());
        var waits = RowWaiters.Select(static holder => holder.AskedAt).Concat(core.Requests.TableWaits.Select(static wait => wait.Since))
            .Concat(core.Advisory.All.Select(static session => session.Awaited?.AskedAt).OfType<long>());
        var idle = core.Transactions.All.Where(one => one.Counted.Open > 0 && !busy.Contains(one.Origin.Session));
        return new(
            waits.Select(since => time.GetElapsedTime(since)).DefaultIfEmpty().Max(),
            idle.Select(one => time.GetElapsedTime(one.UsedAt)).DefaultIfEmpty().Max());
    }

    private static string IdOf(TransactionId id) => $"{id.High:x16}{id.Low:x16}";

    private static string IdOf(long advisorySession) => IdOf(AdvisorySessions.ProxyOf(advisorySession));

    private static WorkOrigin OriginOf(AdvisorySession session) => new(session.Link.Pid, HlcTimestamp.Zero);

    private static string ModeOf(bool isShared) => isShared ? "ShareLock" : "ExclusiveLock";

    // These are the modes of PostgreSQL's locks of the type tuple.
    private static string ModeOf(LockStrength strength) => strength switch
    {
        LockStrength.KeyShare => "AccessShareLock",
        LockStrength.Share => "RowShareLock",
        LockStrength.NoKeyUpdate => "ExclusiveLock",
        _ => "AccessExclusiveLock",
    };

    private static string ModeOf(TableHold? hold) => hold is { IsClosed: false } ? Changing : Closing;

    private LockReport? OfRowWait(LockHolder waiter)
    {
        var awaited = waiter.State.WaitsFor!;
        var row = BinaryPrimitives.ReadInt64BigEndian(RequestIds.Hash(awaited.Key.Span).AsSpan());
        var holders = waiter.Obstacles.Where(one => one.Key == awaited.Key);
        return TargetOf(TableKeys.TableOf(awaited.Key.Span)) is not { } table ? null : new(
            waiter.Origin.Session, table with { Kind = LockKind.Row, Number = row }, ModeOf(waiter.State.Wants),
            WaitOf(waiter.AskedAt, [.. holders.Select(static one => new LockBlocker(IdOf(one.Owner.Id), ModeOf(one.Strength)))]));
    }

    private IEnumerable<LockReport?> OfAdvisoryLocks(AdvisorySession session) =>
        from hold in session.Holds
        where hold.IsGranted || !hold.Blockers.IsEmpty
        let blockers = hold.Blockers.Select(static one => new LockBlocker(IdOf(one.Session), ModeOf(one.IsShared)))
        select new LockReport(
            OriginOf(session), new(LockKind.Advisory, session.Database, "", 0, hold.Id.Number) { IsPair = hold.Id.IsPair },
            ModeOf(hold.IsShared), hold.IsGranted ? null : WaitOf(hold.AskedAt, [.. blockers]));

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

    private static LockTarget TargetOf(TableDescriptor table) => new(LockKind.Table, table.Database, table.Spec.Name, table.Identity, 0);

    private LockWait WaitOf(long since, ImmutableArray<LockBlocker> blockers)
    {
        var ms = (long)core.Host.Time.GetElapsedTime(since).TotalMilliseconds;
        return new(core.Host.WallTime.WallMillis - ms, ms, blockers);
    }
}
