using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Api.Observability;
using OrleansGeo.Grains;
using OrleansGeo.Tests.Api.Metrics;
using static OrleansGeo.Tests.Orleans.GeoTestCluster;

namespace OrleansGeo.Tests.Orleans;

/// <summary>The telemetry of silos: each silo reports its own node, and requests between silos are traced.</summary>
public sealed class TelemetryTests
{
    [Fact]
    public async Task Write_through_another_silo_is_one_trace_to_leaseholder_and_quorum()
    {
        await using var cluster = await StartAsync();
        var leader = (await cluster.LeaderAsync()).Name;
        var other = cluster.Silos.First(silo => silo.Name != leader);
        var store = other.ServiceProvider.GetRequiredService<IGeoStore>();
        Ok(await PutAsync(store, "warm", 1));
        var ended = new ConcurrentQueue<Activity>();
        using var source = new ActivitySource("OrleansGeo.Tests.Silos");
        using var listener = new ActivityListener
        {
            ShouldListenTo = listened => listened.Name == GeoDiagnostics.SourceName || listened == source,
            Sample = static (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = ended.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        using var root = source.StartActivity("root")!;
        Ok(await PutAsync(store, "followed", 2));
        var spans = ended.Where(span => span.TraceId == root.TraceId).ToArray();
        var write = Assert.Single(spans, static span => span.OperationName == "write-row");

        // A slow write has several attempts, of which one is replicated.
        var replicate = Assert.Single(spans, static span => span.OperationName == "replicate");
        var serve = Assert.Single(spans, span => span.OperationName == "serve write" && span.SpanId == replicate.ParentSpanId);
        var ask = Assert.Single(spans, span => span.OperationName == "ask write" && span.SpanId == serve.ParentSpanId);
        Assert.Equal((root.SpanId, write.SpanId), (write.ParentSpanId, ask.ParentSpanId));
        Assert.Equal((other.Name, leader), (Node(write), Node(serve)));
    }

    [Fact]
    public async Task Each_silo_reports_its_own_node_and_its_sent_messages()
    {
        await using var cluster = await StartAsync();
        var silo = cluster.Silos[1];
        using var collector = new PrometheusEndpoint([new(silo.ServiceProvider.GetRequiredService<IMeterFactory>())]);
        await Eventually.HoldsAsync("the silo reports requests and messages", async () =>
        {
            Ok(await PutAsync(StoreOn(silo), "a", 1));
            var text = collector.Render();
            return text.Contains("orleansgeo_peer_in_flight_bytes{", StringComparison.Ordinal)
                && text.Contains("lane=\"liveness\"", StringComparison.Ordinal)
                && text.Contains("orleansgeo_gateway_request_duration_seconds_count{", StringComparison.Ordinal);
        });

        // The other meters belong to the process.
        var shown = collector.Render().Split('\n').Where(MetricsList.IsOfNode).ToArray();
        Assert.All(shown, line => Assert.Contains($"node=\"{silo.Name}\",", line, StringComparison.Ordinal));
    }

    private static object? Node(Activity span) => span.GetTagItem("orleansgeo.node");
}
