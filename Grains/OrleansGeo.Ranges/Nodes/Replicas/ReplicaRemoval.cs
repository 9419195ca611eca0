using OrleansGeo.Consensus;

namespace OrleansGeo.Ranges;

/// <summary>
/// Removes the replicas that this node no longer needs, and keeps their votes and promises.
/// <para>
/// The replica of a range that was merged away is removed in the batch in which another replica on this node takes its keys. If none does,
/// it ends when the directory has its tombstone, and is removed when all members of the merged range have the data.
/// </para>
/// </summary>
internal sealed class ReplicaRemoval(Node node)
{
    /// <summary>Test builds only: replicas of an absorbed range are removed before all members have applied the merge.</summary>
    public const string BugRemovesAbsorbedEarly = "merges.removes-early";

    /// <summary>Test builds only: a node that has deleted a log votes as if it never had one.</summary>
    public const string BugForgetsDeletedLog = "replicas.votes-after-removal";

    private readonly Dictionary<RangeId, HardState> _removed = [];
    private readonly HashSet<RangeId> _deletedLogs = [];
    private readonly Dictionary<RangeId, MonoTime> _grantsOfRemoved = [];
    private readonly List<RangeReplica> _removals = [];

    // Replicas that gave their keys to another replica in this turn.
    private readonly List<RangeReplica> _absorbed = [];

    /// <summary>True if replicas wait for their removal.</summary>
    public bool IsDue => _removals.Count > 0;

    public int AbsorbedInTurn => _absorbed.Count;

    /// <summary>True if the replica of a range was removed, and none was added since.</summary>
    public bool IsRemoved(RangeId range) => _removed.ContainsKey(range);

    /// <summary>True if this node has deleted a log of a range, and has received no snapshot of it since.</summary>
    public bool HasDeletedLog(RangeId range) =>
        _deletedLogs.Contains(range) && node.Replicas.GetValueOrDefault(range)?.Descriptor is null && !PlantedBug.Is(BugForgetsDeletedLog);

    public bool HasOrHad(RangeId range) => node.Replicas.ContainsKey(range) || _removed.ContainsKey(range);

    /// <summary>The hard state of a removed replica; null if there is none.</summary>
    public HardState? HardStateOf(RangeId range) => _removed.GetValueOrDefault(range);

    public void Remember(RangeId range, HardState state)
    {
        _removed[range] = state;
        _deletedLogs.Add(range);
    }

    public void Forget(RangeId range) => _removed.Remove(range);

    // A later replica of the range must keep the votes and promises of this one, and assumes that they are durable. Write them here: the
    // replica may have been stopped before it wrote its latest state.
    public void KeepHardState(RangeId range, HardState state)
    {
        _removed[range] = state;
        ReplicaStore.PutHardState(node.Turn.Batch, range, state, node.Turn.Buffer);
        node.Turn.NeedsSync();
    }

    public void RemoveSoon(RangeReplica replica)
    {
        _removals.Add(replica);
        node.ScheduleTurn();
    }

    public void RemoveIfUnneeded(RangeReplica replica)
    {
        if (node.QuorumRecoveries.IsUnneeded(replica) || IsUnneededAfterMerge(replica))
        {
            RemoveSoon(replica);
        }
    }

    public void RemoveDue()
    {
        foreach (var replica in _removals)
        {
            if (node.Replicas.TryGetValue(replica.Id, out var current) && current == replica && MustRemove(replica))
            {
                node.Enter(replica, this, static (replica, self) => self.RemoveNow(replica));
            }
        }

        _removals.Clear();
    }

    public void RemoveNow(RangeReplica replica)
    {
        replica.Remove(node.Turn);
        KeepHardState(replica.Id, replica.Core.HardState);
        if (replica.Descriptor is not null)
        {
            _deletedLogs.Add(replica.Id);
        }

        if (replica.Core.MayHaveGranted(node.Clock.Mono()))
        {
            _grantsOfRemoved[replica.Id] = replica.Core.GrantsEnd;
        }

        node.Replicas.Remove(replica.Id);
    }

    /// <summary>Removes the replicas of merged ranges from the place of a newer range, in the batch that writes its data.</summary>
    public void RemoveMerged(RangeDescriptor newer)
    {
        foreach (var other in node.Replicas.Values.Where(other => node.Overlaps.IsMergedBefore(other, newer)).ToArray())
        {
            _absorbed.Add(other);
            RemoveNow(other);
        }
    }

