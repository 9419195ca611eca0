namespace OrleansGeo.Localities;

/// <summary>
/// Keeps the rule of FOLLOWS for the unchecked writes of a transaction: <b>if the parent of a row exists, both are in one region.</b>
/// <para>
/// A row that names a new parent moves to the region of that parent. The commit requires that the parent is still there
/// (<see cref="RequiredParents"/>). A parent that gets a new region takes its followers along. It has scanned for them, and its commit
/// checks the scanned spans again. So of a new follower and a move of its parent, the later commit sees the other or fails, as for a new
/// child and a deletion in <see cref="ForeignKeyEnforcer"/>.
/// </para>
/// <para>
/// Without a foreign key, followers outlive their parent, and stay where they are. A new parent with the same key takes them along too.
/// </para>
/// <para>
/// A <see cref="LargeMove"/> leaves the followers of one tenant to a switch.
/// </para>
/// <para>
/// A move is no change of the row. It fires no trigger, and no foreign key acts on it, because none contains the region of a follower.
/// </para>
/// </summary>
internal sealed class RowFollowing(GatewayServices core, KeySteps steps)
{
    /// <summary>Test builds only: a row stays in the region in which it was written.</summary>
    public const string BugIgnoresParent = "tenants.ignores-parent";

    /// <summary>Test builds only: a row that moves with its parent leaves its own followers behind.</summary>
    public const string BugMovesOneLevel = "tenants.moves-one-level";

    private const int RowsOnThreadMax = KeySteps.RowsOnThreadMax;

    /// <summary>Returns the region for the followers of a parent that was located; null if the transaction knows none.</summary>
    /// <remarks>A trigger may log the deletion of a parent. The log then goes where the parent was.</remarks>
    public static string? RegionOf(TransactionState transaction, WantedParent parent) =>
        (ParentReads.PlaceOf(transaction, parent)
            ?? parent.Places.Where(place => transaction.Writes.Find(place) is { HasMovedAway: false }).Cast<Key?>().FirstOrDefault())
            is { } found ? parent.RegionOf(found) : null;

    /// <summary>Moves the written rows to their parents, and followers to the written rows. Returns null if that is done.</summary>
    public ValueTask<ForeignKeyFault?> RunAsync(RequestState scope, TransactionState transaction) =>
        transaction.Writes.Unchecked.Exists(TenantWrite.IsOfTenants) ? new(RunAsync(scope, transaction, isEarly: false)) : default;

    /// <summary>Does the same before all writes are known, so a parent may be missing. The rows must be placed again afterwards.</summary>
    public ValueTask<ForeignKeyFault?> PlaceEarlyAsync(RequestState scope, TransactionState transaction) =>
        transaction.Writes.Unchecked.Exists(TenantWrite.IsOfTenants) ? new(RunAsync(scope, transaction, isEarly: true)) : default;

    // Each round follows the moves of the one before.
    private async Task<ForeignKeyFault?> RunAsync(RequestState scope, TransactionState transaction, bool isEarly)
    {
        var (before, fault) = (transaction.Writes, default(ForeignKeyFault));
        var (placed, large, rowsMax) = (new List<TenantWrite[]>(), default(TenantMove), transaction.Limits.RowsMax);
        for (var depth = 0; fault is null && !transaction.Writes.Unchecked.IsEmpty && !IsCutShort(depth); depth++)
        {
            var writes = transaction.Writes;
            var tables = await core.RunAsync(writes.Unchecked.Count > RowsOnThreadMax, () => TenantWrite.Of(writes));
            transaction.Writes = writes.With([]);
            placed.AddRange(tables);
            fault = depth > GeoLimits.CascadeDepthMax ? ForeignKeyFault.TooDeep(writes.Unchecked[0].Cause) : null;
            foreach (var rows in depth == 0 ? tables : [])
            {
                fault ??= await JoinParentsAsync(scope, transaction, rows, isEarly);
            }

            if (depth == 0 && transaction.LargeMove?.FindIn(tables, writes) is var (root, move))
            {
                var isLeft = transaction.LargeMove.TryLeave(move);
                (large, rowsMax) = isLeft ? (null, rowsMax) : (move, Math.Min(rowsMax, writes.Rows + (2 * transaction.LargeMove.RowsMax)));
                tables = isLeft ? [.. tables.Select(rows => rows.Except([root]).ToArray()).Where(rows => rows.Length > 0)] : tables;
            }

            foreach (var rows in tables)
            {
                fault ??= await FetchFollowersAsync(scope, transaction, rows, rowsMax);
            }
        }

        if (fault is { Error.Kind: GeoErrorKind.TooLarge } && large is not null && transaction.LargeMove!.Left.Add(large))
        {
            transaction.Writes = before;
            return await RunAsync(scope, transaction, isEarly);
        }

        if (fault is { Error.Kind: GeoErrorKind.TooLarge } && placed.Exists(static rows => Array.Exists(rows, IsMovedRoot)))
        {
            fault = WithAdvice(fault, transaction.LargeMove);
        }

        fault ??= await new LocalChildrenWatch(core, steps, scope, transaction).RunAsync(placed);
        transaction.Writes = transaction.Writes.With(before.Unchecked);
        return fault;

        static bool IsCutShort(int depth) => depth > 0 && PlantedBug.Is(BugMovesOneLevel);

        static bool IsMovedRoot(TenantWrite row) => row.HasMoved && RowLayout.Of(row.Table).References.Following is null;
    }

