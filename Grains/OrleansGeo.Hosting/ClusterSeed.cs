using OrleansGeo.Ranges;
using OrleansGeo.Storage;

namespace OrleansGeo.Hosting;

/// <summary>The identity and first nodes of a new cluster. All seed nodes get the same values.</summary>
/// <param name="ClusterId">Id of the cluster.</param>
/// <param name="TokenSecret">Its secret for signing tokens, 32 bytes.</param>
/// <param name="Nodes">The seed nodes.</param>
public sealed record ClusterSeed(string ClusterId, ReadOnlyMemory<byte> TokenSecret, ImmutableArray<NodeRecord> Nodes)
{
    /// <summary>
    /// The version at which the cluster begins. All seed nodes must write the same records, also a seed that first starts after an upgrade.
    /// So only a single seed, or a host that runs all seeds, sets a version. With null, the cluster begins at the minimum, and raises its
    /// version when all nodes have started.
    /// </summary>
    public ClusterVersion? Version { get; init; } = Nodes.Length == 1 ? ClusterVersions.Newest : null;

    /// <summary>Returns the seed node of a silo; null if the silo is not a seed.</summary>
    internal NodeRecord? Find(string? silo) => Nodes.FirstOrDefault(node => node.Name == silo);

    /// <summary>
    /// Initialises the empty storage of a seed node, with its replica of the system range if it has one. If the storage was initialised
    /// before, only checks that it belongs to this node. Durable when completed.
    /// </summary>
    /// <param name="storage">The storage.</param>
    /// <param name="record">The node.</param>
    /// <param name="disk">A random number, by which the other seeds distinguish this storage from an earlier one of the node.</param>
    /// <exception cref="StorageUnavailableException">The storage belongs to another node or cluster, or has a newer format.</exception>
    public async Task InitialiseAsync(IStorageEngine storage, NodeRecord record, ulong disk)
    {
        var system = SystemBootstrap.SystemRange(Nodes);
        var records = SystemBootstrap.InitialRecords(ClusterId, TokenSecret.Span, Nodes, system, Version);
        var identity = new NodeIdentity(ClusterId, record.Id, record.Name, TokenSecret);
        var regions = Nodes.ToDictionary(node => node.Id, node => node.Region);
        await NodeStore.InitialiseAsync(
            storage, identity, system, LeaseOrder.FirstChoice(regions, system), records, Nodes.Length > 1 ? disk : null);
    }
}
