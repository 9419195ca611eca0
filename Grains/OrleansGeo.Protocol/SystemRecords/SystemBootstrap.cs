using OrleansGeo.Placement;

namespace OrleansGeo.Protocol;

/// <summary>Creates the data with which a new cluster begins.</summary>
internal static class SystemBootstrap
{
    /// <summary>The first id to assign: range 1 is the system range.</summary>
    public const long FirstId = 2;

    /// <summary>
    /// Returns the first system range over the nodes of a new cluster, with the strongest goal that they allow. It has generation 1, so
    /// that every later one is newer.
    /// </summary>
    public static RangeDescriptor SystemRange(IEnumerable<NodeRecord> nodes)
    {
        var placed = ReplicaPlacement.System(
            [.. nodes.Select(static node => new PlacementNode(node.Id, node.Region, node.Zone, NodeStatus.Live, 0))]);
        return new(
            SystemKeys.RangeId,
            SystemKeys.Span,
            1,
            new(placed.Voters, [], placed.NonVoters, []),
            0,
            placed.Goal,
            placed.LeasePreferences);
    }

    /// <summary>Returns the records of a new cluster, by ascending key. Without a version, the cluster has the minimum.</summary>
    public static ImmutableArray<KeyValuePair<Key, byte[]>> InitialRecords(
        string clusterId, ReadOnlySpan<byte> tokenSecret, IEnumerable<NodeRecord> nodes, RangeDescriptor systemRange,
        ClusterVersion? version = null)
    {
        var records = new SortedDictionary<Key, byte[]>
        {
            [SystemKeys.Cluster] = SystemRecords.Encode(new ClusterRecord(clusterId, [.. tokenSecret])),
            [SystemKeys.NextId] = SystemRecords.EncodeNextId(FirstId),
            [SystemKeys.Range(systemRange.Id)] = systemRange.Encode(),
        };
        foreach (var node in nodes)
        {
            records.Add(SystemKeys.Node(node.Id), SystemRecords.Encode(node));
        }

        if (version is { } first)
        {
            records.Add(SystemKeys.Version, SystemRecords.Encode(first));
        }

        return [.. records];
    }
}
