namespace OrleansGeo.Silo;

/// <summary>
/// The record that a seed has never started, which <c>geo-silo init</c> creates. It is outside the seed's disk, so it tells a new cluster
/// from one whose disks are lost or not mounted. If it is missing, an empty disk joins as a new node, which is always safe.
/// </summary>
internal interface IFirstStart
{
    /// <summary>Returns the record of a silo: in the membership databases, or beside the cluster file if there are none.</summary>
    static IFirstStart Of(SiloSettings settings, string clusterId) => settings.Clustering.Count == 0
        ? new FirstStartFolder(settings.ClusterFile!, settings.Name!)
        : new FirstStartRows(ClusterDatabases.All(settings.Clustering), clusterId, settings.Name!);

    /// <summary>Returns whether the seed has never started.</summary>
    /// <exception cref="ControlUnavailableException">This is not known now.</exception>
    Task<bool> ExistsAsync();

    /// <summary>Removes the record. Returns why a copy of it may remain, or null.</summary>
    Task<string?> RemoveAsync();
}
