using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using OrleansGeo.Demo;
using OrleansGeo.Tests.Engine;
using OrleansGeo.Tests.Orleans.Clustering;

namespace OrleansGeo.Tests.Api.Demo;

/// <summary>Tests that start and stop a demo of their own.</summary>
public sealed class DemoLifetimeTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("geo-demo-").FullName;

    public void Dispose() => Directory.Delete(_folder, true);

    [Fact]
    public async Task Demo_stops_without_waiting_for_messages_between_its_silos()
    {
        // A silo that stops waits up to three seconds until the others have received its new status. Orleans logs it if they have not.
        var log = new RecordedLog<DemoHost>();
        await using (var host = await DemoFixture.StartAsync(null))
        {
            foreach (var node in host.Cluster.Nodes)
            {
                node.Silo.Services!.GetRequiredService<ILoggerFactory>().AddProvider(new AllCategories(log));
            }
        }

        Assert.NotEmpty(log.Lines);
        Assert.DoesNotContain(log.Lines, static line => line.Text.Contains("Timed out while gossiping", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Used_port_is_rejected_and_nothing_keeps_running()
    {
        var first = DemoFixture.NextPort();
        using var taken = new TcpListener(IPAddress.Loopback, first + 5);
        taken.Start();
        var refused = await Assert.ThrowsAsync<DemoRefusedException>(() =>
            DemoHost.StartAsync(new() { HttpPort = first }, static _ => { }));
        Assert.Contains($"{first + 5}", refused.Message, StringComparison.Ordinal);
        Assert.True(await FreePorts.RefusesAsync(new($"http://127.0.0.1:{first}")));
    }

    [Fact]
    public async Task Demo_keeps_acknowledged_writes_after_a_restart_and_rejects_missing_data()
    {
        var data = Path.Combine(_folder, "data");
        using var http = new HttpClient();
        var stop = TestContext.Current.CancellationToken;
        await using (var host = await DemoFixture.StartAsync(data))
        {
            Assert.True(await host.ReadyAsync(Eventually.Limit, stop));
            await PostAsync(http, new(host.Url, "/v1/databases"),
                """{"name":"kept","primaryRegion":"us-east1","regions":["us-east1"]}""");
            await PostAsync(
                http, new(host.Url, "/v1/databases/kept/tables"),
                """{"name":"kv","columns":[{"name":"k","type":"string"},{"name":"v","type":"string"}],"primaryKey":["k"]}""");
            using var put = await Retry.WhileUnavailableAsync(
                () => http.PutAsync(new Uri(host.Url, "/v1/databases/kept/tables/kv/rows/a"), Json("""{"v":"1"}"""), stop));
            Assert.Equal(HttpStatusCode.Created, put.StatusCode);
        }

        await using (var host = await DemoFixture.StartAsync(data))
        {
            Assert.True(await host.ReadyAsync(Eventually.Limit, stop));
            using var read = await Retry.WhileUnavailableAsync(
                () => http.GetAsync(new Uri(host.Cluster.Nodes[8].Address, "/v1/databases/kept/tables/kv/rows/a"), stop));
            Assert.Equal("""{"k":"a","v":"1"}""", await read.Content.ReadAsStringAsync(stop));
        }

        Directory.Delete(Path.Combine(data, "n6"), true);
        var refused = await Assert.ThrowsAsync<DemoRefusedException>(() => DemoFixture.StartAsync(data));
        Assert.Contains("n6", refused.Message, StringComparison.Ordinal);
    }

    private static StringContent Json(string body) => new(body, Encoding.UTF8, "application/json");

    private static async Task PostAsync(HttpClient http, Uri address, string body)
    {
        using var created = await Retry.WhileUnavailableAsync(() => http.PostAsync(address, Json(body)));
        Assert.True(created.StatusCode == HttpStatusCode.Created, await created.Content.ReadAsStringAsync());
    }

    private sealed class AllCategories(ILogger log) : ILoggerProvider
    {
        public ILogger CreateLogger(string categoryName) => log;

        public void Dispose()
        {
            // The log outlives the silos.
        }
    }
}
