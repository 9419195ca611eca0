using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Api.Watching;

namespace OrleansGeo.Tests.Api.Metrics;

public sealed class TrafficMeterTests
{
    [Fact]
    public void Requests_are_counted_by_kind_with_their_latencies()
    {
        using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        var factory = services.GetRequiredService<IMeterFactory>();
        var requests = factory.Create("OrleansGeo").CreateHistogram<double>("orleansgeo.gateway.request.duration", "s");
        using var meter = new TrafficMeter([new(factory)], TimeProvider.System);
        Assert.Empty(meter.Read().Requests);
        for (var i = 0; i < 100; i++)
        {
            Record(i < 90 ? 0.07 : 0.2, "read-row", "ok");
        }

        Record(0.001, "read-row", "not_found");
        var traffic = meter.Read().Requests;
        Assert.Equal(["ok", "not_found"], traffic.Select(static one => one.Outcome));
        Assert.InRange(traffic[0].P50Ms, 65, 80);
        Assert.InRange(traffic[0].P99Ms, 160, 200);
        Assert.Equal(100, traffic[0].PerSecond / traffic[1].PerSecond, 1.0);

        void Record(double seconds, string operation, string outcome) =>
            requests.Record(seconds, new("operation", operation), new("outcome", outcome), new("wan_round_trips", "1"));
    }

    [Fact]
    public void History_is_bounded_and_has_rates_between_regions_latencies_and_staleness()
    {
        using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        var factory = services.GetRequiredService<IMeterFactory>();
        var meter = factory.Create("OrleansGeo");
        var requests = meter.CreateHistogram<double>("orleansgeo.gateway.request.duration", "s");
        var served = meter.CreateCounter<long>("orleansgeo.gateway.served");
        var staleness = meter.CreateHistogram<double>("orleansgeo.gateway.read.staleness", "s");
        var time = new HandTime();
        using var traffic = new TrafficMeter([new(factory)], time);
        for (var i = 0; i < 200; i++)
        {
            Record("n1", "ok");
            Record("n2", i < 199 ? "ok" : "quorum_unavailable");
            time.FireAll(TrafficMeter.HistoryStep);
        }

        var history = traffic.ReadHistory();
        Assert.Equal(TrafficMeter.HistoryLength / TrafficMeter.HistoryStep, history.Length);
        Assert.Equal(new RegionTraffic("us", "eu", 1), Assert.Single(history[^1].Regions));
        Assert.Equal([0, 0.5], history.TakeLast(2).Select(static point => point.FailedPerSecond));
        Assert.InRange(history[^1].Reads!.P50Ms, 65, 80);
        Assert.Null(history[^1].Writes);
        Assert.InRange(history[^1].StalenessMs["us"], 300, 500);
        Assert.Equal(new RegionTraffic("us", "eu", 1), Assert.Single(traffic.Read().Regions));
        Assert.Equal("1", Assert.Single(traffic.ReadLatencies()).WanRoundTrips);

        void Record(string node, string outcome)
        {
            requests.Record(0.07, [new("node", node), new("operation", "read-row"), new("outcome", outcome), new("wan_round_trips", "1")]);
            served.Add(1, new("node", node), new("region", "us"), new("served_region", "eu"));
            staleness.Record(0.4, new("node", node), new KeyValuePair<string, object?>("region", "us"));
        }
    }
}