    /// <summary>Removes absorbed replicas again after a rollback. The merge is committed, so storage must not keep them.</summary>
    public void RepeatAbsorbedFrom(int first) => _absorbed[first..].ForEach(RemoveNow);

    public void EndTurn() => _absorbed.Clear();

    /// <summary>Answers a follower that asks for a leader whose replica has stopped or is not here.</summary>
    public void AnswerResume(Message resume, RangeReplica? stopped)
    {
        if (!MayHaveGranted(resume.Range, stopped))
        {
            Defortify(resume);
        }
    }

    // A replica that was offline while it was removed never learns of it from its log. Only leaseholders write the directory, and only
    // newer entries. So an entry that is newer than all that the replica knows, and does not list this node, is correct. An entry of the
    // same generation counts only after a while: a replica that is being added may get a snapshot from before the entry that adds it.
    //
    // The replica's log may continue beyond what it has applied, up to an entry that made it a member again. Then it may have acknowledged
    // entries that a removal would delete. That is ruled out if its log has no later configuration, or ends before the generation of the
    // directory. It is also ruled out if the replica knows no leader and its latest configuration does not make it a voter, because each
    // new leader starts to count acknowledgements again.
    public bool IsNoLongerMember(RangeReplica replica)
    {
        if (replica.Descriptor is not { } descriptor)
        {
            return IsAbandoned(replica);
        }

        if (replica.Leads
            || !node.System.RangesByStart.TryGetValue(descriptor.Span.Start, out var known) || known.Id != descriptor.Id
            || known.Generation < descriptor.Generation || known.Configuration.IsMember(node.Id))
        {
            return false;
        }

        var core = replica.Core;
        var endsBefore = (known.Generation > descriptor.Generation || !replica.Snapshots.IsRecent)
            && (core.ConfigurationIndex <= replica.Applied || replica.Log.LastGeneration() <= known.Generation);
        return endsBefore || (!core.Leader.IsSome && !core.Configuration!.Voters.Contains(node.Id));
    }

    // A replica without state that was removed before its first snapshot arrived. No leader will ever tell it. Removing it by mistake does
    // no harm: its promises and votes stay in storage, and the next message of a leader or a candidate creates it again.
    private bool IsAbandoned(RangeReplica replica) =>
        node.SystemRange.IsMerged(replica.Id)
            || (!replica.Snapshots.IsAwaited && node.SystemRange.DirectoryEntry(replica.Id)?.Configuration.IsMember(node.Id) != true);

    // Check again before the removal: since the decision, the replica may have become a member again and acknowledged entries.
    private bool MustRemove(RangeReplica replica) =>
        replica.Core.Configuration?.IsMember(node.Id) != true || replica.Recovery.IsRetired || IsNoLongerMember(replica)
        || IsUnneededAfterMerge(replica) || node.RemovedPartitions.IsUnknown(replica);

    // If quorum recovery has replaced the keys, it decides when the replica is removed.
    private bool IsUnneededAfterMerge(RangeReplica replica) =>
        node.SystemRange.IsMerged(replica.Id) && replica.Descriptor is { } held && !node.QuorumRecoveries.IsSuperseded(held)
        && (node.System.RangesByStart.Values.All(range => range.Merge?.Absorbed?.Id != replica.Id)
        || PlantedBug.Is(BugRemovesAbsorbedEarly));

    // A replica that has stopped or is not here leads nothing, so promises to it are withdrawn. A node of the previous version sends its
    // own term, which the replica may win after a restart. The replica cannot win a term that is durable here.
    private void Defortify(Message resume)
    {
        var durable = ReplicaStore.ReadHardState(node.Storage, resume.Range).Term;
        node.Turn.Sync.Messages.Add(new()
        {
            Kind = MessageKind.Defortify,
            Range = resume.Range,
            From = node.Id,
            To = resume.From,
            Term = resume.Term < durable ? resume.Term : durable,
        });
        node.Turn.NeedsSync();
        node.ScheduleTurn();
    }

    // While a grant of this replica may still be valid, do not answer; the sender asks again.
    private bool MayHaveGranted(RangeId range, RangeReplica? stopped)
    {
        if (stopped is not null)
        {
            return stopped.Core.MayHaveGranted(node.Clock.Mono());
        }

        if (_grantsOfRemoved.TryGetValue(range, out var end) && node.Clock.Mono() >= end)
        {
            _grantsOfRemoved.Remove(range);
        }

        return _grantsOfRemoved.ContainsKey(range);
    }
}
