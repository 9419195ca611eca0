using OrleansGeo.Ranges;
using OrleansGeo.Storage;

namespace OrleansGeo.Hosting;

/// <summary>
/// Gives a disk its identity. An empty disk becomes a seed only if the cluster names it and it may start for the first time. Every other
/// empty disk joins as a new node. A disk that has an identity keeps it. See docs/adr/0035.
/// </summary>
internal static class NodeInitialisation
{
    /// <summary>Initialises the storage if it is empty, and otherwise checks that it belongs to this silo.</summary>
    /// <param name="storage">The storage.</param>
    /// <param name="settings">The settings of the node.</param>
    /// <param name="disk">A random number, by which the other seeds distinguish this storage from an earlier one.</param>
    /// <param name="cancellation">Ends the wait for a member.</param>
    /// <returns>The nodes of the cluster; empty if the storage has them.</returns>
    public static async Task<ImmutableArray<NodeRecord>> RunAsync(
        IStorageEngine storage, NodeHostSettings settings, ulong disk, CancellationToken cancellation)
    {
        await NodeStore.ClearRefusedSeedAsync(storage);
        if (settings.Seed is { } seed && seed.Find(settings.Node.Name) is { } record && IsSeed(storage, seed, settings))
        {
            await seed.InitialiseAsync(storage, record, disk);
            return [];
        }

        if (settings.Join is not { } join)
        {
            return [];
        }

        return await NodeJoining.RunAsync(storage, settings.Node, join, settings.Time, cancellation);
    }

    // The data of another cluster counts as that of a seed, whose initialisation then refuses it.
    private static bool IsSeed(IStorageEngine storage, ClusterSeed seed, NodeHostSettings settings)
    {
        if (!NodeStore.IsInitialised(storage))
        {
            return settings.MayStartAsSeed && !NodeStore.IsSeedStartForbidden(storage);
        }

        var identity = NodeStore.ReadIdentity(storage, settings.Node.Name);
        return identity.ClusterId != seed.ClusterId || seed.Nodes.Any(node => node.Id == identity.Node);
    }
}
