using OrleansGeo.Consensus;
using OrleansGeo.Placement;

namespace OrleansGeo.Ranges;

/// <summary>
/// Adds replicas to this node: loaded from storage, created with a table or by a split, or added by a reconfiguration.
/// <para>
/// A range is created in one of three ways. Each is safe if a node learns of it late:
/// - With a table. The directory entry has generation 1 and names the members. A member creates its replica when it applies the entry. Late
///   members cannot form a second quorum: a majority of the first members agreed to every later configuration, and remembers it.
/// - By a split, when the left-hand replica applies it.
/// - By a message from a leader or a candidate that counts this node as a member. The replica has no state, and waits for a snapshot. Until
///   then it votes only if this node never had a log of the range.
/// </para>
/// </summary>
internal sealed class ReplicaCreation(Node node)
{
    /// <summary>Test builds only: a request for a vote is lost if it arrives before the split that creates its range is applied.</summary>
    public const string BugLosesEarlyVotes = "splits.loses-early-votes";

    /// <summary>Test builds only: a node that has missed a split does not vote in the new range.</summary>
    public const string BugMissedSplitNeverVotes = "splits.missed-never-votes";

    private const int EarlyVotesMax = 1_024;

    // The first leader of a split's right half asks for votes as soon as it has applied the split, which may be before its followers have.
    private readonly Dictionary<RangeId, Message> _earlyVotes = [];

    // Replicas that were created in this turn. They are in storage only after its end. Each comes with the hard state of the previous
    // replica.
    private readonly List<(RangeReplica Replica, HardState? Earlier)> _created = [];

    public int CreatedInTurn => _created.Count;

    public void Load()
    {
        foreach (var stored in ReplicaStore.LoadAll(node.Storage))
        {
            if (stored.Removed)
            {
                node.Removal.Remember(stored.Range, stored.HardState);
            }
            else
            {
                Add(stored).GlobalReads.PresumeGrants();
            }
        }

        node.SystemRange.Load();

        // The vote of a new system range names its first leader.
        if (node.Incarnation.Value == 1 && node.Replicas.TryGetValue(SystemKeys.RangeId, out var system)
            && system.Core.HardState.Vote == node.Id)
        {
            system.CampaignAtBirth();
        }
    }

    /// <summary>
    /// Adds the replica of a new range. No replica leads the term in which its range begins. The first leader campaigns at once. The others
    /// wait as long as for any election, and do not compete with it. Returns null if the replica exists already.
    /// </summary>
    public RangeReplica? Create(RangeId id, ReplicaState state, Term term, NodeId leader)
    {
        var earlier = node.Removal.HardStateOf(id);
        if (node.Replicas.TryGetValue(id, out var existing))
        {
            if (existing.Descriptor is not null)
            {
                // A snapshot brought the right-hand range here before its left-hand neighbour split. It is newer than this new state.
                return null;
            }

            earlier = existing.Core.HardState;
            existing.Stop();
        }

        var isFirst = earlier is null || earlier.Term < term;
        var hardState = isFirst ? HardState.Initial with { Term = term } : earlier!;
        var stored = NodeStore.PutNewReplica(node.Turn.Batch, state.Descriptor!, term, hardState, node.Turn.Buffer, state.IsLogOnly);
        var replica = Add(stored);
        _created.Add((replica, earlier));
        if (isFirst && leader == node.Id)
        {
            replica.CampaignAtBirth();
        }

        if (_earlyVotes.Remove(id, out var vote))
        {
            node.Timers.At(node.Clock.Mono(), () => node.Post(vote));
        }

        node.Turn.NeedsSync();
        return replica;
    }

    public RangeReplica Add(StoredReplica stored)
    {
        var replica = new RangeReplica(node, stored);
        node.Replicas[stored.Range] = replica;
        node.Removal.Forget(stored.Range);
        node.Turns.MarkDirty(replica);
        return replica;
    }

    public void CreateForNewTables(SystemView view)
    {
        // Only changed entries: a directory of many ranges changes often.
        var regions = view.Nodes.Values.ToDictionary(node => node.Id, node => node.Region);
        foreach (var descriptor in node.SystemRange.ChangedRanges.Select(node.SystemRange.DirectoryEntry).OfType<RangeDescriptor>()
            .OrderBy(static range => range.Span.Start))
        {
            if (descriptor.Generation == 1 && descriptor.Configuration.IsMember(node.Id) && !node.Removal.IsRemoved(descriptor.Id)
                && (!node.Replicas.TryGetValue(descriptor.Id, out var replica) || replica.Descriptor is null))
            {
                var state = new ReplicaState(descriptor, RangeReplica.InitialIndex, NodeStore.FirstTerm, descriptor.Configuration)
                {
                    IsLogOnly = descriptor.Configuration.IsWitness(node.Id),
                };
                Create(descriptor.Id, state, NodeStore.FirstTerm, LeaseOrder.FirstChoice(regions, descriptor));
                node.ScheduleTurn();
            }
        }
    }

    public RangeReplica? FindOrAdd(Message message)
    {
        if (node.Replicas.TryGetValue(message.Range, out var replica) && !replica.Stopped)
        {
            return replica;
        }

        if (message.Kind == MessageKind.Resume)
        {
            node.Removal.AnswerResume(message, replica);
            return null;
        }

        if (replica is not null)
        {
            return null;
        }

        if (message.Kind == MessageKind.Vote && !PlantedBug.Is(BugLosesEarlyVotes))
        {
            if (_earlyVotes.Count == EarlyVotesMax)
            {
                _earlyVotes.Clear();
            }

            _earlyVotes[message.Range] = message;
        }

        var empty = new StoredReplica(message.Range)
        {
            HardState = node.Removal.HardStateOf(message.Range) ?? HardState.Initial,
            Removed = node.Removal.HasDeletedLog(message.Range),
        };
        var isNeeded = message.Kind is MessageKind.Append or MessageKind.SnapshotOffer
            || (message.Kind == MessageKind.PreVote && empty.HasNeverHadLog && !PlantedBug.Is(BugMissedSplitNeverVotes));
        return isNeeded && !IsNoMember(message.Range) && !node.QuorumRecoveries.IsReplaced(message.Range) ? Add(empty) : null;
    }

    public void EndTurn() => _created.Clear();

    /// <summary>Takes back the replicas that were created in this turn after the given count.</summary>
    public void RollBackTo(int created)
    {
        foreach (var (replica, earlier) in _created.Skip(created))
        {
            // This is the right half of a split that is not in storage. The split is applied again after the restart.
            replica.Stop();
            node.Replicas.Remove(replica.Id);
            if (earlier is not null)
            {
                node.Removal.KeepHardState(replica.Id, earlier);
            }
        }

        _created.RemoveRange(created, _created.Count - created);
    }

    // The directory may be older than the range. Only an existing entry that does not list this node is a reason to ignore a message.
    // The node never ignores messages of the system range: without that replica, it would never get a newer entry.
    private bool IsNoMember(RangeId range) => node.SystemRange.IsMerged(range)
        || (range != SystemKeys.RangeId && node.Removal.IsRemoved(range)
        && node.SystemRange.DirectoryEntry(range)?.Configuration.IsMember(node.Id) == false);
}
