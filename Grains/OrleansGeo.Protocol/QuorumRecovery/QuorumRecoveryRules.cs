using OrleansGeo.Consensus;

namespace OrleansGeo.Protocol;

/// <summary>The decision about a range that seems to have lost its quorum permanently.</summary>
internal closed record QuorumRecoveryChoice
{
    /// <summary>A node leads the range, so it is not lost.</summary>
    public sealed record IsServed : QuorumRecoveryChoice;

    /// <summary>The directory is older than what survivors have applied. It is updated first, and the range is checked again.</summary>
    public sealed record HasMoved(ImmutableArray<RangeDescriptor> Newer) : QuorumRecoveryChoice;

    /// <summary>The range is recovered from the replica of a node.</summary>
    public sealed record From(NodeId Node, SurvivingReplica Replica, HlcTimestamp CompleteUpTo) : QuorumRecoveryChoice;

    /// <summary>No replica survived.</summary>
    public sealed record Nothing : QuorumRecoveryChoice;
}

/// <summary>
/// Decides which ranges have lost their quorum permanently, and from which replica each is recovered. Pure.
/// <para>
/// The best replica is the one whose log ends in the highest term, and there at the highest index (Raft §5.4.1). The reason: an entry that
/// was committed in some term is in the log of every later leader, and a log that ends in an entry of a leader equals that leader's log up
/// to there. So the best replica has every committed entry that any other survivor has.
/// </para>
/// <para>
/// Entries after the last one known to be committed are recovered too, because they may have been acknowledged. A client that got no answer
/// knows that its write may have been executed.
/// </para>
/// </summary>
internal static class QuorumRecoveryRules
{
    /// <summary>Test builds only: a range is recovered from the first survivor, not from the best one.</summary>
    public const string BugTakesFirst = "renewing.takes-first";

    /// <summary>True when so many voters are permanently lost that the others can never reach a majority.</summary>
    public static bool HasLostQuorum(Configuration configuration, Func<NodeId, bool> isGone) =>
        HasLostMajority(configuration.Voters, isGone)
        || (configuration.IsJoint && HasLostMajority(configuration.OutgoingVoters, isGone));

    /// <summary>
    /// Returns the ranges in key order, each cut off where the next one begins. Two ranges overlap if the directory has the right half of a
    /// split, but still the old entry of the left half. If no node that applied the split survives, both would be recovered with the keys
    /// of the right half.
    /// </summary>
    public static IEnumerable<RangeDescriptor> WithoutOverlaps(IEnumerable<RangeDescriptor> directory)
    {
        RangeDescriptor? left = null;
        foreach (var range in directory)
        {
            if (left is not null)
            {
                yield return left.Span.End > range.Span.Start ? left with { Span = new(left.Span.Start, range.Span.Start) } : left;
            }

            left = range;
        }

        if (left is not null)
        {
            yield return left;
        }
    }

    /// <summary>
    /// Returns the parts in which a range is recovered. If no survivor has the data after its last merge, these are the two ranges from
    /// before the merge. Otherwise it is the range itself.
    /// </summary>
    public static RangeDescriptor[] PartsOf(RangeDescriptor lost, IReadOnlyList<(NodeId Node, SurvivingReplica Replica)> survivors) =>
        lost.Merge?.Absorbed is { } absorbed && lost.Span.Start < absorbed.Start && absorbed.Start < lost.Span.End
        && Choose(lost, survivors) is var whole && (whole is QuorumRecoveryChoice.Nothing
            || (whole is QuorumRecoveryChoice.From from && from.Replica.Descriptor.Generation < lost.MergeGeneration))
            ? [
                lost with { Span = new(lost.Span.Start, absorbed.Start) },
                lost with { Id = absorbed.Id, Span = new(absorbed.Start, lost.Span.End) },
            ]
            : [lost];

