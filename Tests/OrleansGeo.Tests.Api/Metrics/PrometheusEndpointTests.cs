using System.Diagnostics.Metrics;
using System.Text;
using Microsoft.AspNetCore.Http;
using OrleansGeo.Api.Observability;
using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace OrleansGeo.Tests.Api.Metrics;

/// <summary>The page of metrics, with instruments of the tests.</summary>
public sealed class PrometheusEndpointTests : IDisposable
{
    private readonly Meter _meter = new(new MeterOptions("OrleansGeo.Tests") { Scope = new() });
    private readonly PrometheusEndpoint _endpoint;

    public PrometheusEndpointTests() => _endpoint = new([new(_meter.Scope!)]);

    public void Dispose()
    {
        _endpoint.Dispose();
        _meter.Dispose();
    }

    [Fact]
    public void Every_documented_instrument_gets_its_documented_name_and_kind()
    {
        foreach (var listed in MetricsList.Read())
        {
            switch (listed.Kind)
            {
                case "histogram":
                    _meter.CreateHistogram<double>(listed.Instrument, listed.Unit).Record(1);
                    break;
                case "counter":
                    _meter.CreateCounter<long>(listed.Instrument, listed.Unit).Add(1);
                    break;
                default:
                    _meter.CreateGauge<long>(listed.Instrument, listed.Unit).Record(1);
                    break;
            }
        }

        var lines = _endpoint.Render().Split('\n');
        Assert.Empty(MetricsList.Read().Select(static listed => $"# TYPE {listed.Name} {listed.Kind}").Except(lines));
    }

    [Fact]
    public void Meters_of_other_hosts_are_not_shown()
    {
        using var other = new Meter(new MeterOptions(_meter.Name) { Scope = new() });
        other.CreateCounter<long>("visits").Add(1, new Tag("node", "other"));
        _meter.CreateCounter<long>("visits").Add(1, new Tag("node", "own"));
        Assert.Equal("own", Assert.Single(SamplesOf("visits_total"))["node"]);
    }

    [Fact]
    public void Escaped_text_is_read_back_unchanged()
    {
        const string Odd = "a\\b\"c\nd, {e}=\"f\"";
        _meter.CreateCounter<long>("odd.things", "{thing}", "Odd\nthings \\ all.").Add(3, new("le-ft", true), new("node.name", Odd));
        _meter.CreateObservableGauge("odd.share", static () => double.PositiveInfinity);
        var page = PrometheusPage.Parse(_endpoint.Render());
        var odd = page.Families["odd_things_total"];
        Assert.Equal("Odd\nthings \\ all.", odd.Help);
        Assert.Equal([("le_ft", "true"), ("node_name", Odd)], odd.Samples.Single().Labels);
        Assert.Equal(double.PositiveInfinity, page.Families["odd_share"].Samples.Single().Value);
    }

    [Fact]
    public void Series_that_is_not_reported_in_a_collection_disappears()
    {
        var peer = "n1";
        _meter.CreateObservableGauge("peers", () => new Measurement<int>(1, new Tag("peer", peer)));
        Assert.Equal("n1", Assert.Single(SamplesOf("peers"))["peer"]);
        peer = "n2";
        Assert.Equal("n2", Assert.Single(SamplesOf("peers"))["peer"]);
    }

    [Fact]
    public void Histogram_has_its_own_buckets_or_else_those_for_round_trips()
    {
        var waits = _meter.CreateHistogram("waits", "s", advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.1, 1] });
        Array.ForEach([0.1, 0.5, 7], waits.Record);
        _meter.CreateHistogram<double>("calls", "s").Record(0.12);
        Assert.Equal(
            [("0.1", 1), ("1", 2), ("+Inf", 3), (null, 7.6), (null, 3)],
            SamplesOf("waits_seconds").Select(static one => (one["le"], one.Value)));
        Assert.Equal("0.13", SamplesOf("calls_seconds").First(static one => one.Value == 1)["le"]);
    }

    [Fact]
    public void Series_beyond_the_limit_of_an_instrument_are_added_up()
    {
        var counter = _meter.CreateCounter<long>("many");
        for (var i = 0; i < 260; i++)
        {
            counter.Add(1, new Tag("who", i));
        }

        Assert.Equal(10, SamplesOf("many_total").Single(static one => one["otel_metric_overflow"] == "true").Value);
    }

    [Fact]
    public async Task Scraper_that_prefers_OpenMetrics_gets_the_same_series()
    {
        _meter.CreateHistogram<double>("calls", "s").Record(1);
        using var body = new MemoryStream();
        var http = new DefaultHttpContext { Response = { Body = body } };
        http.Request.Headers.Accept = "application/openmetrics-text;version=1.0.0,text/plain;version=0.0.4;q=0.5";
        await _endpoint.WriteAsync(http);
        Assert.Equal("text/plain; version=0.0.4; charset=utf-8", http.Response.ContentType);
        Assert.Contains("\ncalls_seconds_bucket{le=\"1\"} 1\n", Encoding.UTF8.GetString(body.ToArray()), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Page_is_rendered_on_a_scheduler_with_one_thread()
    {
        _meter.CreateCounter<long>("visits").Add(1);
        var page = await Task.Factory.StartNew(
            _endpoint.Render, TestContext.Current.CancellationToken, TaskCreationOptions.None,
            new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler);
        Assert.Contains("visits_total", page, StringComparison.Ordinal);
    }

    private ImmutableArray<Sample> SamplesOf(string family) => PrometheusPage.Parse(_endpoint.Render()).Families[family].Samples;
}
