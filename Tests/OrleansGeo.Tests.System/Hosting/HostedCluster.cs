using System.Collections.Concurrent;
using OrleansGeo.Hosting;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Storage.Memory;

namespace OrleansGeo.Tests.Hosting;

/// <summary>
/// Five nodes in three regions, each in a host of its own as in a separate process. Messages between them arrive immediately.
/// </summary>
internal sealed class HostedCluster : INodeEvents, IAsyncDisposable
{
    private readonly ConcurrentQueue<Exception> _bugs = new();

    public static ClusterSeed Seed { get; } = new(
        "hosted",
        new byte[32],
        [
            new(new(1), "n1", "r1", "r1-a", null), new(new(2), "n2", "r1", "r1-b", null), new(new(3), "n3", "r2", "r2-a", null),
            new(new(4), "n4", "r2", "r2-b", null), new(new(5), "n5", "r3", "r3-a", null),
        ]);

    public IEnumerable<NodeHost> Hosts =>
        Carrier.Hosts.OrderBy(host => host.Key, StringComparer.Ordinal).Select(host => host.Value);

    public NodeHost this[string name] => Carrier.Hosts[name];

    public LossyCarrier Carrier { get; } = new();

    public static async Task<HostedCluster> StartAsync()
    {
        var cluster = new HostedCluster();
        foreach (var node in Seed.Nodes)
        {
            await cluster.StartAsync(node);
        }

        return cluster;
    }

    public void Kill(string name)
    {
        if (Carrier.Hosts.TryRemove(name, out var host))
        {
            host.Dispose();
        }
    }

    public void NodeFailed(Node node, Exception reason) => _bugs.Enqueue(reason);

    public void ReplicaStopped(Node node, RangeId range, Exception reason) => _bugs.Enqueue(reason);

    public void ClockRefused(Node node, NodeId peer, TimeSpan ahead) => _bugs.Enqueue(new InvalidOperationException($"{peer}'s clock"));

    public async ValueTask DisposeAsync()
    {
        foreach (var host in Hosts)
        {
            await host.StopAsync();
        }

        Assert.Empty(_bugs);
    }

    /// <summary>Starts a node that is not in the cluster file, on a disk that may already have data.</summary>
    public async Task<NodeHost> JoinAsync(
        NodeOptions node, MemoryDisk disk, Func<byte[], CancellationToken, Task<byte[]?>> askAnyMember, CancellationToken cancellation) =>
        Carrier.Hosts[node.Name] = await NodeHost.StartAsync(
            SettingsOf(node, disk) with { Join = new() { ClusterId = Seed.ClusterId, AskAnyMember = askAnyMember } }, cancellation);

    private async Task StartAsync(NodeRecord node) => Carrier.Hosts[node.Name] = await NodeHost.StartAsync(
        SettingsOf(new() { Name = node.Name, Region = node.Region, Zone = node.Zone }, new()));

    private NodeHostSettings SettingsOf(NodeOptions node, MemoryDisk disk) => new()
    {
        Node = node,
        Seed = Seed,
        OpenStorage = () => disk.Open(TimeProvider.System),
        Carrier = Carrier,
        Events = this,
        Unhandled = _bugs.Enqueue,
    };

    /// <summary>Counts the requests between nodes, and can lose their answers.</summary>
    internal sealed class LossyCarrier : InProcessCarrier
    {
        public volatile bool LoseAnswers;
        private int _asked;

        public int Asked => Volatile.Read(ref _asked);

        protected override async Task<byte[]> AskAsync(NodeHost host, byte[] request, CancellationToken cancellation)
        {
            Interlocked.Increment(ref _asked);
            var answer = await base.AskAsync(host, request, cancellation);
            return LoseAnswers ? throw new IOException("lost on its way back") : answer;
        }
    }
}
