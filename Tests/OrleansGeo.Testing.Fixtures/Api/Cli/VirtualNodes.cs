using OrleansGeo.Hosting;
using OrleansGeo.Tests.Api.Client;
using OrleansGeo.Tests.Engine;

namespace OrleansGeo.Tests.Api.Cli;

/// <summary>The nine nodes of the demo in virtual time, and the REST interface of n1 on a port of this machine.</summary>
public sealed class VirtualNodes : IAsyncLifetime
{
    private VirtualCluster _cluster = null!;
    private LoopbackNode _node = null!;

    public Uri Url => new(_node.Address);

    public async ValueTask InitializeAsync()
    {
        _cluster = await VirtualCluster.StartAsync(WanTopology.Demo);
        _node = await LoopbackNode.StartAsync(_cluster.StoreOf(1));
    }

    public async ValueTask DisposeAsync()
    {
        await _node.DisposeAsync();
        _cluster.Dispose();
    }
}
