namespace OrleansGeo.Schema.Operations;

/// <summary>
/// Finds the transactions for which the jobs that change a table may be waiting. A waiter for such a job waits for these
/// transactions, so the search for deadlocks passes through the job, and a job is never the victim. The records of the catalog show what
/// a job needs, so the result does not depend on the node that runs it, or on the moment of its next step.
/// </summary>
/// <param name="core">The services of the gateway.</param>
/// <param name="waiter">The locks of the transaction that waits for the jobs; null for a statement outside of a transaction.</param>
internal sealed class JobWaits(GatewayServices core, LockHolder? waiter)
{
    /// <summary>Test builds only: the search for deadlocks ends at a job.</summary>
    public const string BugHidesWaits = "jobs.hide-their-waits";

    /// <summary>Returns the obstacle for a table that jobs are changing.</summary>
    public async ValueTask<TableObstacle> FindAsync(RequestState scope, TableDescriptor table)
    {
        var obstacle = new TableObstacle(table.Id, Lock: null);
        if (PlantedBug.Is(BugHidesWaits))
        {
            return obstacle;
        }

        var needs = NeedsOf(core.View, table);
        var blockers = needs.UnlockedTables.Select(id => core.View.TableOf(id)?.Info)
            .Where(static other => other is { Hold.IsClosed: true })
            .Select(locked => TableObstacle.OfHold(core.View, locked!).Lock).OfType<RowLock>().ToList();
        if (blockers.Exists(IsOfWaiter) || IsWaiterInTheWay(table, needs))
        {
            return obstacle with { WaitsForWaiter = true };
        }

        // Nodes do not report row locks, so each user of the table may have one.
        var fences = needs.LocksRows ? needs.Fences.Add(new(table.Id, int.MaxValue)) : needs.Fences;
        if (!fences.IsEmpty)
        {
            blockers.AddRange((await core.TableUsers.FindWaitingAsync(scope.Fork(), fences)).Where(use => !IsOfWaiter(use)));
        }

        // A transaction waits for one other at a time, so each round follows any of them.
        return blockers.Count == 0 ? obstacle : obstacle with { Lock = blockers[core.Host.Prng.Below(blockers.Count)] };
    }

    /// <summary>Waits while an operation changes one table. Returns an error if transactions hold it up for too long, else null.</summary>
    /// <param name="scope">The state of the request. If it ends first, the result is null too.</param>
    /// <param name="operation">The id of the operation.</param>
    /// <param name="lockTimeout">How long they may hold it up; null for no limit.</param>
    public async Task<GeoError?> AwaitEndAsync(RequestState scope, string operation, TimeSpan? lockTimeout)
    {
        var (time, heldUpAt, overdue) = (core.Host.Time, default(long?), default(GeoError));
        await new TableWait(core, holder: null).RunAsync(scope, async () =>
        {
            if (TableOf(operation) is not { } table)
            {
                return null;
            }

            var isHeldUp = lockTimeout is not null && await IsHeldUpAsync(scope, table);
            heldUpAt = isHeldUp ? heldUpAt ?? time.GetTimestamp() : null;
            if (heldUpAt is { } since && time.GetElapsedTime(since) >= lockTimeout)
            {
                overdue = LockErrors.TableTimedOut(table.Spec.Name);
                return null;
            }

            return await FindAsync(scope, table);
        });
        return overdue;
    }

    /// <summary>True if the jobs of a table cannot continue before an open transaction has ended.</summary>
    public async Task<bool> IsHeldUpAsync(RequestState scope, TableDescriptor table)
    {
        var needs = NeedsOf(core.View, table);
        return table.Hold is { IsClosed: true } || needs.UnlockedTables.Any(id => core.View.TableOf(id)?.Info.Hold is { IsClosed: true })
            || (!needs.Fences.IsEmpty && (await core.TableUsers.FindAsync(scope.Fork(), needs.Fences)).Any());
    }

    /// <summary>Returns the table that an operation changes; null if it has ended, or if it changes no single table.</summary>
    public TableDescriptor? TableOf(string operation) =>
        core.View.Operations.GetValueOrDefault(operation) is { HasEnded: false, Table: { } name } running
            ? core.View.FindTable(new(running.Database, name))?.Info
            : null;

    private static Needs NeedsOf(SystemView view, TableDescriptor table)
    {
        var changesIndex = table.IndexStates.Any(static index => index.Phase != IndexPhase.Ready);
        var writesRows = table.Becomes is not null;
        var parents = new List<TableDescriptor>();
        foreach (var operation in view.Operations.Values.Where(static one => one is { HasEnded: false, Job: not null }))
        {
            if (NewConstraint.Of(view, table, operation.Id) is { } constraint)
            {
                // Once a validation has its timestamp, it reads the past of the parents.
                var hasTimestamp = ValidationState.Decode(operation.Job!.Data).At != HlcTimestamp.Zero;
                parents.AddRange(hasTimestamp ? [] : constraint.OtherTables);
                writesRows |= constraint.RewritesValues;
            }
        }

        var fenced = changesIndex ? parents.Append(table) : parents;
        return new(
            [.. fenced.Select(static one => new TableFence(one.Id, one.MinSchemaVersion))],
            [.. parents.Select(static parent => parent.Id), .. writesRows ? TableWait.LinkedTo(table) : []],
            LocksRows: changesIndex || writesRows);
    }

    private bool IsOfWaiter(RowLock one) => one.Owner == waiter?.Owner;

    private bool IsWaiterInTheWay(TableDescriptor table, Needs needs) => waiter is not null
        && (needs.Fences.Any(fence => waiter.Tables?.Find(fence.Table)?.VersionInRequests < fence.Fence)
            || (needs.LocksRows && waiter.Locks.All.Any(one => table.HomeOf(one.Key) is not null)));

    /// <summary>The conditions under which the jobs of a table can end.</summary>
    /// <param name="Fences">No transaction may use an older version of these tables.</param>
    /// <param name="UnlockedTables">No transaction may have an exclusive lock on these tables.</param>
    /// <param name="LocksRows">True if they write rows or index entries of the table, and so wait for its row locks.</param>
    private sealed record Needs(ImmutableArray<TableFence> Fences, ImmutableArray<long> UnlockedTables, bool LocksRows);
}
