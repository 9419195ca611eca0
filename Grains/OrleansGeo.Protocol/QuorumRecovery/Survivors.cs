namespace OrleansGeo.Protocol;

/// <summary>A replica of a range that may have to be recovered, as its node describes it.</summary>
/// <param name="Descriptor">The range, as of the last entry that the replica has applied.</param>
/// <param name="Term">The term of the last log entry that can be applied.</param>
/// <param name="Through">The index of that entry.</param>
/// <param name="Closed">A replica with the log up to there has every write at or below this timestamp.</param>
/// <param name="FirstIntent">
/// From this timestamp on, rows may be locked by transactions that are undecided as far as the replica knows.
/// </param>
/// <param name="Leader">The leader that the replica hears, or its own node if it leads with a lease; none when it hears no leader.</param>
/// <param name="IsLogOnly">True when the replica has only a log and no data, whatever its range says about it.</param>
[Encoded]
internal sealed record SurvivingReplica(
    RangeDescriptor Descriptor, Term Term, LogIndex Through, HlcTimestamp Closed, HlcTimestamp FirstIntent, NodeId Leader,
    bool IsLogOnly);

internal closed partial record RangeOperation
{
    /// <summary>
    /// Returns what the receiving node has of these keys, in whatever ranges it last knew them. Used for ranges that lost their quorum.
    /// </summary>
    [Encoded(40)]
    public sealed record FindSurvivors(ImmutableArray<KeySpan> Spans) : RangeOperation;

    /// <summary>
    /// Returns writes that the receiving node set aside when it returned with a replica of a range that had been recovered without them.
    /// Answered with <see cref="RangeOutcome.Scanned"/>, by key, and then from the latest version to the earliest.
    /// </summary>
    /// <param name="Lost">The old range.</param>
    /// <param name="After">The last key of the previous answer; the lowest key to begin.</param>
    /// <param name="AfterVersion">Its version.</param>
    /// <param name="RowsMax">The maximum number of rows.</param>
    [Encoded(41)]
    public sealed record ReadLeftBehind(RangeId Lost, Key After, HlcTimestamp AfterVersion, int RowsMax) : RangeOperation;
}

internal closed partial record RangeOutcome
{
    /// <summary>The answer to <see cref="RangeOperation.FindSurvivors"/>.</summary>
    [Encoded(40)]
    public sealed record Survivors(ImmutableArray<SurvivingReplica> Replicas) : RangeOutcome;
}
