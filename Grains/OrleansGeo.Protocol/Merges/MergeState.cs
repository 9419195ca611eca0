namespace OrleansGeo.Protocol;

/// <summary>
/// The part of a range descriptor that is about merges. <c>docs/adr/0019-merging-cold-ranges.md</c> describes the protocol.
/// </summary>
/// <param name="Generation">The generation that the last merge created, here or in a range from which this one was split; or zero.</param>
[Encoded]
internal sealed record MergeState(long Generation)
{
    /// <summary>The offer of this range to be merged into its left neighbour; null if there is none.</summary>
    public MergeOffer? Offer { get; init; }

    /// <summary>True if the left neighbour may have taken the data. The range then serves only reads at closed timestamps.</summary>
    public bool IsFrozen { get; init; }

    /// <summary>The range that the last merge absorbed, until every member has applied that merge.</summary>
    public AbsorbedRange? Absorbed { get; init; }
}

/// <summary>An offer to be merged. It is valid only for one generation of the left neighbour: any change there cancels it.</summary>
[Encoded]
internal sealed record MergeOffer(RangeId Left, long Generation);

/// <summary>A range that was merged into its left neighbour, and the key at which it began.</summary>
[Encoded]
internal sealed record AbsorbedRange(RangeId Id, Key Start);
