using OrleansGeo.Hosting;
using OrleansGeo.Tests.Engine;

namespace OrleansGeo.Tests.Api.Conformance;

/// <summary>Runs the conformance tests on the engine, with three nodes in three zones.</summary>
public sealed class EmbeddedStoreConformance() : EngineConformance(VirtualCluster.OneRegion, 2);

/// <summary>Runs the conformance tests with three regions, so that rows of one table have different home regions.</summary>
public sealed class EmbeddedRegionsConformance() : EngineConformance(WanTopology.Demo, 8);

/// <summary>Runs the engine in virtual time. Requests go through one node, which does not always lead the ranges.</summary>
public abstract class EngineConformance(WanTopology topology, int node) : GeoStoreConformance
{
    private VirtualCluster _cluster = null!;

    protected override IWaitClock Clock => _cluster;

    protected override async Task<IGeoStore> CreateAsync()
    {
        _cluster = await VirtualCluster.StartAsync(topology);
        return _cluster.StoreOf(node);
    }

    // After a lease transfer, timestamps of writes can be ahead by the support duration of the old leader.
    protected override Task AdvanceAsync(TimeSpan by) => _cluster.PauseAsync(by + TimeSpan.FromSeconds(2.5));

    protected override ValueTask CloseAsync()
    {
        _cluster.Dispose();
        return ValueTask.CompletedTask;
    }
}
