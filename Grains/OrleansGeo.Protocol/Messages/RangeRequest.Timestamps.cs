namespace OrleansGeo.Protocol;

/// <summary>The part of a span that is in one range.</summary>
/// <param name="Range">The range.</param>
/// <param name="Span">The part.</param>
/// <param name="Generation">As for <see cref="RangeOperation.Routed"/>.</param>
/// <param name="SchemaVersion">As for <see cref="RangeOperation.Versioned"/>; zero if the caller relies on none.</param>
[Encoded]
internal sealed record RangePart(RangeId Range, KeySpan Span, long Generation, int SchemaVersion);

/// <summary>A part for which a node has no timestamp.</summary>
/// <param name="Position">Its position in the request.</param>
/// <param name="Hint">The node that may be the leaseholder of its range.</param>
[Encoded]
internal sealed record UnansweredPart(int Position, NodeId Hint);

internal closed partial record RangeOperation
{
    /// <summary>
    /// Asks a node for the <see cref="LatestTimestamp"/> of several of its ranges.
    /// </summary>
    [Encoded(100)]
    public sealed record LatestTimestamps(ImmutableArray<RangePart> Parts) : RangeOperation;

    /// <summary>
    /// Asks a node for its clock, and for the parts whose lease it lacks. It waits for nothing, and is no request of these ranges. Answered
    /// like <see cref="LatestTimestamps"/>.
    /// </summary>
    [Encoded(214)]
    public sealed record ConfirmLeases(ImmutableArray<RangePart> Parts) : RangeOperation
    {
        /// <summary>True to leave the parts with intents unanswered too. Their commits may be above the clock of this node.</summary>
        [Since(4)]
        internal bool SkipsIntents { get; init; }
    }
}

internal closed partial record RangeOutcome
{
    /// <summary>The answer to <see cref="RangeOperation.LatestTimestamps"/>.</summary>
    /// <param name="Latest">The highest timestamp of the parts that were answered.</param>
    /// <param name="Unanswered">The other parts. The caller must ask their ranges itself.</param>
    [Encoded(100)]
    public sealed record TimestampsFound(HlcTimestamp Latest, ImmutableArray<UnansweredPart> Unanswered) : RangeOutcome;
}
