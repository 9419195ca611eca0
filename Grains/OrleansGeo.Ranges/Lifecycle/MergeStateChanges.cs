namespace OrleansGeo.Ranges;

/// <summary>The change of a range's merge state that its leader has proposed. Only one is in flight at a time.</summary>
internal sealed class MergeStateChanges(DurableLog log)
{
    // Ahead of the applied index while this leader's change of the merge state is in flight.
    private LogIndex _proposed;
    private bool _isFreezeProposed;

    public bool IsInFlight => _proposed > log.Applied;

    /// <summary>True from the proposal of a freeze until the range is thawed.</summary>
    public bool IsFrozen => log.Descriptor?.Merge is { } merge && (merge.IsFrozen || (_isFreezeProposed && IsInFlight));

    public bool TryPropose(MergeState state)
    {
        if (IsInFlight || !log.TryPropose(RangeCommand.SetMergeState(log.Descriptor!.Generation, state), out var index))
        {
            return false;
        }

        (_proposed, _isFreezeProposed) = (index, state.IsFrozen);
        return true;
    }

    /// <summary>Notes that the last entry of the log is a merge.</summary>
    public void NoteMergeProposed() => (_proposed, _isFreezeProposed) = (log.Core.LastIndex, false);

    public void ForgetProposal() => _proposed = default;
}
