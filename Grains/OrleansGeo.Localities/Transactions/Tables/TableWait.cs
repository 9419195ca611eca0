namespace OrleansGeo.Localities;

/// <summary>The reason why a request cannot continue with a table.</summary>
/// <param name="Table">The id of the table.</param>
/// <param name="Lock">The transaction that is in the way; null if there is none, or if it cannot be in a deadlock.</param>
internal sealed record TableObstacle(long Table, RowLock? Lock)
{
    /// <summary>Null unless the transactions that use lower versions of the table than this one are in the way.</summary>
    public int? Fence { get; init; }

    /// <summary>The block whose record of LOCK TABLE is in the way; null for none.</summary>
    public string? RecordOwner { get; init; }

    /// <summary>True if the request only wants to read or write the table.</summary>
    public bool IsOfUse { get; init; }

    /// <summary>True if a job is in the way that cannot end before the waiting transaction does.</summary>
    public bool WaitsForWaiter { get; init; }

    /// <summary>Returns the key that stands for the use or the hold of a table in the search for deadlocks. No row has it.</summary>
    public static Key KeyOf(long table, bool isHold) => isHold ? TableKeys.Prefix(table).Successor : TableKeys.Prefix(table);

    /// <summary>Returns the id in such a key; null for other keys.</summary>
    public static long? TableIn(Key key) =>
        TableKeys.TableOf(key.Span) is var table && key.Length <= TableKeys.Prefix(table).Length + 1 ? table : null;

    /// <summary>Returns the obstacle for a table that a draft holds.</summary>
    public static TableObstacle OfHold(SystemView view, TableDescriptor held) => new(
        held.Id, view.Drafts.GetValueOrDefault(held.Hold!.Draft) is { } draft ? new(KeyOf(held.Id, isHold: true), draft.Owner) : null);

    /// <summary>Returns the obstacle for the rows of a table that a draft has closed.</summary>
    public static TableObstacle OfClosed(SystemView view, TableDescriptor closed) => OfHold(view, closed) with { IsOfUse = true };
}

/// <summary>
/// Waits until no other transaction is in the way of a request on a table. The wait takes part in the search for deadlocks.
/// </summary>
/// <param name="core">The services of the gateway.</param>
/// <param name="holder">The locks of the waiting transaction; null if no other request can wait for it.</param>
internal sealed class TableWait(GatewayServices core, LockHolder? holder)
{
    /// <summary>Test builds only: a wait for a table is not searched for deadlocks.</summary>
    public const string BugFindsNoDeadlock = "drafts.finds-no-deadlock";

    private const int FirstPauseMs = 8;
    private const int LongestPauseMs = 250;

    /// <summary>How long it may wait; null for as long as its request lasts.</summary>
    public TimeSpan? Timeout { get; init; } = holder?.Timeout;

    /// <summary>Returns the ids of the parents and children of a table.</summary>
    public static IEnumerable<long> LinkedTo(TableDescriptor table) =>
        table.Spec.ForeignKeys.Select(static key => key.Link!.Parent).Concat(table.Referrers.Select(static one => one.Table));

    /// <summary>Returns the ids of some tables, and of all that a write to them may use through foreign keys and their cascades.</summary>
    public static List<long> WithLinked(SystemView view, IEnumerable<TableDescriptor> written)
    {
        var changed = written.ToList();
        var seen = changed.Select(static table => table.Id).ToHashSet();
        for (var i = 0; i < changed.Count; i++)
        {
            var children = changed[i].Referrers.Select(static one => one.Table).Where(seen.Add);
            changed.AddRange(children.Select(id => view.TableOf(id)?.Info).OfType<TableDescriptor>());
        }

        return [.. changed.SelectMany(static table => LinkedTo(table).Prepend(table.Id)).Distinct()];
    }

    /// <summary>Waits until the catalog of this node changes, or for a time that grows with the round.</summary>
    public static async Task PauseAsync(GatewayServices core, RequestState scope, int round = int.MaxValue)
    {
        var pause = TimeSpan.FromMilliseconds(Math.Min(LongestPauseMs, FirstPauseMs << Math.Min(round, 5)));
        if (await core.AwaitViewAsync(scope.Fork(pause), core.View.Applied.Next) is not null)
        {
            // The rest of a request may be shorter than any timer.
            await core.PauseAsync(scope, TimeSpan.FromMilliseconds(1));
        }
    }

