using OrleansGeo.Benchmarks.Peers.Providers;

namespace OrleansGeo.Tests.Benchmarks;

/// <summary>The command <c>./geo bench orleans</c> with real servers.</summary>
[Long]
public sealed class ProviderBenchTests
{
    [Fact]
    public async Task Every_workload_runs_on_OrleansGeo_and_AdoNet()
    {
        Assert.SkipWhen(PostgresServer.Missing is not null, PostgresServer.Missing ?? "");
        var folder = Path.Combine(PostgresServer.Temporary, $"geo-providers-{Guid.NewGuid():N}");
        using var bench = new BenchProcess(
            typeof(ProviderBench), "orleans", "--scale", "0.005", "--only", "ticks,events,activations,writes,million", "--dir", folder);
        Assert.True(await bench.EndAsync() == 0, bench.Output);
        foreach (var system in new[] { "OrleansGeo", "AdoNet" })
        {
            Assert.Contains($"| ticks | {system} | 100 | ", bench.Output, StringComparison.Ordinal);
            Assert.Contains($"| events, published and delivered | {system} | 250 | ", bench.Output, StringComparison.Ordinal);
            Assert.Contains($"| activations with a state | {system} | 100 | ", bench.Output, StringComparison.Ordinal);
            Assert.Contains($"| activations without a state | {system} | 100 | ", bench.Output, StringComparison.Ordinal);
            Assert.Contains($"| writes of states | {system} | 250 | ", bench.Output, StringComparison.Ordinal);
            Assert.Contains($"| 5,000 | {system} | ", bench.Output, StringComparison.Ordinal);
        }
    }
}
