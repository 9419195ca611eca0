using OrleansGeo.Hosting;
using OrleansGeo.Protocol;

namespace OrleansGeo.Tests.Api.Conformance;

/// <summary>Runs the conformance tests on the engine: three nodes in three zones, in memory, without network delay.</summary>
public sealed class EmbeddedStoreConformance() : EngineConformance(new(
    [new(new(1), "us-east1", "us-east1-a"), new(new(2), "us-east1", "us-east1-b"), new(new(3), "us-east1", "us-east1-c")], []), "n2");

/// <summary>Runs the conformance tests with three regions, so that rows of one table have different home regions.</summary>
public sealed class EmbeddedRegionsConformance() : EngineConformance(WanTopology.Demo, "n8");

/// <summary>
/// Runs the engine on nodes in memory. Requests go through one node in the first region, which does not always lead the ranges.
/// </summary>
public abstract class EngineConformance(WanTopology topology, string asked) : GeoStoreConformance
{
    private static readonly TimeSpan s_aheadMost = TimeSpan.FromSeconds(2.5);
    private static readonly byte[] s_secret = new byte[32];

    private readonly List<Exception> _bugs = [];
    private InProcessEnvironment _world = null!;
    private EmbeddedCluster _cluster = null!;

    protected override async Task<IGeoStore> CreateAsync()
    {
        _world = new(new(topology), null, Note, delays: false);
        _cluster = new(
            new()
            {
                Nodes = [.. topology.Nodes.Select(node => new NodeRecord(node.Id, node.Id.ToString(), node.Region, node.Zone, null))],
                ClusterId = "conformance",
                TokenSecret = s_secret,
            },
            _world);
        await _cluster.StartAsync();

        var store = _cluster[asked].Store!;
        while (await NotReadyAsync(store))
        {
            Cancellation.ThrowIfCancellationRequested();
        }

        return new PatientStore(store, s_secret);
    }

    // Sets the wall clocks of all nodes forward. Reads see the new time only after the leaders have closed the skipped time, so wait for
    // that. After a lease transfer, timestamps of writes can be ahead by the support duration of the old leader.
    protected override async Task AdvanceAsync(TimeSpan by)
    {
        foreach (var node in topology.Nodes)
        {
            _world.JumpClock(node.Id, by + s_aheadMost);
        }

        while (await IsBehindAsync())
        {
            Cancellation.ThrowIfCancellationRequested();
        }
    }

    protected override async ValueTask CloseAsync()
    {
        await _cluster.StopAsync();
        _world.Dispose();
        lock (_bugs)
        {
            Assert.Empty(_bugs);
        }
    }

    private static async Task<bool> NotReadyAsync(IGeoStore store)
    {
        var nodes = await store.ListNodesAsync(Options, Cancellation);
        var ready = await store.GetReadinessAsync(Options, Cancellation);
        return nodes.Value?.Items.All(node => node.Live) != true || ready.Value?.Ready != true;
    }

    private async Task<bool> IsBehindAsync()
    {
        var ranges = await Store.ListRangesAsync(null, Options, Cancellation);

        // The node reports no size for ranges without a local replica.
        return ranges.Value?.Items.Any(range => range.SizeBytes is not null && range.ClosedLagMs is not < 1_000) != false;
    }

    private void Note(Exception bug)
    {
        lock (_bugs)
        {
            _bugs.Add(bug);
        }
    }
}
