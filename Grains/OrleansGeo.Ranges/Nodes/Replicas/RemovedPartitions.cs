namespace OrleansGeo.Ranges;

/// <summary>
/// Finds the replicas of partitions that the catalog has removed.
/// <para>
/// Most are found when their partition leaves this node's view. But the node may restart before it has deleted one, and a leader that is
/// behind may send one again. Such a replica looks like that of a new table on a node whose view is behind. So it is removed only if its
/// partition is still unknown in a view that has everything that was acknowledged before the replica was seen.
/// </para>
/// </summary>
internal sealed class RemovedPartitions(Node node)
{
    /// <summary>Test builds only: a replica of an unknown partition is removed without refreshing the view.</summary>
    public const string BugTrustsOldView = "partitions.trusts-old-view";

    private bool _isRefreshing;

    public bool IsUnknown(RangeReplica replica) =>
        replica.Descriptor is { PartitionId: not 0 and var partition } && node.System.TableOf(partition) is null;

    public void RemoveReplicasOf(ImmutableHashSet<long> partitions) =>
        Remove(node.Replicas.Values.Where(replica => replica.Descriptor is { } range && partitions.Contains(range.PartitionId)));

    /// <summary>Housekeeping calls this for every replica in turn. One refresh decides for all replicas of unknown partitions.</summary>
    public void Check(RangeReplica replica)
    {
        if (!_isRefreshing && IsUnknown(replica) && node.Gateway is { } gateway)
        {
            _isRefreshing = true;
            _ = RemoveAfterRefreshAsync(gateway, [.. node.Replicas.Values.Where(IsUnknown)]);
        }
    }

    private async Task RemoveAfterRefreshAsync(INodeGateway gateway, RangeReplica[] seen)
    {
        if (PlantedBug.Is(BugTrustsOldView) || await gateway.RefreshSystemAsync())
        {
            Remove(seen.Where(IsUnknown));
        }

        _isRefreshing = false;
    }

    private void Remove(IEnumerable<RangeReplica> replicas)
    {
        foreach (var replica in replicas)
        {
            node.Removal.RemoveSoon(replica);
        }
    }
}
