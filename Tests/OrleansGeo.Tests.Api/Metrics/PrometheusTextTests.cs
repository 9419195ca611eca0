using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Api.Observability;

namespace OrleansGeo.Tests.Api.Metrics;

/// <summary>The page of metrics, with instruments of the tests.</summary>
public sealed class PrometheusTextTests
{
    [Fact]
    public void Escaped_text_is_read_back_unchanged()
    {
        const string Odd = "a\\b\"c\nd, {e}=\"f\"";
        using var meter = new Meter(new MeterOptions("OrleansGeo.Tests.Odd") { Tags = [new("node.name", Odd), new("same", "meter")] });
        var counter = meter.CreateCounter<long>("odd.things", "{thing}", "Odd\nthings \\ all.");
        var gauge = meter.CreateObservableGauge("odd.share", static () => double.PositiveInfinity, "1");
        var counts = new InstrumentSeries(counter, 10);
        counts.Record(3, [new("same", "measurement"), new("le-ft", true)]);
        var shares = new InstrumentSeries(gauge, 10);
        shares.Record(double.PositiveInfinity, []);
        var page = PrometheusPage.Parse(PrometheusText.Render([counts, shares]));
        var odd = page.Families["odd_things_total"];
        Assert.Equal("Odd\nthings \\ all.", odd.Help);
        Assert.Equal([("node_name", Odd), ("same", "measurement"), ("le_ft", "true")], odd.Samples.Single().Labels);
        Assert.Equal(double.PositiveInfinity, page.Families["odd_share_ratio"].Samples.Single().Value);
    }

    [Fact]
    public void Series_that_is_not_reported_in_a_collection_disappears()
    {
        using var meter = new Meter("OrleansGeo.Tests.Gone");
        var series = new InstrumentSeries(meter.CreateObservableGauge("peers", static () => 1), 10);
        series.Record(1, [new("peer", "n1")]);
        series.BeginCollection();
        series.Record(1, [new("peer", "n2")]);
        Assert.Equal("n2", PrometheusPage.Parse(PrometheusText.Render([series])).Families["peers"].Samples.Single()["peer"]);
    }

    [Fact]
    public async Task Page_is_rendered_while_meters_are_disposed()
    {
        using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        using var collector = new MetricsCollector(services.GetRequiredService<IMeterFactory>(), []);
        using var over = new CancellationTokenSource();
        var meters = Task.Run(() => MakeMeters(over.Token), TestContext.Current.CancellationToken);
        try
        {
            for (var i = 0; i < 1_000; i++)
            {
                Assert.NotEmpty(collector.Render());
            }
        }
        finally
        {
            await over.CancelAsync();
            await meters;
        }

        static void MakeMeters(CancellationToken over)
        {
            while (!over.IsCancellationRequested)
            {
                using var meter = new Meter("OrleansGeo.Tests.Brief");
                meter.CreateObservableGauge("brief", static () => 1);
            }
        }
    }

    [Fact]
    public void Histogram_counts_each_measurement_once_and_limits_its_labels()
    {
        using var meter = new Meter("OrleansGeo.Tests.Buckets");
        var histogram = meter.CreateHistogram(
            "waits", "s", advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.1, 1] });
        var series = new InstrumentSeries(histogram, 2);
        foreach (var (value, who) in new[] { (0.1, "a"), (0.5, "a"), (7, "a"), (1, "b"), (1, "c") })
        {
            series.Record(value, [new("who", who)]);
        }

        var samples = PrometheusPage.Parse(PrometheusText.Render([series])).Families["waits_seconds"].Samples;
        Assert.Equal([1, 2, 3], samples.Where(static one => one["who"] == "a" && one["le"] is not null).Select(static one => one.Value));
        Assert.Equal(7.6, samples.Single(static one => one["who"] == "a" && one.Name == "waits_seconds_sum").Value);
        Assert.DoesNotContain(samples, static one => one["who"] == "c");
    }
}
