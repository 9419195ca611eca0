using OrleansGeo.Hosting;
using OrleansGeo.Ranges;
using OrleansGeo.Requests;
using OrleansGeo.Storage;

namespace OrleansGeo.Grains;

/// <summary>The options of the node on a silo.</summary>
public sealed record GeoNodeOptions
{
    /// <summary>
    /// The size of the chunks of a snapshot, in bytes. It is small, so that heartbeats on the same connection do not wait long.
    /// </summary>
    public const int SnapshotChunkBytes = 64 << 10;

    /// <summary>The options of the engine. The name must be that of the silo.</summary>
    public required NodeOptions Node { get; init; }

    /// <summary>The cluster of a node without data. If the cluster does not list the node as a seed, the node asks to join.</summary>
    public ClusterSeed? Seed { get; init; }

    /// <summary>The address of the REST interface of a node that joins, for other nodes; or null.</summary>
    public string? HttpAddress { get; init; }

    /// <summary>True if the data directory of the node is empty, so that nothing is lost if the node does not start.</summary>
    internal bool IsFirstStart { get; init; }

    /// <inheritdoc cref="NodeHostSettings.MayStartAsSeed"/>
    internal bool MayStartAsSeed => Settings is null or { FirstStart: true, Join: false };

    /// <summary>True if the cluster began with this node alone.</summary>
    internal bool IsOnlySeed => Seed?.Nodes is [var only] && only.Name == Node.Name;

    /// <summary>True if the first start creates a new cluster of this node alone.</summary>
    internal bool MakesCluster { get; init; }

    /// <inheritdoc cref="GeoNodeSettings.NoStreams"/>
    internal bool NoStreams { get; init; }

    /// <summary>Opens the storage of the node.</summary>
    public required Func<IStorageEngine> OpenStorage { get; init; }

    /// <summary>
    /// How long the node still answers after it has handed over its leases, so that its callers notice that it is no longer ready.
    /// </summary>
    public TimeSpan DrainGrace { get; init; }

    /// <summary>The duration in milliseconds from which a request is logged as slow; 0 to log none.</summary>
    public int SlowRequestMs { get; init; }

    /// <summary>Receives changes and slow requests. Set by the host.</summary>
    internal IRequestLog? Log { get; init; }

    /// <summary>The settings from which these options were made; null if the host opens the storage itself.</summary>
    internal GeoNodeSettings? Settings { get; init; }

    /// <summary>The clock of the node, for tests and demos that change it; null for the machine's clock.</summary>
    public TimeProvider? Time { get; init; }

    /// <summary>The limits of the bytes in flight to one peer.</summary>
    public PeerLimits Limits { get; init; } = new();
}
