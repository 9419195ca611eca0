using System.Globalization;

namespace OrleansGeo.Benchmarks.Peers.Servers;

/// <summary>Reads from the metrics of silos how much processor time their nodes' threads have used.</summary>
internal static class NodeThreads
{
    private const string Metric = "orleansgeo_node_thread_time_seconds_total{";

    /// <summary>Returns the sum so far; zero without silos.</summary>
    public static async Task<double> SecondsAsync(ImmutableArray<string> silos)
    {
        using var http = new HttpClient();
        var pages = await Task.WhenAll(silos.Select(silo => http.GetStringAsync(new Uri(new Uri(silo), "metrics"))));
        return pages.SelectMany(static page => page.Split('\n')).Where(static line => line.StartsWith(Metric, StringComparison.Ordinal))
            .Sum(static line => double.Parse(line.AsSpan(line.LastIndexOf(' ') + 1), CultureInfo.InvariantCulture));
    }
}
