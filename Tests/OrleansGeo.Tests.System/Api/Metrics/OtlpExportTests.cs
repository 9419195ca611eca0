using System.Text;
using OrleansGeo.Api.Observability;
using OrleansGeo.Demo;
using OrleansGeo.Tests.Api.Demo;
using OrleansGeo.Tests.Engine;

namespace OrleansGeo.Tests.Api.Metrics;

public sealed class OtlpExportTests
{
    private static readonly string[] s_nodes = ["n1", "n4", "n9"];

    [Fact]
    [Long]
    public async Task Demo_sends_metrics_and_spans_of_its_nodes_to_a_collector()
    {
        await using var collector = await OtlpReceiver.StartAsync();
        await using (var host = await DemoHost.StartAsync(
            new() { HttpPort = DemoFixture.NextPort(), OtlpEndpoint = collector.Address },
            static text => TestContext.Current.SendDiagnosticMessage(text)))
        {
            Assert.True(await host.ReadyAsync(TimeSpan.FromSeconds(60), TestContext.Current.CancellationToken));
            using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
            using var body = new StringContent(
                """{"name":"sent","primaryRegion":"us-east1","regions":["us-east1"]}""", Encoding.UTF8, "application/json");
            using var created = await Retry.WhileUnavailableAsync(() => client.PostAsync(
                new Uri(host.Cluster.Find("n4")!.Address, "/v1/databases"), body, TestContext.Current.CancellationToken));
            Assert.Equal(201, (int)created.StatusCode);

            // A node collects its gauges only on request, and the exporter requests them when the host ends.
            foreach (var node in s_nodes)
            {
                var page = new Uri(host.Cluster.Find(node)!.Address, "/metrics");
                await Eventually.HoldsAsync($"{node} has measured a round trip", async () =>
                    (await client.GetStringAsync(page)).Contains("orleansgeo_peer_rtt_seconds{", StringComparison.Ordinal));
            }
        }

        // When the host has ended, it has sent all data.
        Assert.Superset(
            new HashSet<string>
            {
                "orleansgeo.gateway.request.duration", "orleansgeo.replication.commit.duration", "orleansgeo.storage.sync.duration",
                "orleansgeo.peer.rtt", "orleansgeo.cluster.ranges", "http.server.request.duration", "dotnet.process.cpu.time",
            },
            collector.Metrics.Keys.ToHashSet());
        Assert.Superset(
            new HashSet<string> { "create-database", "ask write", "serve write", "replicate" }, collector.Spans.Keys.ToHashSet());
        Assert.Contains("service.name=orleansgeo", collector.Attributes.Keys);
        Assert.Superset(s_nodes.ToHashSet(), collector.Nodes.Keys.ToHashSet());
    }

    [Fact]
    public async Task Nothing_is_exported_without_a_collector_and_a_lost_collector_blocks_nothing()
    {
        Assert.SkipWhen(Environment.GetEnvironmentVariable(OtlpSignals.EndpointVariable) is { Length: > 0 }, "a collector is set");
        Assert.Null(OtlpExport.Start(null, "test"));
        Uri gone;
        await using (var collector = await OtlpReceiver.StartAsync())
        {
            gone = collector.Address;
        }

        using var export = OtlpExport.Start(gone, "test");
        Assert.NotNull(export);
    }
}
