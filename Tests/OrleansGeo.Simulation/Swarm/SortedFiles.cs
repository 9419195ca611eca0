using OrleansGeo.Storage;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// The nodes of one region also write to a <see cref="RocksDbMirror"/>, where the loads of other features become sorted files.
/// </summary>
internal sealed class SortedFiles : SwarmFeature
{
    private readonly SortedDictionary<NodeId, RocksDbMirror> _mirrors = [];

    public override IEnumerable<string> Events => [RocksDbMirror.Ingested];

    public override SimRunOptions? Configure(SimRunOptions options) => options.Features.Any(
        static one => one is Imports or AtomicImports or NewTableLoads or Loads or Rewrites or TableCopies or Backups or IndexChanges)
        ? options : null;

    public override void BeforeStart()
    {
        // Most tables have their home in the first region.
        NodeId[] nodes = [.. Cluster.Network.Topology.Nodes.Where(node => node.Region == Run.Regions[0]).Select(static node => node.Id)];
        var fileBytes = 1L << (int)Prng.Between(8, 12);
        Cluster.MirrorOf = (node, store) => nodes.Contains(node) ? Open(node, store, fileBytes) : null;
    }

    public override Task CheckAsync()
    {
        foreach (var mirror in _mirrors.Values)
        {
            mirror.CheckRecovery();
        }

        return Task.CompletedTask;
    }

    public override void End()
    {
        foreach (var mirror in _mirrors.Values)
        {
            mirror.Dispose();
        }
    }

    // A crash of the simulated disk has lost writes, so each process begins with a new mirror.
    private RocksDbMirror? Open(NodeId node, IStorageEngine store, long fileBytes)
    {
        if (_mirrors.Remove(node, out var former))
        {
            former.CheckRecovery();
            former.Dispose();
        }

        return RocksDbMirror.Of(Run.World, store, fileBytes) is { } mirror ? _mirrors[node] = mirror : null;
    }
}
