namespace OrleansGeo.Localities;

/// <summary>
/// The turn of a request whose write has met row locks. The request takes the locks itself, and sends the write again. So it waits in the
/// same queues as the transactions of SQL, holds no intents meanwhile, and takes part in the search for deadlocks. The turn also has
/// the request's <see cref="ParentLocks"/>.
/// <para>
/// The former holder has probably changed the rows, so a write that depends on earlier reads is refused. The request then keeps the locks
/// for a moment, while it reads again.
/// </para>
/// </summary>
internal sealed class WriteTurn(GatewayServices core, HlcTimestamp began)
{
    /// <summary>Test builds only: a refused write loses its locks at once.</summary>
    public const string BugEndsAtRefusal = "locks.turn-ends-at-refusal";

    // Two reads and a write over the longest distance.
    private static readonly TimeSpan s_kept = TimeSpan.FromSeconds(1);

    private readonly LockHolder _holder = new(core, began) { IsRepeatable = true };
    private int _uses;

    /// <summary>True while it waits for a row lock.</summary>
    public bool IsWaiting => _holder.Waiter is not null;

    /// <summary>Its state in the search for deadlocks, while it waits.</summary>
    public LockOwnerState State => _holder.State;

    /// <summary>Returns the locks of a request. It begins a turn if the request has none, and else continues it.</summary>
    public static LockHolder HolderOf(GatewayServices core, RequestState scope)
    {
        if (scope.Holder is null)
        {
            scope.Turn = new(core, scope.Began);
            scope.Holder = scope.Turn._holder;
        }

        scope.Turn?._uses += 1;
        return scope.Holder;
    }

    /// <summary>Locks the keys of some writes for a request. Returns null, or the error that prevents it.</summary>
    public static async Task<GeoError?> AwaitAsync(
        GatewayServices core, RequestState scope, ImmutableArray<KeyWrite> writes, RangeOutcome.RowsLocked locked)
    {
        var (holder, refused) = (HolderOf(core, scope), locked.Locks.Select(static one => one.Key).ToHashSet());
        var isSmall = writes.Length <= LockCalls.KeysPerCall;
        var needed = await core.RunAsync(!isSmall, () => writes
            .Where(write => refused.Contains(write.Key)
                || (isSmall && !write.IsSharedLock && !holder.Locks.HasGrant(write.Key, write.LockStrength)))
            .ToLookup(static write => write.LockStrength, static write => write.Key));
        return (await RepeatAsync(core, holder, scope, async () =>
        {
            var removed = await new LockCalls(core, holder, new(LockStrength.Update)).LockAsync(scope, needed[LockStrength.Update]);
            if (removed.Error is not null)
            {
                return removed;
            }

            return await new LockCalls(core, holder, new(LockStrength.NoKeyUpdate)).LockAsync(scope, needed[LockStrength.NoKeyUpdate]);
        })).Error;
    }

    /// <summary>Waits for the children of the global parents that some writes remove. No range knows their locks.</summary>
    public static async ValueTask<GeoError?> AwaitChildrenAsync(GatewayServices core, RequestState scope, ImmutableArray<KeyWrite> writes)
    {
        if (scope.Schema.Tables?.All.Any(ParentLocks.IsGlobal) != true || !ParentLocks.AreTaken)
        {
            return null;
        }

        var view = core.View;
        var keys = await core.RunAsync(writes.Length > LockCalls.KeysPerCall, () => writes
            .Where(write => write.LockStrength == LockStrength.Update && ParentLocks.IsReferenced(view, write.Key))
            .Select(static write => write.Key).ToArray());
        if (keys.Length == 0)
        {
            return null;
        }

        var holder = HolderOf(core, scope);
        return (await RepeatAsync(
            core, holder, scope, () => new ParentLocks(core, holder).ExcludeChildrenAsync(scope, keys, LockWaiting.Wait))).Error;
    }

    /// <summary>Takes locks. After a deadlock, a request that relies on none of its locks releases them all, and tries again.</summary>
    public static async Task<LockResult> RepeatAsync(
        GatewayServices core, LockHolder holder, RequestState scope, Func<Task<LockResult>> take)
    {
        while (true)
        {
            var result = await take();
            if (!holder.IsRepeatable || !LockErrors.IsDeadlock(result.Error) || holder.Locks.HasGrants)
            {
                return result;
            }

            holder.ReleaseAll();
            await core.BackOffAsync(scope, 0);
        }
    }

    /// <summary>Ends the turn after a write: at once if that is done, else unless the request returns soon.</summary>
    public void End(bool isDone)
    {
        _uses++;
        if (isDone || PlantedBug.Is(BugEndsAtRefusal))
        {
            _holder.ReleaseAll();
        }
        else if (_holder.Owner is not null)
        {
            _ = EndLaterAsync(_uses);
        }
    }

    private async Task EndLaterAsync(int uses)
    {
        await Task.Delay(s_kept, core.Host.Time);
        if (uses == _uses)
        {
            _holder.ReleaseAll();
        }
    }
}
