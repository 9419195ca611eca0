namespace OrleansGeo.Reports;

/// <summary>The ranges of the cluster by their problems, as one node sees them.</summary>
/// <param name="At">The wall time of that node.</param>
/// <param name="Ranges">The number of all ranges.</param>
/// <param name="Asked">The number of ranges that were asked for a strong read.</param>
/// <param name="Answered">The number of those that answered.</param>
/// <param name="Groups">The ranges with a problem, worst first. Each range counts only for its worst problem.</param>
[Encoded]
internal sealed record RangeSurvey(HlcTimestamp At, int Ranges, int Asked, int Answered, ImmutableArray<TroubledRanges> Groups);

/// <summary>The ranges that have one problem.</summary>
/// <param name="Trouble">The problem.</param>
/// <param name="Ranges">Their number.</param>
/// <param name="HasSystemRange">True if the system range is among them.</param>
/// <param name="Tables">Their tables as <see cref="RangeInfo.Table"/> names them, with the most affected first.</param>
/// <param name="Nodes">The nodes that answer, but whose replica of such a range is behind, has failed or lacks disk space.</param>
[Encoded]
internal sealed record TroubledRanges(
    RangeTrouble Trouble, int Ranges, bool HasSystemRange, ImmutableArray<string> Tables, ImmutableArray<string> Nodes);

/// <summary>The problems of a range, from the worst to the least.</summary>
internal enum RangeTrouble : byte
{
    /// <summary>A majority of its voters is known to be down.</summary>
    NoQuorum = 1,

    /// <summary>The node does not reach a majority of its voters; other nodes may.</summary>
    Unreachable = 2,

    /// <summary>A majority of its voters answers heartbeats, but a strong read failed.</summary>
    NoAnswer = 3,

    /// <summary>Too few of its voters could acknowledge a write.</summary>
    NoWrites = 4,

    /// <summary>One of its replicas could not acknowledge a write.</summary>
    UnderReplicated = 5,

    /// <summary>All its replicas work, but they are too few or too close together for its survival goal.</summary>
    GoalUnmet = 6,

    /// <summary>Its replicas are not where its table requires them.</summary>
    Misplaced = 7,
}
