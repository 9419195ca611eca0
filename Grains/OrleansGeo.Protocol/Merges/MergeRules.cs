namespace OrleansGeo.Protocol;

/// <summary>Decides which ranges can be merged, and what a merge does to descriptors and to the directory. Pure.</summary>
internal static class MergeRules
{
    /// <summary>True if two ranges are neighbours, and serve their keys by the same rules.</summary>
    public static bool AreCompatible(RangeDescriptor left, RangeDescriptor right) =>
        left.Span.End == right.Span.Start && left.PartitionId == right.PartitionId && left.Era == right.Era
        && left.IsGlobal == right.IsGlobal && left.MinSchemaVersion == right.MinSchemaVersion;

    /// <summary>True if a range may begin to take part in a merge.</summary>
    public static bool IsSettled(RangeDescriptor range) => range.Merge is null or { Offer: null, Absorbed: null }
        && !range.Configuration.IsJoint && range.MinSchemaVersion != RangeDescriptor.DroppedSchema;

    /// <summary>True if the right range has made its offer to exactly this generation of the left one.</summary>
    public static bool IsOffered(RangeDescriptor left, RangeDescriptor right) =>
        right.Merge?.Offer is { } offer && offer.Left == left.Id && offer.Generation == left.Generation;

    /// <summary>True if a range has offered a merge to a range that quorum recovery has replaced. It may be frozen permanently.</summary>
    public static bool IsOfferedToLost(RangeDescriptor range, SystemView view) =>
        range.Merge?.Offer is { } offer && view.QuorumRecoveries.ContainsKey(offer.Left);

    /// <summary>The left range after a merge. For each of its keys, the generation is higher than before.</summary>
    public static RangeDescriptor Merged(RangeDescriptor left, RangeDescriptor right)
    {
        var generation = Math.Max(left.Generation, right.Generation) + 1;
        return left with
        {
            Span = new(left.Span.Start, right.Span.End),
            Generation = generation,
            ErasedUpTo = HlcTimestamp.Later(left.ErasedUpTo, right.ErasedUpTo),
            ErasureSeal = HlcTimestamp.Earlier(left.ErasureSeal, right.ErasureSeal),
            Merge = new(generation) { Absorbed = new(right.Id, right.Span.Start) },
        };
    }

    /// <summary>True if a descriptor proves that another range was merged away: a range keeps its first key as long as it exists.</summary>
    public static bool Supersedes(RangeDescriptor newer, RangeDescriptor other) => newer.Id != other.Id && newer.Era == other.Era
        && newer.Generation > other.Generation && newer.Span.Contains(other.Span.Start);

    /// <summary>
    /// The writes that must accompany a new directory entry. If it is the first after a merge, the entry of the absorbed range becomes a
    /// tombstone, which has no keys. If that entry were deleted, a late write could bring it back.
    /// After a recovery of the system data, the directory may have missed several merges.
    /// </summary>
    public static IEnumerable<KeyWrite> Tombstones(RangeDescriptor? listed, RangeDescriptor newer, SystemView view) =>
        newer.MergeGeneration <= (listed?.MergeGeneration ?? 0) ? [] : view.RangesByStart.Values.Where(other => Supersedes(newer, other))
            .Select(static other => other.Id).Union(newer.Merge!.Absorbed is { } absorbed ? [absorbed.Id] : [])
            .Select(id => newer with { Id = id, Span = new(newer.Span.End, newer.Span.End), Merge = new(newer.MergeGeneration) })
            .Select(static tombstone => new KeyWrite(WriteKind.Put, SystemKeys.Range(tombstone.Id), tombstone.Encode(), Precondition.None));
}
