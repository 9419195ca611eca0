namespace OrleansGeo.Ranges;

/// <summary>
/// Finds the replicas of this node that hold the same keys. That happens while one of them is behind a split, a merge or a quorum recovery.
/// </summary>
internal sealed class ReplicaOverlaps(Node node)
{
    /// <summary>
    /// True if this node must not install a snapshot. Either another replica here holds some of its keys, and one of the two has not
    /// applied a split that the other has; or a merge or quorum recovery has replaced the range after the snapshot was requested.
    /// </summary>
    public bool OverlapsOther(RangeReplica replica, RangeDescriptor arriving) =>
        node.QuorumRecoveries.IsSuperseded(arriving) || node.SystemRange.IsMerged(arriving.Id)
        || node.Replicas.Values.Any(other => other != replica && other.Descriptor is { } held && held.Span.Overlaps(arriving.Span)
            && !node.QuorumRecoveries.MayOverwrite(other, arriving) && !IsMergedBefore(other, arriving));

    /// <summary>True if a replica of another range on this node has some keys of a descriptor in a later generation.</summary>
    public bool HoldsNewerRange(RangeDescriptor range) => node.Replicas.Values.Any(other =>
        other.Descriptor is { } held && held.Id != range.Id && held.Generation > range.Generation && held.Span.Overlaps(range.Span));

    /// <summary>True if a replica here has data that a merge must not overwrite: newer data, or unreported writes.</summary>
    public bool HoldsProtectedData(RangeDescriptor merged) => HoldsNewerRange(merged) || node.Replicas.Values.Any(other =>
        other.Descriptor is { } held && held.Era < merged.Era && held.Span.Overlaps(merged.Span)
            && !node.QuorumRecoveries.MayOverwrite(other, merged));

    /// <summary>The parts of a span that a replica holds and no other replica on this node does.</summary>
    public IEnumerable<KeySpan> SpansOnlyIn(RangeReplica replica, KeySpan span) => QuorumRecoveryRules.Gaps(
        span, node.Replicas.Values.Where(other => other != replica).Select(static other => other.Descriptor?.Span).OfType<KeySpan>());

    /// <summary>The descriptors that this node knows for a key, after that of the range that was asked.</summary>
    public RangeOutcome.Moved MovedFrom(RangeReplica asked, Key key)
    {
        var others = node.Replicas.Values.Where(other => other != asked && other.Descriptor?.Span.Contains(key) == true);
        return new([asked.Descriptor!, .. others.Select(static other => other.Descriptor!)]);
    }

    public bool IsMergedBefore(RangeReplica other, RangeDescriptor newer) =>
        other.Descriptor is { } held && (MergeRules.Supersedes(newer, held)
            || (node.SystemRange.IsMerged(held.Id) && held.Id != newer.Id && held.Era == newer.Era && held.Generation < newer.Generation
                && held.Span.Overlaps(newer.Span)));
}
