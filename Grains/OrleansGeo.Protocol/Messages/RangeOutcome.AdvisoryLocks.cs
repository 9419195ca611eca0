namespace OrleansGeo.Protocol;

internal closed partial record RangeOutcome
{
    /// <summary>The answer to an operation of advisory locks.</summary>
    /// <param name="IsDone">The lock is granted, or was held before its release, or the transaction may commit.</param>
    /// <param name="Error">The reason why that is not known, or the request is refused; else null.</param>
    [Encoded(195)]
    public sealed record AdvisoryAnswer(bool IsDone, GeoError? Error = null) : RangeOutcome
    {
        /// <summary>See <see cref="AdvisoryQueue.BlockersOf"/>.</summary>
        public ImmutableArray<AdvisoryEntry> Blockers { get; init; } = [];

        /// <summary>The hops for which the answering node has waited.</summary>
        public WanPath? Path { get; init; }
    }
}
