using System.Security.Cryptography;
using OrleansGeo.Consensus;

namespace OrleansGeo.Ranges;

// The replicas of this node: loaded from storage, created with a table or by a split, added by a reconfiguration, and removed.
//
// A range is created in one of three ways. Each is safe if a node learns of it late:
// - With a table. The directory entry has generation 1 and names the members. A member creates its replica when it applies the entry. Late
//   members cannot form a second quorum: a majority of the first members agreed to every later configuration, and remembers it.
// - By a split, when the left-hand replica applies it.
// - By a message from a leader that counts this node as a member. The replica has no state, does not vote, and waits for a snapshot.
public sealed partial class Node
{
    /// <summary>Test builds only: a request for a vote is lost if it arrives before the split that creates its range is applied.</summary>
    public const string BugLosesEarlyVotes = "splits.loses-early-votes";

    private const int EarlyVotesMax = 1_024;

    // The first leader of a split's right half asks for votes as soon as it has applied the split, which may be before its followers have.
    private readonly Dictionary<RangeId, Message> _earlyVotes = [];
    private readonly RangeIdPool _rangeIds;
    private readonly HashSet<RangeId> _publishing = [];
    private readonly Dictionary<RangeId, MonoTime> _grantsOfRemoved = [];

    /// <summary>
    /// Adds the replica of a new range. No replica leads the term in which its range begins. The first leader campaigns at once. The others
    /// wait as long as for any election, and do not compete with it. Returns null if the replica exists already.
    /// </summary>
    internal RangeReplica? CreateReplica(RangeId id, ReplicaState state, Term term, NodeId leader)
    {
        var earlier = _removed.GetValueOrDefault(id);
        if (_replicas.TryGetValue(id, out var existing))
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
        var stored = NodeStore.PutNewReplica(_turn.Batch, state.Descriptor!, term, hardState, _turn.Buffer, state.IsLogOnly);
        var replica = AddReplica(stored);
        _created.Add((replica, earlier));
        if (isFirst && leader == Id)
        {
            replica.CampaignAtBirth();
        }

        if (_earlyVotes.Remove(id, out var vote))
        {
            Timers.At(Clock.Mono(), () => Post(vote));
        }

        _turn.NeedsSync();
        return replica;
    }

    internal bool HasReplica(RangeId range) => _replicas.ContainsKey(range) || _removed.ContainsKey(range);

    internal void RemoveReplicaSoon(RangeReplica replica)
    {
        _removals.Add(replica);
        ScheduleTurn();
    }

    internal void DescriptorChanged(RangeReplica replica)
    {
        // A joint configuration ends at once. Publishing it would only cost the directory a write.
        if (replica.Leads && !replica.Descriptor!.Configuration.IsJoint)
        {
            PublishDescriptor(replica);
        }
    }

    internal void SnapshotInstalled(RangeReplica replica, GroupCommitBatch turn)
    {
        if (replica.Id == SystemKeys.RangeId)
        {
            turn.ReloadsSystem = true;
        }
    }