    /// <summary>
    /// Returns null when no draft of a database is announced. Before, this node may lack tables whose rows have committed.
    /// </summary>
    public static async ValueTask<GeoError?> AwaitPublicationAsync(GatewayServices core, RequestState scope, string database)
    {
        var awaited = core.View.AnnouncedDraftIn(database)?.Id;
        while (awaited is not null && core.View.Drafts.ContainsKey(awaited))
        {
            if (await core.AwaitViewAsync(scope, core.View.Applied.Next) is not null)
            {
                return GatewayServices.Deadline($"a transaction that changes tables of {database} did not complete its commit in time");
            }
        }

        return null;
    }

    /// <summary>Returns null when none of some tables is closed by the draft of another transaction.</summary>
    public Task<GeoError?> AwaitOpenAsync(RequestState scope, IReadOnlyList<long> tables) => RunAsync(
        scope, () => new(FindClosed(scope, tables) is { } closed ? TableObstacle.OfClosed(core.View, closed) : null));

    /// <summary>Returns null when the draft that holds a table has ended.</summary>
    public Task<GeoError?> AwaitEndAsync(RequestState scope, TableDescriptor held) =>
        RunAsync(scope, () => new(core.View.Drafts.ContainsKey(held.Hold!.Draft) ? TableObstacle.OfHold(core.View, held) : null));

    /// <summary>Returns the first of some tables that the draft of another transaction has closed; null if there is none.</summary>
    public TableDescriptor? FindClosed(RequestState scope, IEnumerable<long> tables) => tables
        .Where(id => scope.Schema.Draft?.Has(id) != true).Select(id => core.View.TableOf(id)?.Info)
        .FirstOrDefault(static table => table is { Hold.IsClosed: true });

    /// <summary>Returns the first closed table for which an open transaction must wait; null if there is none.</summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="transaction">The transaction. A draft waits for those that use its tables, so these do not wait for it.</param>
    /// <param name="tables">The tables of its next step.</param>
    /// <param name="writes">True if the step may also use the tables that foreign keys lead to.</param>
    public TableDescriptor? FindClosedTo(
        RequestState scope, TransactionState transaction, IEnumerable<TableDescriptor> tables, bool writes) =>
        FindClosed(scope, tables.SelectMany(table => (writes ? LinkedTo(table) : []).Prepend(table.Id))) is { Hold.Draft: var draft } closed
        && !transaction.Tables.All.Any(used => core.View.TableOf(used.Id)?.Info.Hold is { IsClosed: true } hold && hold.Draft == draft)
            ? closed
            : null;

    /// <summary>Returns null as soon as a function finds no obstacle, or the error that ends the wait.</summary>
    public async Task<GeoError?> RunAsync(RequestState scope, Func<ValueTask<TableObstacle?>> findObstacle)
    {
        var (began, checkAfter) = (core.Host.Time.GetTimestamp(), GatewayServices.LongWait);
        AwaitedTable? listed = null;
        try
        {
            for (var round = 0; await findObstacle() is { } obstacle; round++)
            {
                holder?.NoteWaitingForTable(obstacle.Lock);
                listed = core.Requests.NoteWait(listed, scope, began, obstacle);
                var error = await RefusalOfAsync(scope, obstacle, began);
                if (error is null && core.Host.Time.GetElapsedTime(began) > checkAfter)
                {
                    checkAfter += GatewayServices.LongWait;
                    error = await core.CheckFollowsCatalogAsync(scope);
                }

                if (error is not null)
                {
                    return error;
                }

                await PauseAsync(core, scope, round);
            }

            return null;
        }
        finally
        {
            holder?.EndWaiting();
            core.Requests.EndWait(listed);
        }
    }

    private async Task<GeoError?> RefusalOfAsync(RequestState scope, TableObstacle obstacle, long began)
    {
        var table = core.View.TableOf(obstacle.Table)?.Info.Spec.Name ?? "";
        if (scope.IsOver)
        {
            return GatewayServices.Deadline($"the request ended while it waited for the lock on relation \"{table}\"; nothing was done");
        }

        if (core.Host.Time.GetElapsedTime(began) >= Timeout)
        {
            return LockErrors.TableTimedOut(table);
        }

        if (holder is null || PlantedBug.Is(BugFindsNoDeadlock))
        {
            return null;
        }

        var isVictim = obstacle.WaitsForWaiter
            || (obstacle.Lock is { } awaited && await core.Locks.IsVictimAsync(holder, awaited, awaited.Owner.Node));
        return isVictim ? LockErrors.TableDeadlock(table) : null;
    }
}
