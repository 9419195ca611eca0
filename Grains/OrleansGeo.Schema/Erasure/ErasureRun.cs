namespace OrleansGeo.Schema.Erasure;

/// <summary>
/// The work of an erasure that needs the keys of its rows. They are personal data, so they stay in the memory of this node, and the work
/// records no position. Another leader of the system range begins it again, and finds what is left.
/// </summary>
internal sealed class ErasureRun
{
    /// <summary>Test builds only: the versions are removed as soon as the rows are deleted.</summary>
    public const string BugSkipsWait = "erasure.skips-wait";

    // A range recognizes a late copy of a write by its version or its record. No gateway retries for longer than this, with a margin. The
    // readers of change feeds get the deletions meanwhile, and the calls of an earlier leader have ended.
    private static readonly TimeSpan s_quietTime = GatewayServices.LongWait * 1.2;

    private readonly ErasureCalls _calls;
    private readonly ErasureDeletion _deletion;
    private readonly OperationRecord _operation;
    private readonly ErasureState _state;

    private ErasureRun(GatewayServices core, RowServices rows, OperationRecord operation, ErasureState state, HlcTimestamp begun)
    {
        (_calls, _operation, _state) = (new(core, operation), operation, state);
        _deletion = new(_calls, rows, state, begun);
    }

    /// <summary>Has the state after the work, or the reason for a failure. With neither, the work must begin again.</summary>
    public Task<(ErasureState? State, string? Failure)> Result { get; private set; } = null!;

    public long Deleted => _deletion.Deleted;

    public string Activity => _calls.Obstacle is { } obstacle ? $"{_calls.Activity}: {obstacle}" : _calls.Activity;

    private GatewayServices Core => _calls.Core;

    /// <summary>Begins to delete the rows, and then to remove their versions.</summary>
    public static ErasureRun Begin(GatewayServices core, RowServices rows, OperationRecord operation, ErasureState state)
    {
        var run = new ErasureRun(core, rows, operation, state, operation.Begun);
        run.Result = CatchAsync(run.RemoveAsync);
        return run;
    }

    /// <summary>
    /// Begins only to delete the rows, in tables that no client has written yet. If a foreign key refuses that, the result has further
    /// <see cref="ErasureState.BrokenKeys"/> and no <see cref="ErasureState.DeletedAt"/>.
    /// </summary>
    public static ErasureRun BeginDeletion(GatewayServices core, RowServices rows, OperationRecord operation, ErasureState state)
    {
        var run = new ErasureRun(core, rows, operation, state, HlcTimestamp.Max);
        run.Result = CatchAsync(run.DeleteAsync);
        return run;
    }

    private static async Task<(ErasureState? State, string? Failure)> CatchAsync(Func<Task<ErasureState>> work)
    {
        try
        {
            return (await work(), null);
        }
        catch (ErasureStoppedException stopped)
        {
            return (null, stopped.Failure);
        }
    }

    private async Task<ErasureState> DeleteAsync()
    {
        try
        {
            return _state with { DeletedAt = (await _deletion.RunAsync()).At };
        }
        catch (ErasureStoppedException) when (
            _deletion.Refusal is { } refusal && ErasureRules.FindBrokenKeys(Core.View, _state, refusal) is [_, ..] keys)
        {
            return _state with { BrokenKeys = [.. _state.BrokenKeys, .. keys] };
        }
    }

    private async Task<ErasureState> RemoveAsync()
    {
        var search = await _deletion.RunAsync();
        while (FindEarlierWork(search.At) is not null)
        {
            _calls.Activity = "the rows are deleted";
            await _calls.RepeatAsync(_ => Task.FromResult(FindEarlierWork(HlcTimestamp.Later(search.At, Core.Host.Clock))));
            search = await _deletion.RunAsync();
        }

        var removal = new HistoryRemoval(_calls, search, _state.CollectsUpTo);
        _calls.Activity = "the rows are deleted; searching the indexes";
        await removal.PlanAsync(ListPartitions());

        _calls.Activity = $"the rows are deleted; waiting {s_quietTime.TotalSeconds} seconds for requests that may still be retried";
        for (var began = Core.Host.Time.GetTimestamp(); Core.Host.Time.GetElapsedTime(began) < s_quietTime && !PlantedBug.Is(BugSkipsWait);)
        {
            _calls.NewRequest();
            await _calls.PauseAsync();
        }

        _calls.Activity = "removing the old versions";
        await removal.RemoveAsync();
        var (seal, partitions) = (Core.Host.NextTimestamp(), ListPartitions());
        var partitionMax = Core.View.TablesByPartition.Keys.Max();
        await _calls.EraseAsync([.. partitions.Select(static id => TableKeys.Span(id))], new(search.At) { Seal = seal });
        var view = Core.View;
        return _state.WithRemains(await Core.Host.ScanBesideAsync(() => removal.FindRemains(view).ToArray())) with
        {
            Stage = ErasureStage.Settling,
            DeletedAt = search.At,
            Reused = [.. search.FindReused()],
            Seal = seal,
            PartitionMax = partitionMax,
            Nodes = [.. Core.View.Nodes.Values.Select(static node => node.Name)],
        };
    }

    private string? FindEarlierWork(HlcTimestamp deletedAt) =>
        ErasureRules.FindEarlierWork(Core.View, _operation.Database, _state.Tables.Select(one => _calls.TableOf(one.Id)), deletedAt);

    // Those of a table that is being removed get no seal, so the nodes wait until their replicas are gone.
    private bool IsBeingRemoved(long partition) => Core.View.TableOf(partition)!.Info is var table
        && Core.View.Dropped.ContainsKey(table.Id) && !DroppedTables.MayBeKept(Core.View, table);

    private long[] ListPartitions() =>
    [
        .. Core.View.RangesByStart.Values.Select(static range => range.PartitionId).Distinct()
            .Where(id => Core.View.TableOf(id)?.Info.Database == _operation.Database && !IsBeingRemoved(id)),
    ];
}
