using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Grains;
using OrleansGeo.Sdk;
using OrleansGeo.Tests.Deployment.Certificates;
using OrleansGeo.Tests.Orleans.Sdk;
using static OrleansGeo.Tests.Orleans.GeoTestCluster;

namespace OrleansGeo.Tests.Orleans.Streams;

/// <summary>Silos over TCP, whose nodes open streams to each other.</summary>
public sealed class NodeStreamTests : IDisposable
{
    private readonly TestAuthority _authority = new();

    public void Dispose() => _authority.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Nodes_replicate_and_read_over_streams(bool isEncrypted)
    {
        var files = _authority.Issue("silo");
        await using var cluster = await TcpCluster.StartAsync(
            silo => _ = isEncrypted ? silo.UseGeoTls(files) : silo, "us-east1-a", "us-east1-b", "us-east1-c");
        var stores = cluster.Services.Select(static silo => silo.GetRequiredService<IGeoStore>()).ToList();
        await CreateCityAsync(stores[0]);

        // Until the streams are open, Orleans carries messages and requests.
        var streams = cluster.Services.Select(static silo => silo.GetRequiredService<PeerStreams>()).ToList();
        await Eventually.HoldsAsync("all streams are open", async () =>
        {
            foreach (var store in stores)
            {
                await PutAsync(store, "a", 1);
                await GetAsync(store, "a");
            }

            // The node that leads the range sends no requests.
            return streams.All(static from => from.IsOpen(StreamChannel.Liveness) && from.IsOpen(StreamChannel.Normal))
                && streams.Count(static from => from.IsOpen(StreamChannel.Requests)) >= 2;
        });
        for (var i = 0; i < stores.Count; i++)
        {
            Ok(await PutAsync(stores[i], "b", i));
            Assert.Equal(i, Ok(await GetAsync(stores[(i + 1) % stores.Count], "b")).Row["pop"].AsInt64());
        }
    }
}
