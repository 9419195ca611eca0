using OrleansGeo.Hosting;
using OrleansGeo.Ranges;
using OrleansGeo.Storage;
using OrleansGeo.Storage.RocksDb;

namespace OrleansGeo.Grains;

/// <summary>Checks the data directory and the cluster of a node before its silo starts. A rejected node has changed nothing.</summary>
internal static class NodePreflight
{
    /// <summary>Checks a node that has a cluster file, or is a cluster of its own.</summary>
    /// <returns>The cluster. If the node is a cluster of its own and started before, this is read from its data.</returns>
    /// <exception cref="NodeRefusedException">The node cannot start.</exception>
    public static ClusterSeed Check(GeoNodeSettings settings)
    {
        if (!string.IsNullOrWhiteSpace(settings.ClusterFile))
        {
            var seed = ClusterFile.Read(settings.ClusterFile).ToSeed();
            CheckLabels(settings, seed);
            CheckData(settings, seed);
            return seed;
        }

        if (ReadIdentity(settings) is { } known)
        {
            var self = new NodeRecord(known.Node, known.Name, settings.Region!, settings.Zone!, settings.AdvertiseHttp);
            return new(known.ClusterId, known.TokenSecret, [self]);
        }

        if (settings.Damage is { } damage)
        {
            throw DamagedData.CannotRepair(settings.Data!, damage);
        }

        CheckFirstStart(settings);
        return ClusterFile.New(null, [new(1, settings.Name!, settings.Region!, settings.Zone!, settings.AdvertiseHttp)]).ToSeed();
    }

    /// <summary>Compares the settings of a seed node with the cluster file.</summary>
    /// <exception cref="NodeRefusedException">They differ.</exception>
    public static void CheckLabels(GeoNodeSettings settings, ClusterSeed seed)
    {
        // The region and zone of a node that joined are in the cluster's records, and are checked when the node starts.
        if (seed.Find(settings.Name) is not { } record)
        {
            return;
        }

        if (record.Region != settings.Region || record.Zone != settings.Zone)
        {
            throw new NodeRefusedException(
                $"Node {settings.Name} is in {record.Region}, {record.Zone} according to the cluster file, "
                + $"not in {settings.Region}, {settings.Zone}.");
        }
    }

    /// <summary>Checks that the data directory has the data of this silo and cluster, or is empty.</summary>
    /// <exception cref="NodeRefusedException">The node cannot start with this directory.</exception>
    public static void CheckData(GeoNodeSettings settings, ClusterSeed seed)
    {
        if (ReadIdentity(settings) is { } identity && identity.ClusterId != seed.ClusterId)
        {
            throw new NodeRefusedException(
                $"The data in {settings.Data} belongs to cluster {identity.ClusterId}, not to {seed.ClusterId} of the cluster file.");
        }
    }

    // Without a cluster file there is no cluster to join.
    private static void CheckFirstStart(GeoNodeSettings settings)
    {
        if (!settings.FirstStart)
        {
            throw new NodeRefusedException(
                $"The data directory {settings.Data} is empty. The very first start of a node needs "
                + $"{settings.NameOf(nameof(settings.FirstStart))}. A node that ran before needs its data; if that is lost, restore a "
                + "backup into a new cluster.");
        }
    }

    private static NodeIdentity? ReadIdentity(GeoNodeSettings settings)
    {
        try
        {
            Directory.CreateDirectory(settings.Data!);

            // A silo that had data must never begin an empty cluster.
            settings.Join |= DamagedStore.ListSetAside(settings.Data!).Count > 0;
            var identity = EmbeddedData.ReadIdentityAt(settings.Data!, settings.Name!);
            settings.IsFolderEmpty = identity is null;
            return identity;
        }
        catch (StorageCorruptException damage)
        {
            (settings.Damage, settings.Join) = (damage.Message, true);
            return null;
        }
        catch (Exception refused) when (EmbeddedData.IsRefusal(refused) || refused is IOException or UnauthorizedAccessException)
        {
            throw new NodeRefusedException($"The data directory {settings.Data} cannot be used: {refused.Message}");
        }
    }
}
