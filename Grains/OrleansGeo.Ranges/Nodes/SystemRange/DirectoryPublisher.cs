using System.Security.Cryptography;

namespace OrleansGeo.Ranges;

/// <summary>Writes the descriptors of the ranges that this node leads to the directory.</summary>
internal sealed class DirectoryPublisher(Node node)
{
    private readonly HashSet<RangeId> _publishing = [];

    public void DescriptorChanged(RangeReplica replica)
    {
        // A joint configuration ends at once. Publishing it would only cost the directory a write.
        if (replica.Leads && !replica.Descriptor!.Configuration.IsJoint)
        {
            Publish(replica);
        }
    }

    // The range's log is the authority; the directory follows. Only the leaseholder writes the entry of its range, and only newer ones.
    public void Publish(RangeReplica replica)
    {
        if (replica.Descriptor is not { } descriptor || !replica.MayServe())
        {
            return;
        }

        replica.IsPublished = DirectoryGeneration(descriptor) >= descriptor.Generation;
        if (!replica.IsPublished && _publishing.Add(replica.Id))
        {
            _ = node.Supervisor.WatchAsync(replica, PublishAsync(replica.Id, descriptor));
        }
    }

    private long DirectoryGeneration(RangeDescriptor descriptor) =>
        node.System.RangesByStart.TryGetValue(descriptor.Span.Start, out var known) && known.Id == descriptor.Id ? known.Generation : 0;

    private async Task PublishAsync(RangeId range, RangeDescriptor descriptor)
    {
        try
        {
            // Wait for the end of this turn: the node may lead the system range, and storage does not show yet what the turn applied.
            await Task.Yield();
            var leader = node.LeaderHint(SystemKeys.RangeId);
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
        var read = await node.CallAsync(leader, SystemKeys.RangeId, new RangeOperation.Get([key], null), timeout, CancellationToken.None);
        if (node.QuorumRecoveries.IsReplaced(range) || read.Outcome is not RangeOutcome.Found { Values: [var found] }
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
            .. MergeRules.Tombstones(listed, descriptor, node.System),
            .. others.Select(static other => new KeyWrite(
                WriteKind.Put, SystemKeys.Range(other.Id), other.Encode(), Precondition.None with { IfAbsent = true })),
        ];
        var named = writes.SelectMany(static write => write.Key.Span.ToArray());
        ImmutableArray<byte> id = [.. SHA256.HashData([.. named, .. BitConverter.GetBytes(descriptor.Generation)]).AsSpan(0, 16)];
        var both = new RangeOperation.Write(writes, id, id, 120_000, false);
        await node.CallAsync(leader, SystemKeys.RangeId, both, timeout, CancellationToken.None);
    }

    // For a range without an entry. If this node still lists the range, its entry was deleted by a change that has not arrived yet.
    private bool WasRemovedWithTable(RangeDescriptor descriptor) =>
        node.System.TableOf(descriptor.PartitionId) is null || DirectoryGeneration(descriptor) > 0;

    // Publishes the other half of a split together with this one. If the directory missed it and its region was lost just then, quorum
    // recovery would not know that there is a range to recover.
    private RangeDescriptor[] SplitOff(RangeDescriptor now, RangeDescriptor before)
    {
        if (now.Span.End >= before.Span.End)
        {
            return [];
        }

        var others = node.System.RangesByStart.Values.Where(range => range.Id != now.Id).Select(static range => range.Span);
        var missing = QuorumRecoveryRules.Gaps(new(now.Span.End, before.Span.End), others);
        return [.. missing.SelectMany(gap => node.Replicas.Values
            .Where(replica =>
            !replica.Recovery.IsReplaced && !node.QuorumRecoveries.IsReplaced(replica.Id) && !node.SystemRange.IsMerged(replica.Id))
            .Select(static replica => replica.Descriptor)
            .OfType<RangeDescriptor>().Where(other => other.Era == now.Era && gap.Contains(other.Span)))];
    }
}