    /// <summary>
    /// True if this node must not install a snapshot. Either another replica here holds some of its keys, and one of the two has not
    /// applied a split that the other has; or a merge or quorum recovery has replaced the range after the snapshot was requested.
    /// </summary>
    internal bool OverlapsOther(RangeReplica replica, RangeDescriptor arriving)
    {
        if (IsSuperseded(arriving) || IsMerged(arriving.Id))
        {
            return true;
        }

        foreach (var other in _replicas.Values)
        {
            if (other != replica && other.Descriptor is { } descriptor && descriptor.Span.Overlaps(arriving.Span)
                && !MayOverwrite(other, arriving) && !IsMergedBefore(other, arriving))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>True if a replica of another range on this node has some keys of a descriptor in a later generation.</summary>
    internal bool HoldsNewerRange(RangeDescriptor range) => _replicas.Values.Any(other =>
        other.Descriptor is { } held && held.Id != range.Id && held.Generation > range.Generation && held.Span.Overlaps(range.Span));

    /// <summary>The descriptors that this node knows for a key, after that of the range that was asked.</summary>
    internal RangeOutcome.Moved MovedFrom(RangeReplica asked, Key key)
    {
        var known = ImmutableArray.CreateBuilder<RangeDescriptor>();
        known.Add(asked.Descriptor!);
        foreach (var replica in _replicas.Values)
        {
            if (replica.Descriptor is { } descriptor && descriptor.Span.Contains(key) && replica != asked)
            {
                known.Add(descriptor);
            }
        }

        return new(known.ToImmutable());
    }

    /// <summary>Allocates a range id in the background and splits the range at a key, or near its middle if there is none.</summary>
    internal void AskSplit(RangeReplica replica, Key? at) => _ = WatchAsync(replica, SplitAsync(replica, at));

    private async Task SplitAsync(RangeReplica replica, Key? at)
    {
        try
        {
            if (await _rangeIds.TakeAsync(ReserveRangeIdsAsync) is { } id)
            {
                var split = new RangeOperation.Split(at, id).RoutedTo(replica.Descriptor!);
                await CallAsync(Id, replica.Id, split, TimeSpan.FromSeconds(10), CancellationToken.None);
            }
        }
        finally
        {
            replica.SplitAnswered();
        }
    }

    private async Task<long?> ReserveRangeIdsAsync(int count)
    {
        var leader = LeaderHint(SystemKeys.RangeId);
        if (!leader.IsSome)
        {
            return null;
        }

        var timeout = TimeSpan.FromSeconds(2);
        var read = await CallAsync(
            leader, SystemKeys.RangeId, new RangeOperation.Get([SystemKeys.NextId], null), timeout, CancellationToken.None);
        if (read.Outcome is not RangeOutcome.Found { Values: [{ Value: { } value } found] })
        {
            return null;
        }

        var next = SystemRecords.DecodeNextId(value);
        var write = new KeyWrite(
            WriteKind.Put, SystemKeys.NextId, SystemRecords.EncodeNextId(next + count), Precondition.VersionIs(found.Version));
        var answer = await CallAsync(leader, SystemKeys.RangeId, SystemWrite(write), timeout, CancellationToken.None);
        return answer.Outcome is RangeOutcome.Written ? next : null;
    }

    /// <summary>A write of one system record, with a request id of its own.</summary>
    internal RangeOperation.Write SystemWrite(KeyWrite write)
    {
        var bytes = new byte[16];
        Prng.Fill(bytes);
        ImmutableArray<byte> id = [.. bytes];
        return new([write], id, id, 120_000, false);
    }

    private void Load()
    {
        foreach (var stored in ReplicaStore.LoadAll(Storage))
        {
            if (stored.Removed)
            {
                _removed[stored.Range] = stored.HardState;
            }
            else
            {
                AddReplica(stored).PresumeGrants();
            }
        }

        LoadSystemView();

        // The vote of a new system range names its first leader.
        if (Incarnation.Value == 1 && _replicas.TryGetValue(SystemKeys.RangeId, out var system) && system.Core.HardState.Vote == Id)
        {
            system.CampaignAtBirth();
        }
    }

    private RangeReplica AddReplica(StoredReplica stored)
    {
        var replica = new RangeReplica(this, stored);
        _replicas[stored.Range] = replica;
        _removed.Remove(stored.Range);
        MarkDirty(replica);
        return replica;
    }

    private RangeReplica? ReplicaFor(Message message)
    {
        if (_replicas.TryGetValue(message.Range, out var replica) && !replica.Stopped)
        {
            return replica;
        }

        if (message.Kind == MessageKind.Resume)
        {
            if (!MayHaveGranted(message.Range, replica))
            {
                Defortify(message);
            }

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

        if (message.Kind is not (MessageKind.Append or MessageKind.SnapshotOffer) || IsNoMember(message.Range) || IsReplaced(message.Range))
        {
            return null;
        }

        return AddReplica(new(message.Range) { HardState = _removed.GetValueOrDefault(message.Range, HardState.Initial) });
    }

    // A replica that has stopped or is not here leads nothing, so promises to it are withdrawn. A node of the previous version sends its
    // own term, which the replica may win after a restart. The replica cannot win a term that is durable here.
    private void Defortify(Message resume)
    {
        var durable = ReplicaStore.ReadHardState(Storage, resume.Range).Term;
        _turn.Sync.Messages.Add(new()
        {
            Kind = MessageKind.Defortify,
            Range = resume.Range,
            From = Id,
            To = resume.From,
            Term = resume.Term < durable ? resume.Term : durable,
        });
        _turn.NeedsSync();
        ScheduleTurn();
    }

    // While a grant of this replica may still be valid, do not answer; the sender asks again.
    private bool MayHaveGranted(RangeId range, RangeReplica? stopped)
    {
        if (stopped is not null)
        {
            return stopped.Core.MayHaveGranted(Clock.Mono());
        }

        if (_grantsOfRemoved.TryGetValue(range, out var end) && Clock.Mono() >= end)
        {
            _grantsOfRemoved.Remove(range);
        }

        return _grantsOfRemoved.ContainsKey(range);
    }

    // The directory may be older than the range. Only an existing entry that does not list this node is a reason to ignore a message.
    // The node never ignores messages of the system range: without that replica, it would never get a newer entry.
    private bool IsNoMember(RangeId range) => IsMerged(range)
        || (range != SystemKeys.RangeId && _removed.ContainsKey(range) && _systemBuilder.Find(range)?.Configuration.IsMember(Id) == false);

    // A replica that was offline while it was removed never learns of it from its log. Only leaseholders write the directory, and only
    // newer entries. So an entry that is newer than all that the replica knows, and does not list this node, is correct. An entry of the
    // same generation counts only after a while: a replica that is being added may get a snapshot from before the entry that adds it.
    //
    // The replica's log may continue beyond what it has applied, up to an entry that made it a member again. Then it may have acknowledged
    // entries that a removal would delete. That is ruled out if its log has no later configuration, or ends before the generation of the
    // directory. It is also ruled out if the replica knows no leader and its latest configuration does not make it a voter, because each
    // new leader starts to count acknowledgements again.
    private bool WasRemoved(RangeReplica replica)
    {
        if (replica.Descriptor is not { } descriptor)
        {
            return IsAbandoned(replica);
        }

        if (replica.Leads
            || !System.RangesByStart.TryGetValue(descriptor.Span.Start, out var known) || known.Id != descriptor.Id
            || known.Generation < descriptor.Generation || known.Configuration.IsMember(Id))
        {
            return false;
        }

        var core = replica.Core;
        var endsBefore = (known.Generation > descriptor.Generation || !replica.HasRecentSnapshot)
            && (core.ConfigurationIndex <= replica.Applied || replica.LastGeneration() <= known.Generation);
        return endsBefore || (!core.Leader.IsSome && !core.Configuration!.Voters.Contains(Id));
    }

    // A replica without state that was removed before its first snapshot arrived. No leader will ever tell it. Removing it by mistake does
    // no harm: its promises and votes stay in storage, and the next message of a leader creates it again.
    private bool IsAbandoned(RangeReplica replica) =>
        IsMerged(replica.Id) || (!replica.AwaitsSnapshot && _systemBuilder.Find(replica.Id)?.Configuration.IsMember(Id) != true);

    // Check again before the removal: since the decision, the replica may have become a member again and acknowledged entries.
    private bool MustRemove(RangeReplica replica) =>
        replica.Core.Configuration?.IsMember(Id) != true || replica.IsRetired || WasRemoved(replica) || IsUnneededAfterMerge(replica)
        || (replica.Descriptor is { PartitionId: not 0 and var partition } && System.TableOf(partition) is null);

    // The range's log is the authority; the directory follows. Only the leaseholder writes the entry of its range, and only newer ones.
    private void PublishDescriptor(RangeReplica replica)
    {
        if (replica.Descriptor is not { } descriptor || !replica.MayServe())
        {
            return;
        }

        replica.IsPublished = DirectoryGeneration(descriptor) >= descriptor.Generation;
        if (!replica.IsPublished && _publishing.Add(replica.Id))
        {
            _ = WatchAsync(replica, PublishAsync(replica.Id, descriptor));
        }
    }

    private long DirectoryGeneration(RangeDescriptor descriptor) =>
        System.RangesByStart.TryGetValue(descriptor.Span.Start, out var known) && known.Id == descriptor.Id ? known.Generation : 0;

    private async Task PublishAsync(RangeId range, RangeDescriptor descriptor)
    {
        try
        {
            // Wait for the end of this turn: the node may lead the system range, and storage does not show yet what the turn applied.
            await Task.Yield();
            var leader = LeaderHint(SystemKeys.RangeId);
            if (leader.IsSome)
            {
                await PublishAsync(leader, range, descriptor);
            }
        }
        finally
        {
            _publishing.Remove(range);
        }
    }

    private async Task PublishAsync(NodeId leader, RangeId range, RangeDescriptor descriptor)
    {
        var timeout = TimeSpan.FromSeconds(2);
        var key = SystemKeys.Range(range);
        var read = await CallAsync(leader, SystemKeys.RangeId, new RangeOperation.Get([key], null), timeout, CancellationToken.None);
        if (IsReplaced(range) || read.Outcome is not RangeOutcome.Found { Values: [var found] }
            || (found.Value is not null && RangeDescriptor.Decode(found.Value).Generation >= descriptor.Generation)
            || (found.Value is null && descriptor.PartitionId != 0 && WasRemovedWithTable(descriptor)))
        {
            return;
        }

        var condition = found.Value is null
            ? Precondition.None with { IfAbsent = true }
            : Precondition.None with { IfMatch = [found.Version] };
        var listed = found.Value is null ? null : RangeDescriptor.Decode(found.Value);
        var others = listed is null ? [] : SplitOff(descriptor, listed);
        ImmutableArray<KeyWrite> writes =
        [
            new(WriteKind.Put, key, descriptor.Encode(), condition),
            .. MergeRules.Tombstones(listed, descriptor, System),
            .. others.Select(static other => new KeyWrite(
                WriteKind.Put, SystemKeys.Range(other.Id), other.Encode(), Precondition.None with { IfAbsent = true })),
        ];
        var named = writes.SelectMany(static write => write.Key.Span.ToArray());
        ImmutableArray<byte> id = [.. SHA256.HashData([.. named, .. BitConverter.GetBytes(descriptor.Generation)]).AsSpan(0, 16)];
        var both = new RangeOperation.Write(writes, id, id, 120_000, false);
        await CallAsync(leader, SystemKeys.RangeId, both, timeout, CancellationToken.None);
    }

    // For a range without an entry. If this node still lists the range, its entry was deleted by a change that has not arrived yet.
    private bool WasRemovedWithTable(RangeDescriptor descriptor) =>
        System.TableOf(descriptor.PartitionId) is null || DirectoryGeneration(descriptor) > 0;

    // Publishes the other half of a split together with this one. If the directory missed it and its region was lost just then, quorum
    // recovery would not know that there is a range to recover.
    private RangeDescriptor[] SplitOff(RangeDescriptor now, RangeDescriptor before)
    {
        if (now.Span.End >= before.Span.End)
        {
            return [];
        }

        var others = System.RangesByStart.Values.Where(range => range.Id != now.Id).Select(static range => range.Span);
        var missing = QuorumRecoveryRules.Gaps(new(now.Span.End, before.Span.End), others);
        return [.. missing.SelectMany(gap => _replicas.Values
            .Where(replica => !replica.IsReplaced && !IsReplaced(replica.Id) && !IsMerged(replica.Id))
            .Select(static replica => replica.Descriptor)
            .OfType<RangeDescriptor>().Where(other => other.Era == now.Era && gap.Contains(other.Span)))];
    }
}