    private static ForeignKeyFault WithAdvice(ForeignKeyFault fault, LargeMove? large)
    {
        var advice = large?.Obstacle is { } obstacle
            ? $"a tenant of this size cannot move now, because {obstacle}"
            : "to move a tenant of this size, send an UPDATE of only its row, outside of a transaction block";
        return fault with { Error = fault.Error with { Detail = $"{fault.Error.Detail}; {advice}" } };
    }

    private async Task<ForeignKeyFault?> JoinParentsAsync(
        RequestState scope, TransactionState transaction, TenantWrite[] rows, bool isEarly)
    {
        var table = rows[0].Table;
        if (RowLayout.Of(table).References.Following is not { } spec || PlantedBug.Is(BugIgnoresParent))
        {
            return null;
        }

        if (ForeignKey.Of(scope.View, table, spec) is not { } key)
        {
            return new(GatewayServices.Outdated);
        }

        var isLarge = rows.Length > RowsOnThreadMax;
        var placement = await core.RunAsync(isLarge, () => new FollowerPlacement(key, rows) { MayLackParents = isEarly });
        if (await steps.Parents.LocateAsync(scope, transaction, placement.Parents) is { } unread)
        {
            return unread;
        }

        var (moves, refusal) = await core.RunAsync(isLarge, () => placement.Decide(transaction));
        return refusal ?? await MoveAsync(scope, transaction, key, moves);
    }

    private async Task<ForeignKeyFault?> FetchFollowersAsync(
        RequestState scope, TransactionState transaction, TenantWrite[] rows, int writtenMax)
    {
        var table = rows[0].Table;
        var keys = RowLayout.Of(table).References.HasFollowers ? ForeignKey.AllTo(scope.View, table) : [];
        foreach (var key in keys.Where(static key => key.Spec.IsFollowing))
        {
            var searches = await core.RunAsync(rows.Length > RowsOnThreadMax, () => FollowerSearch.Of(key, rows, transaction.Writes));
            foreach (var search in searches)
            {
                if (await FetchAsync(scope, transaction, key, search, writtenMax) is { } fault)
                {
                    return fault;
                }
            }
        }

        return null;
    }

    private async Task<ForeignKeyFault?> FetchAsync(
        RequestState scope, TransactionState transaction, ForeignKey key, FollowerSearch search, int writtenMax)
    {
        if (await KeySteps.LockAsync(scope, transaction, key, search.Parents) is { } unlocked)
        {
            return unlocked;
        }

        // A move writes a row in both regions.
        var rowsMax = Math.Max(0, writtenMax - transaction.Writes.Rows) / 2;
        var (found, error) = await steps.Children.FindAsync(
            scope, transaction, key, search.Parents, rowsMax + 1, needsWholeRows: false, search.From);
        if ((error ?? (found.Count > rowsMax ? KeySteps.TooManyRows(transaction) : null)) is { } unread)
        {
            return ForeignKeyFault.Of(key, unread, search.Parents[0].Cause);
        }

        return await MoveAsync(scope, transaction, key, found.ConvertAll(row => new FollowerMove(row.Key, search.To, row.Parent.Cause)));
    }

    private async Task<ForeignKeyFault?> MoveAsync(
        RequestState scope, TransactionState transaction, ForeignKey key, List<FollowerMove> moves)
    {
        foreach (var (step, some) in moves.Chunk(FollowerMove.RowsPerStep).Index())
        {
            // Replicas of this node answer at once. Without a pause, all steps would be one piece of work.
            if (step > 0)
            {
                await Task.Yield();
            }

            var writes = new StepWrite[some.Length];
            for (var i = 0; i < writes.Length; i++)
            {
                if (some[i].TryMap(key.Child, out writes[i]) is { } invalid)
                {
                    return ForeignKeyFault.Of(key, invalid, some[i].Cause);
                }
            }

            var fault = await steps.Writer.WriteAsync(scope, transaction, writes, some[0].Region);
            if (fault?.Refusal is { Reason: RefusalReason.NotUnique } duplicate)
            {
                return new(RowWrites.Refusal(key.Child, duplicate), some[duplicate.Position].Cause);
            }

            if ((fault?.Error ?? transaction.Limits.Check(transaction.Writes)) is { } refused)
            {
                return ForeignKeyFault.Of(key, refused, (fault?.WriteIn(writes) ?? writes[0]).Cause!.Value);
            }
        }

        return null;
    }
}
