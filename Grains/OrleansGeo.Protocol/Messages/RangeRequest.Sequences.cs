namespace OrleansGeo.Protocol;

internal closed partial record RangeOperation
{
    /// <summary>
    /// Takes the next values of the sequence of a column from the gateway of the receiving node. Answered with
    /// <see cref="RangeOutcome.SequenceValues"/>.
    /// </summary>
    [Encoded(200)]
    public sealed record TakeSequenceValues(Key Counter, int Position, int Count) : RangeOperation;

    /// <summary>
    /// Makes the node stop handing out the values that it has reserved with a version of the counter. The answer has the first of them.
    /// </summary>
    [Encoded(201)]
    public sealed record ReturnSequenceValues(Key Counter, HlcTimestamp Version) : RangeOperation;
}

internal closed partial record RangeOutcome
{
    /// <summary>Values of a sequence.</summary>
    /// <param name="Values">None if the node has not done what was asked.</param>
    /// <param name="Path">The wide-area hops for which the node has waited.</param>
    [Encoded(200)]
    public sealed record SequenceValues(ImmutableArray<long> Values, WanPath? Path) : RangeOutcome;
}
