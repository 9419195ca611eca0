namespace OrleansGeo.Placement;

/// <summary>
/// Plans the steps that move a range from its current placement to the wanted one: add missing replicas as non-voters; when they have
/// caught up, declare the new goal in the range; transfer leadership if the leader will be removed; then change all voters at once and
/// remove the other replicas. Pure: the steps follow from the range's own log, so a new leader continues where the previous one stopped.
/// <para>
/// Why no step makes the range weaker than both placements. Voters change only from the current set to the wanted one. The joint
/// configuration needs a majority of both sets, so it survives every failure that both survive.
/// </para>
/// </summary>
internal static class RangePlanner
{
    /// <summary>Test builds only: voters change before the new ones have caught up, here and in the leader's check.</summary>
    public const string BugHurries = "consensus.promotes-early";

    /// <summary>The message about a range whose witness truncated entries that too few other voters hold.</summary>
    public const string WitnessLogTruncated =
        "the log of its witness was full and was truncated; until all voters have caught up, the loss of a region may stop the range";

    /// <summary>The next step; null if the range has the wanted placement.</summary>
    public static RangeStep? Next(RangeSituation now, PlacementResult.Placed wanted)
    {
        if (now.IsJoint)
        {
            return new RangeStep.Wait([]);
        }

        var target = wanted.Replicas;
        var missing = MissingFrom(now.Replicas, target);
        if (missing.Length > 0)
        {
            return new RangeStep.Change(now.Replicas with
            {
                NonVoters = [.. now.Replicas.NonVoters.Concat(missing).Order()],
                Witnesses = [.. now.Replicas.Witnesses.Concat(missing.Where(target.Witnesses.Contains)).Order()],
            });
        }

        var late = target.Voters.RemoveAll(voter => now.Replicas.Voters.Contains(voter) || now.Ready.Contains(voter));
        if (late.Length > 0 && !PlantedBug.Is(BugHurries))
        {
            return new RangeStep.Wait(late);
        }

        if (now.Goal != wanted.Goal || now.IsGlobal != wanted.IsGlobal
            || !now.LeasePreferences.AsSpan().SequenceEqual(wanted.LeasePreferences.AsSpan()))
        {
            return new RangeStep.Declare(wanted.Goal, wanted.LeasePreferences, wanted.IsGlobal);
        }

        if (target.Equals(now.Replicas))
        {
            return null;
        }

        // If none of the remaining voters can lead now, the change itself hands over at its end.
        var isLeaving = !target.Voters.Contains(now.Leader) || target.Witnesses.Contains(now.Leader);
        var heirs = isLeaving ? now.Heirs.RemoveAll(heir => !target.Voters.Contains(heir) || target.Witnesses.Contains(heir)) : [];
        return heirs.IsEmpty ? new RangeStep.Change(target) : new RangeStep.HandOver(heirs);
    }

    /// <summary>
    /// Describes how a range differs from its wanted placement; null if it does not. Cheap, and usable on any node: conditions that only
    /// the leader knows are assumed to hold.
    /// </summary>
    /// <param name="now">The range as this node knows it.</param>
    /// <param name="wanted">The wanted placement.</param>
    /// <param name="nameOf">Returns the name of a node.</param>
    public static string? Difference(RangeSituation now, PlacementResult.Placed wanted, Func<NodeId, string> nameOf)
    {
        var (replicas, target) = (now.Replicas, wanted.Replicas);
        var words = new List<string>();
        Add("needs a voter on", target.Voters.RemoveAll(replicas.Voters.Contains));
        Add("needs a non-voter on", target.NonVoters.RemoveAll(replicas.NonVoters.Contains));
        Add("must be removed from", [.. replicas.Voters.Concat(replicas.NonVoters).Where(node => !target.Has(node)).Order()]);
        Add("must become a witness on", target.Witnesses.RemoveAll(node => replicas.Witnesses.Contains(node) || !replicas.Has(node)));
        Add("must hold data on", replicas.Witnesses.RemoveAll(node => target.Witnesses.Contains(node) || !target.Has(node)));
        if (now.IsWitnessLogTruncated)
        {
            words.Add(WitnessLogTruncated);
        }

        if (now.Goal != wanted.Goal)
        {
            words.Add($"must survive the loss of a {wanted.Goal.ToString().ToLowerInvariant()}");
        }

        if (now.IsGlobal != wanted.IsGlobal)
        {
            words.Add($"must {(wanted.IsGlobal ? "" : "not ")}serve strong reads in every region");
        }

        if (wanted.Missing is not null)
        {
            words.Add(wanted.Missing);
        }

        return words.Count > 0 ? string.Join("; ", words)
            : now.IsJoint ? "is changing its voters"
            : null;

        void Add(string what, ImmutableArray<NodeId> nodes)
        {
            if (!nodes.IsEmpty)
            {
                words.Add($"{what} {string.Join(", ", nodes.Select(nameOf))}");
            }
        }
    }

    private static ImmutableArray<NodeId> MissingFrom(ReplicaSet today, ReplicaSet target) =>
        [.. target.Voters.Concat(target.NonVoters).Where(node => !today.Has(node)).Order()];
}
