using System.Security.Cryptography;
using OrleansGeo.Hosting;
using OrleansGeo.Primitives;
using OrleansGeo.Ranges;
using OrleansGeo.Storage.Memory;

namespace OrleansGeo.Grains;

/// <summary>Runs the nodes of a <see cref="GeoMemoryCluster"/>.</summary>
internal sealed class MemoryNodes(ImmutableArray<string> regions) : INodeEvents
{
    private const int SecretBytes = 32;

    private readonly InProcessCarrier _carrier = new();

    // A single node accepts every goal. In a larger cluster, each region needs three zones.
    private readonly ImmutableArray<NodeRecord> _records =
    [
        .. regions.SelectMany(region => (regions.Length == 1 ? "a" : "abc").Select(zone => (Region: region, Zone: $"{region}-{zone}")))
            .Select(static (place, i) => new NodeRecord(new(i + 1), $"n{i + 1}", place.Region, place.Zone, null)),
    ];

    private Exception? _failure;

    /// <summary>Returns the store of the first node of a region.</summary>
    /// <exception cref="InvalidOperationException">A node has failed.</exception>
    public IGeoStore StoreIn(string region)
    {
        if (_failure is { } failure)
        {
            throw new InvalidOperationException($"A node of the cluster in memory has failed: {failure.Message}", failure);
        }

        return _carrier.Hosts[_records.First(node => node.Region == region).Name].Store;
    }

    public async Task StartAsync()
    {
        var seed = new ClusterSeed("memory", RandomNumberGenerator.GetBytes(SecretBytes), _records) { Version = ClusterVersions.Newest };
        foreach (var node in _records)
        {
            _carrier.Hosts[node.Name] = await NodeHost.StartAsync(new()
            {
                Node = new() { Name = node.Name, Region = node.Region, Zone = node.Zone },
                Seed = seed,
                OpenStorage = static () => new MemoryDisk().Open(TimeProvider.System),
                Carrier = _carrier,
                Events = this,
                Unhandled = failure => _failure ??= failure,
            });
        }
    }

    public Task StopAsync() => Task.WhenAll(_carrier.Hosts.Values.Select(static host => host.StopAsync()));

    public void NodeFailed(Node node, Exception reason) => _failure ??= reason;

    public void ReplicaStopped(Node node, RangeId range, Exception reason) => _failure ??= reason;

    // All nodes have the clock of this machine, so they agree again after it has jumped.
    public void ClockRefused(Node node, NodeId peer, TimeSpan ahead)
    {
    }
}
