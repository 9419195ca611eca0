using System.Globalization;

namespace OrleansGeo.Benchmarks.Peers.Servers;

/// <summary>The processor time that the two threads of some silos have used, in seconds or as a share.</summary>
/// <param name="Node">That of the nodes' threads.</param>
/// <param name="Gateway">That of their gateways' threads. A call that a gateway executes on its idle node counts for both.</param>
internal readonly record struct NodeThreads(double Node, double Gateway)
{
    /// <summary>Reads the sums so far from the metrics; zero without silos.</summary>
    public static async Task<NodeThreads> ReadAsync(ImmutableArray<string> silos)
    {
        using var http = new HttpClient();
        var pages = await Task.WhenAll(silos.Select(silo => http.GetStringAsync(new Uri(new Uri(silo), "metrics"))));
        return new(Sum("orleansgeo_node_thread_time_seconds_total{"), Sum("orleansgeo_gateway_thread_time_seconds_total{"));

        double Sum(string metric) => pages.SelectMany(static page => page.Split('\n'))
            .Where(line => line.StartsWith(metric, StringComparison.Ordinal))
            .Sum(static line => double.Parse(line.AsSpan(line.LastIndexOf(' ') + 1), CultureInfo.InvariantCulture));
    }

    /// <summary>Returns the growth since an earlier reading, as shares of all processor time in between.</summary>
    public NodeThreads SharesSince(NodeThreads before, TimeSpan all)
    {
        var seconds = Math.Max(0.01, all.TotalSeconds);
        return new((Node - before.Node) / seconds, (Gateway - before.Gateway) / seconds);
    }
}
