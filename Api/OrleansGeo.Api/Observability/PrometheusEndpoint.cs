using System.Diagnostics.Metrics;
using System.Text;
using OpenTelemetry.Metrics;

namespace OrleansGeo.Api.Observability;

/// <summary>Serves the metrics of one host in the text format of Prometheus, with the exporter of OpenTelemetry.</summary>
internal sealed class PrometheusEndpoint : IDisposable
{
    private readonly MeterProvider _provider;
    private readonly RequestDelegate _exporter;

    /// <summary>Starts listening to the meters of the scopes and of the process.</summary>
    public PrometheusEndpoint(IEnumerable<MeterScope> scopes)
    {
        _provider = MeterScope.Listen(scopes, ViewOf)
            .AddPrometheusExporter(static options =>
            {
                options.ScopeInfoEnabled = false;
                options.TargetInfoEnabled = false;
                options.ScrapeResponseCacheDurationMilliseconds = 0;
            })
            .Build();
        _exporter = new ApplicationBuilder(new ServiceCollection().BuildServiceProvider())
            .UseOpenTelemetryPrometheusScrapingEndpoint(
                _provider, static _ => true, path: null, configureBranchedPipeline: null, optionsName: null)
            .Build();
    }

    /// <summary>Answers a scrape.</summary>
    public Task WriteAsync(HttpContext http)
    {
        // Prometheus asks for OpenMetrics. That format has other series: le="1.0" in place of le="1", and one more for each counter.
        http.Request.Headers.Accept = default;
        return _exporter(http);
    }

    /// <summary>Returns the page. It blocks the calling thread while the metrics are collected.</summary>
    public string Render()
    {
        using var body = new MemoryStream();

        // The exporter continues on the scheduler that calls it. A node calls from a scheduler with few threads, which would deadlock.
        Task.Run(() => WriteAsync(new DefaultHttpContext { Response = { Body = body } })).GetAwaiter().GetResult();
        return Encoding.UTF8.GetString(body.ToArray());
    }

    public void Dispose() => _provider.Dispose();

    private static MetricStreamConfiguration ViewOf(Instrument instrument)
    {
        var view = instrument is Histogram<double> ? GeoTelemetry.BucketsOf(instrument) : new MetricStreamConfiguration();
        view.CardinalityLimit = SeriesMax(instrument.Name);
        return view;
    }

    // OpenTelemetry reserves memory for all series of an instrument at once. It adds up further ones under the label otel_metric_overflow.
    private static int SeriesMax(string instrument) => instrument.Split('.') switch
    {
        [.., "request", "duration"] => 5_000,
        ["orleansgeo", "peer" or "backup", ..] => 2_000,
        _ => 250,
    };
}
