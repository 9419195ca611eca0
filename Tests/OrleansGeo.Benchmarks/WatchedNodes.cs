using OrleansGeo.Api.Observability;
using OrleansGeo.Protocol;

namespace OrleansGeo.Benchmarks;

/// <summary>Collects the metrics of nodes every few seconds, like a scraper of their metrics pages.</summary>
internal sealed class WatchedNodes : IDisposable
{
    private static readonly TimeSpan s_scrapes = TimeSpan.FromSeconds(5);

    private readonly List<NodeMetrics> _nodes = [];
    private readonly List<PrometheusEndpoint> _pages = [];
    private readonly Timer _scraper;

    public WatchedNodes() => _scraper = new(_ => Scrape(), null, s_scrapes, s_scrapes);

    public NodeMetrics Watch(NodeRecord node)
    {
        var metrics = new NodeMetrics(node.Name, node.Region, node.Zone, scope: new());
        lock (_nodes)
        {
            _nodes.Add(metrics);
            _pages.Add(new([new(metrics.Scope!)]));
        }

        return metrics;
    }

    public void Dispose()
    {
        _scraper.Dispose();
        lock (_nodes)
        {
            _pages.ForEach(static page => page.Dispose());
            _nodes.ForEach(static node => node.Dispose());
        }
    }

    private void Scrape()
    {
        lock (_nodes)
        {
            _pages.ForEach(static page => page.Render());
        }
    }
}
