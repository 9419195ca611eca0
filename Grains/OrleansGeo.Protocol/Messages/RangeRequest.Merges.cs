namespace OrleansGeo.Protocol;

// The operations and outcomes of merges.
internal closed partial record RangeOperation
{
    /// <summary>
    /// An operation of a caller that knows a certain generation of the range. The range rejects it if it has merged since. Callers rely on
    /// this: after a <see cref="RangeOutcome.Moved"/>, no late copy of the request is executed, even if its keys are in one range again.
    /// </summary>
    [Encoded(50)]
    public sealed record Routed(long Generation, RangeOperation Operation) : RangeOperation;

    /// <summary>Freezes a range that has offered a merge in this generation. Answered with <see cref="RangeOutcome.Frozen"/>.</summary>
    [Encoded(51)]
    public sealed record Freeze(long Generation) : RangeOperation;
}

internal closed partial record RangeOutcome
{
    /// <summary>Everything that the left neighbour of a frozen range needs to take it over.</summary>
    /// <param name="Range">The frozen range.</param>
    /// <param name="Served">No read or write of the range had a later timestamp.</param>
    /// <param name="Threshold">The oldest timestamp at which it can be read.</param>
    /// <param name="Pairs">Its other data, as storage keys and values.</param>
    [Encoded(50)]
    public sealed record Frozen(
        RangeDescriptor Range, HlcTimestamp Served, HlcTimestamp Threshold, ImmutableArray<(byte[] Key, byte[] Value)> Pairs) : RangeOutcome
    {
        internal int Bytes => Pairs.Sum(static pair => pair.Key.Length + pair.Value.Length);
    }
}
