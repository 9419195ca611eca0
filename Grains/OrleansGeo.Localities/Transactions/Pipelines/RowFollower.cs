using System.Runtime.CompilerServices;

namespace OrleansGeo.Localities;

/// <summary>
/// Lets a transaction change one row while the last holder of its lock is still committing. It then depends on that commit. Until
/// <see cref="AwaitCommitAsync"/> has succeeded, it must show no row and no error that rows have caused. See docs/adr/0075.
/// </summary>
internal sealed class RowFollower(GatewayServices core, OpenReads reads, TransactionState transaction, LockHolder holder)
{
    /// <summary>Test builds only: a transaction waits for the lock of a row until its holder has committed.</summary>
    public const string BugNeverFollows = "pipelines.never-follows";

    /// <summary>Test builds only: a statement after a savepoint follows a commit.</summary>
    public const string BugFollowsInSavepoint = "pipelines.follows-in-savepoint";

    /// <summary>The next row that is locked may be followed. Its statement changes only this row, and none of its index entries.</summary>
    public bool IsAllowed { get; set; }

    /// <summary>The version that it has read before its commit was known; null if there is none, or if that is known now.</summary>
    public PendingVersion? Followed { get; private set; }

    /// <summary>Returns true if <see cref="LockAsync"/> can serve a request.</summary>
    public bool TryBegin(List<Key> keys, LockRequest request)
    {
        (var isAllowed, IsAllowed) = (IsAllowed, false);

        // After a return to a savepoint, the transaction could commit although its client has seen the effect of a failed commit.
        var isFree = Followed is null && (transaction.Savepoints.Count == 0 || PlantedBug.Is(BugFollowsInSavepoint));
        return isAllowed && isFree && request is { Strength: LockStrength.NoKeyUpdate, Waiting: LockWaiting.Wait }
            && keys is [var key] && !transaction.Reads.Rows.ContainsKey(key) && CommitPipelines.HasOnlyLockedReads(transaction)
            && !PlantedBug.Is(BugNeverFollows);
    }

    /// <summary>Locks one row. If it follows a commit, it adds that version to the reads, and returns no answer.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<LockResult> LockAsync(
        RequestState scope, List<Key> keys, (string Table, ImmutableArray<Datum> Key) row, LockRequest request)
    {
        var key = keys[0];
        LockResult result;
        core.Pipelines.CountWaiter(key, 1);
        try
        {
            result = await new LockCalls(core, holder, request with { MayFollow = true }).LockAsync(scope, keys);
        }
        finally
        {
            core.Pipelines.CountWaiter(key, -1);
        }

        if (result.Followed is not { } version)
        {
            return result;
        }

        Followed = version;
        transaction.ReadAt ??= request.ReadAt;
        transaction.Reads.AddRow(key, new(row.Table, row.Key, PendingVersion.UnknownTimestamp), version.Value);

        // A row that does not fit into the memory of the transaction is read again, and must then be stored.
        if (transaction.Reads.Kept(key) is null)
        {
            return result with { Error = await AwaitCommitAsync(scope) };
        }

        return result;
    }

    /// <summary>
    /// Waits for the commit of <see cref="Followed"/>, and lets the transaction see all of it. Returns null, or the error that ends the
    /// statement. After a conflict, the transaction cannot commit.
    /// </summary>
    public ValueTask<GeoError?> AwaitCommitAsync(RequestState scope) => Followed is null ? default : new(AwaitAsync(scope, Followed));

    private async Task<GeoError?> AwaitAsync(RequestState scope, PendingVersion version)
    {
        if (!await (holder.Timeout is { } timeout ? scope.Fork(timeout) : scope).TryWaitAsync(version.Committed))
        {
            return scope.IsOver ? LockErrors.Deadline(core.View, version.Key) : LockErrors.TimedOut(core.View, version.Key);
        }

        // A statement that begins again has taken its read back.
        var (at, isRead) = (await version.Committed, transaction.Reads.Rows.ContainsKey(version.Key));
        if (at is null && isRead)
        {
            return LockErrors.FollowedFailure(core.View, version.Key);
        }

        if (at > transaction.ReadAt && await reads.MoveTimestampAsync(scope, transaction, at.Value) is { } error)
        {
            return error;
        }

        if (isRead)
        {
            transaction.Reads.SetVersion(version.Key, at!.Value);
        }

        Followed = null;
        return null;
    }
}
