namespace OrleansGeo.Ranges;

/// <summary>
/// Limits the logs of a range's witnesses, at its leader.
/// <para>
/// A witness keeps the end of the log, and of the range only its descriptor. Replica.Witness.cs decides what that means for elections, and
/// how long the log may become.
/// </para>
/// <para>
/// A witness applies entries like all other replicas, but uses only those that change the descriptor: the members, the span, and what was
/// declared. So it answers no read, and callers learn that there is no replica here.
/// </para>
/// </summary>
internal sealed class WitnessLog(DurableLog log)
{
    private LogIndex _truncationDeclared;

    // While too many voters are offline, the log of a witness must not grow without limit. Before any of it is truncated, the range records
    // in its own log, and so in the directory, that it would not survive the failures that it should survive. It takes that back when
    // enough voters hold the truncated entries.
    public void Limit()
    {
        var isTruncated = log.Descriptor!.IsWitnessLogTruncated;
        if (isTruncated && log.Core.IsWitnessLogFull)
        {
            log.Core.AllowWitnessTruncation();
        }
        else if (log.Applied >= _truncationDeclared && (isTruncated ? log.Core.IsWitnessLogCovered : log.Core.IsWitnessLogFull)
            && log.TryPropose(RangeCommand.SetWitnessLogTruncated(!isTruncated), out var index))
        {
            _truncationDeclared = index;
        }
    }
}
