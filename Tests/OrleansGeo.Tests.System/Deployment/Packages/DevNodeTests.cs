using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Hosting;
using OrleansGeo.Client;
using OrleansGeo.Sdk;
using OrleansGeo.Tables;
using OrleansGeo.Tests.Orleans.Clustering;

namespace OrleansGeo.Tests.Deployment.Packages;

/// <summary><c>geo-silo dev</c> works as its banner says.</summary>
public sealed class DevNodeTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-dev-");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public Task Row_survives_a_crash_and_reaches_an_Orleans_client() =>
        CheckAsync(arguments => new(GeoSiloProcess.Program, arguments) { WorkingDirectory = _folder.FullName });

    /// <summary>Checks a program that starts in an empty folder.</summary>
    internal static async Task CheckAsync(Func<string[], ProcessStartInfo> start)
    {
        var (http, gateway) = (FreePorts.Next(), FreePorts.Next());
        string[] arguments = ["dev", "--http-port", $"{http}", "--gateway-port", $"{gateway}"];
        var connection = $"Endpoints=http://localhost:{http};Region=us-east1;Database=app";
        using (var first = await StartAsync(start(arguments)))
        {
            Assert.Contains(connection, first.Output, StringComparison.Ordinal);
            Assert.Contains($"UseLocalhostClustering({gateway})", first.Output, StringComparison.Ordinal);
            using var curl = new Running(new("bash", ["-c", first.Output.Split("# Create a database:\n")[1].Split("\n\n")[0] + " -f"]));
            Assert.True(await curl.EndAsync() == 0, curl.Output);
            using var client = GeoClient.FromConnectionString(connection);
            var products = await client.Database("app").EnsureTableAsync<Product>("products", cancellation: Cancellation);
            await products.PutAsync(new("tea", 4), cancellation: Cancellation);
            await first.KillAsync();
        }

        using var second = await StartAsync(start(arguments));
        using (var host = Host.CreateEmptyApplicationBuilder(null)
            .UseOrleansClient(client => client.UseLocalhostClustering(gateway)
                .AddOrleansGeo(static calls => calls.Timeout = Eventually.Limit))
            .Build())
        {
            await host.StartAsync(Cancellation);
            var table = host.Services.GetRequiredService<GeoClient>().Database("app").Table<Product>("products");
            Assert.Equal(new("tea", 4), (await table.GetAsync("tea", cancellation: Cancellation)).Value);
            await host.StopAsync(Cancellation);
        }

        using var browser = new HttpClient { BaseAddress = new($"http://localhost:{http}") };
        Assert.Contains("<title>OrleansGeo", await browser.GetStringAsync("/", Cancellation), StringComparison.Ordinal);
        Assert.NotEmpty(await browser.GetStringAsync("/console/console.js", Cancellation));
        Posix.Signal(second.Id, "INT");
        Assert.True(await second.EndAsync() == 0, second.Output);
    }

    private static async Task<Running> StartAsync(ProcessStartInfo start)
    {
        var node = new Running(start);
        try
        {
            await node.UntilAsync("it is ready", () => Task.FromResult(node.Output.Contains("Ctrl-C", StringComparison.Ordinal)));
            return node;
        }
        catch
        {
            node.Dispose();
            throw;
        }
    }

    private sealed record Product(string Id, long Price);

    private sealed class Running(ProcessStartInfo start) : ProductProcess("program", start, Eventually.Limit);
}
