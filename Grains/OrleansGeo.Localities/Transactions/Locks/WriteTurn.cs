namespace OrleansGeo.Localities;

/// <summary>
/// The turn of a request whose write has met row locks. The request takes the locks itself, and sends the write again. So it waits in the
/// same queues as the transactions of SQL, holds no intents meanwhile, and takes part in the search for deadlocks.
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

    /// <summary>Locks the keys of some writes for a request. Returns null, or the error that prevents it.</summary>
    public static async Task<GeoError?> AwaitAsync(
        GatewayServices core, RequestState scope, ImmutableArray<KeyWrite> writes, RangeOutcome.RowsLocked locked)
    {
        if (scope.Holder is null)
        {
            scope.Turn = new(core, scope.Began);
            scope.Holder = scope.Turn._holder;
        }

        var holder = scope.Holder;
        var needed = writes.Length > LockHolder.KeysPerCall ? []
            : writes.Where(write => !write.IsSharedLock && holder.GrantOf(write.Key) is null).Select(static write => write.Key);
        Key[] keys = [.. needed.Union(locked.Locks.Select(static one => one.Key))];
        scope.Turn?._uses += 1;
        while (true)
        {
            var error = (await holder.LockAsync(scope, keys, readAt: null, LockWaiting.Wait)).Error;
            if (!holder.IsRepeatable || !LockErrors.IsDeadlock(error) || holder.HasGrants)
            {
                return error;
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