    /// <summary>Decides about a range that has lost its quorum, from what all reachable nodes have of its keys.</summary>
    public static QuorumRecoveryChoice Choose(RangeDescriptor lost, IReadOnlyList<(NodeId Node, SurvivingReplica Replica)> survivors)
    {
        var same = survivors.Where(one => one.Replica.Descriptor.Era == lost.Era && one.Replica.Descriptor.Span.Overlaps(lost.Span))
            .ToArray();
        if (same.Any(one => IsLed(one.Replica, survivors)))
        {
            return new QuorumRecoveryChoice.IsServed();
        }

        RangeDescriptor[] newer = [.. same.Select(static one => one.Replica.Descriptor)
            .Where(descriptor => descriptor.Generation > lost.Generation && descriptor.Span.Start >= lost.Span.Start)
            .GroupBy(static descriptor => descriptor.Id).Select(static of => of.MaxBy(static descriptor => descriptor.Generation)!)
            .OrderBy(static descriptor => descriptor.Id)];
        if (newer.Length > 0)
        {
            return new QuorumRecoveryChoice.HasMoved([.. newer]);
        }

        (NodeId Node, SurvivingReplica Replica)? best = null;
        foreach (var one in survivors)
        {
            if (one.Replica.Descriptor is var held && held.Era <= lost.Era && held.Span.Contains(lost.Span)
                && !one.Replica.IsLogOnly && (best is null || IsMoreAdvanced(one.Replica, best.Value.Replica)))
            {
                best = one;
            }
        }

        return best is not { } from ? new QuorumRecoveryChoice.Nothing() : new QuorumRecoveryChoice.From(
            from.Node, from.Replica, CompleteUpTo(from.Replica, survivors.Select(static one => one.Replica)));
    }

    /// <summary>
    /// True if the new range of a recovery will never begin, because its source now has less of the log than it reported. This happens when
    /// the source fails at an entry.
    /// </summary>
    public static bool CannotBegin(QuorumRecoveryRecord recovery, IReadOnlyList<(NodeId Node, SurvivingReplica Replica)> survivors) =>
        !survivors.Any(one => one.Replica.Descriptor.Id == recovery.New)
        && survivors.Any(one =>
            one.Node == recovery.Source && one.Replica.Descriptor.Id == recovery.From && one.Replica.Through < recovery.Through);

    /// <summary>
    /// True when an obsolete replica is not needed any more: ranges of a later era hold all its keys, without a gap, and are safe without
    /// it. The directory may have only one half of a split. The rows of the other half would then exist nowhere else.
    /// </summary>
    public static bool IsUnneeded(RangeDescriptor old, IEnumerable<RangeDescriptor> directory, Func<RangeDescriptor, bool> isSafe) =>
        !Gaps(old.Span, directory.Where(range => range.Era > old.Era && isSafe(range)).Select(static range => range.Span)).Any();

    /// <summary>Returns the parts of a span that are in none of the others.</summary>
    public static IEnumerable<KeySpan> Gaps(KeySpan span, IEnumerable<KeySpan> others)
    {
        var from = span.Start;
        foreach (var other in others.Where(other => other.Overlaps(span)).OrderBy(static other => other.Start))
        {
            if (from < other.Start)
            {
                yield return new(from, other.Start);
            }

            from = other.End > from ? other.End : from;
        }

        if (from < span.End)
        {
            yield return new(from, span.End);
        }
    }

    // If the named leader was asked itself, its own answer counts. If it was not reached from here, it may still lead.
    private static bool IsLed(SurvivingReplica replica, IReadOnlyList<(NodeId Node, SurvivingReplica Replica)> survivors) =>
        replica.Leader.IsSome && survivors.All(
            one => one.Node != replica.Leader || one.Replica.Descriptor.Id != replica.Descriptor.Id || one.Replica.Leader == one.Node);

    // Replicas of two ranges have the same key when one of them has missed a split. Then the other one has a later generation.
    private static bool IsMoreAdvanced(SurvivingReplica one, SurvivingReplica best) => !PlantedBug.Is(BugTakesFirst)
        && (one.Descriptor.Id == best.Descriptor.Id
            ? (one.Term, one.Through).CompareTo((best.Term, best.Through)) > 0
            : one.Descriptor.Generation > best.Descriptor.Generation);

    // The closed timestamps of other replicas are valid for the best one too, because it has everything that they have. This excludes
    // replicas without data, which may have more.
    private static HlcTimestamp CompleteUpTo(SurvivingReplica best, IEnumerable<SurvivingReplica> all)
    {
        var closed = best.Closed;
        foreach (var other in all)
        {
            closed = !other.IsLogOnly && other.Descriptor.Id == best.Descriptor.Id ? HlcTimestamp.Later(closed, other.Closed) : closed;
        }

        return HlcTimestamp.Earlier(closed, best.FirstIntent.Previous);
    }

    private static bool HasLostMajority(ImmutableArray<NodeId> voters, Func<NodeId, bool> isGone) =>
        voters.Length - voters.Count(isGone) < (voters.Length / 2) + 1;
}
