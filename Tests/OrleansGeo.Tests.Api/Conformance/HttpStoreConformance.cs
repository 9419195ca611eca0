using OrleansGeo.Client;
using OrleansGeo.Hosting;
using OrleansGeo.Tests.Api.Client;
using OrleansGeo.Tests.Api.Model;

namespace OrleansGeo.Tests.Api.Conformance;

/// <summary>Runs the conformance tests on a store that is called over HTTP.</summary>
public sealed class HttpStoreConformance(HttpStoreConformance.Server server)
    : GeoStoreConformance, IClassFixture<HttpStoreConformance.Server>
{
    protected override Task<IGeoStore> CreateAsync()
    {
        server.Model = new();
        return Task.FromResult(server.Client);
    }

    protected override Task AdvanceAsync(TimeSpan by)
    {
        server.Model.Advance(by);
        return Task.CompletedTask;
    }

    /// <summary>One server for all tests, because its start takes longer than a test. Each test has a model of its own.</summary>
    public sealed class Server : IAsyncLifetime
    {
        private LoopbackNode _node = null!;
        private HttpGeoStore _client = null!;

        public ModelGeoStore Model { get; set; } = new();

        public IGeoStore Client => _client;

        public async ValueTask InitializeAsync()
        {
            _node = await LoopbackNode.StartAsync(new RestartableNodeStore("n1", () => Model));
            _client = _node.Connect();
        }

        public async ValueTask DisposeAsync()
        {
            _client.Dispose();
            await _node.DisposeAsync();
        }
    }
}
