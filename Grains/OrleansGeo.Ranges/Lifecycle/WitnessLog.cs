namespace OrleansGeo.Ranges;

/// <summary>
/// Clears <see cref="RangeDescriptor.IsWitnessLogTruncated"/> at the leader of a range, once enough voters hold the truncated entries. Only
/// data from before <see cref="ClusterVersion.Fourth"/> has that mark.
/// </summary>
internal sealed class WitnessLog(DurableLog log)
{
    private LogIndex _proposed;

    public void ClearMark()
    {
        if (log.Descriptor!.IsWitnessLogTruncated && log.Applied >= _proposed && log.Core.IsWitnessLogCovered
            && log.TryPropose(RangeCommand.SetWitnessLogTruncated(false), out var index))
        {
            _proposed = index;
        }
    }
}
