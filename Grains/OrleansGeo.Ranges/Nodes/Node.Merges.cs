namespace OrleansGeo.Ranges;

// Replicas of ranges that were merged away. Such a replica is removed in the batch in which another replica on this node takes its keys. If
// none does, it ends when the directory has its tombstone, and is removed when all members of the merged range have the data.
public sealed partial class Node
{
    /// <summary>Test builds only: replicas of an absorbed range are removed before all members have applied the merge.</summary>
    public const string BugRemovesAbsorbedEarly = "merges.removes-early";

    // Replicas that gave their keys to another replica in this turn.
    private readonly List<RangeReplica> _absorbed = [];
    private MonoTime _nextMergeOffer = MonoTime.Never;

    internal RangeDescriptor? DirectoryEntry(RangeId range) => _systemBuilder.Find(range);

    /// <summary>Allows one offer in each housekeeping pass. An offer reads its range, and its merge changes the directory.</summary>
    internal bool TryBeginMergeOffer()
    {
        var now = Clock.Mono();
        if (now < _nextMergeOffer)
        {
            return false;
        }

        _nextMergeOffer = now.AddMicros(Options.HousekeepingMicros / 2);
        return true;
    }

    /// <summary>True if a replica here has data that a merge must not overwrite: newer data, or unreported writes.</summary>
    internal bool HoldsProtectedData(RangeDescriptor merged) => HoldsNewerRange(merged) || _replicas.Values.Any(other =>
        other.Descriptor is { } held && held.Era < merged.Era && held.Span.Overlaps(merged.Span) && !MayOverwrite(other, merged));

    /// <summary>Removes the replicas of merged ranges from the place of a newer range, in the batch that writes its data.</summary>
    internal void RemoveMergedReplicas(RangeDescriptor newer)
    {
        foreach (var other in _replicas.Values.Where(other => IsMergedBefore(other, newer)).ToArray())
        {
            _absorbed.Add(other);
            RemoveNow(other);
        }
    }

    /// <summary>True if this node has removed a replica of a range, and has received no snapshot of it since.</summary>
    internal bool HasRemoved(RangeId range) =>
        _removed.ContainsKey(range) || Storage.TryGet(LocalKeys.Replica(range, LocalKeys.RemovedKind), out _);

    private bool IsMergedBefore(RangeReplica other, RangeDescriptor newer) =>
        other.Descriptor is { } held && (MergeRules.Supersedes(newer, held)
            || (IsMerged(held.Id) && held.Id != newer.Id && held.Era == newer.Era && held.Generation < newer.Generation
                && held.Span.Overlaps(newer.Span)));

    private bool IsMerged(RangeId range) => System.MergedRanges.Contains(range);

    // If quorum recovery has replaced the keys, it decides when the replica is removed.
    private bool IsUnneededAfterMerge(RangeReplica replica) => IsMerged(replica.Id) && replica.Descriptor is { } held && !IsSuperseded(held)
        && (System.RangesByStart.Values.All(range => range.Merge?.Absorbed?.Id != replica.Id) || PlantedBug.Is(BugRemovesAbsorbedEarly));

    // Tells the caller of a merge before the directory does. A region that is cut off cannot update the directory.
    private RangeOutcome AnswerWithoutReplica(RangeId range) =>
        _removed.ContainsKey(range)
        && _replicas.Values.FirstOrDefault(replica => replica.Descriptor?.Merge?.Absorbed?.Id == range) is { Stopped: false } left
            ? new RangeOutcome.NotLeaseholder(left.Core.Leader, false, false, left.Descriptor)
            : new RangeOutcome.NoReplica();
}
