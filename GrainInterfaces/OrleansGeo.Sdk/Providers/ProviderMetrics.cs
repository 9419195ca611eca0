using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace OrleansGeo.Sdk.Providers;

/// <summary>The metrics of the providers in this process.</summary>
internal static class ProviderMetrics
{
    private static readonly Meter s_meter = new("OrleansGeo.Providers");

    private static readonly Histogram<double> s_lateness = s_meter.CreateHistogram<double>(
        "orleansgeo.provider.reminder.lateness", "s", "Time from the due time of a tick until it was sent to its grain.",
        advice: new() { HistogramBucketBoundaries = [0.1, 1, 5, 10, 30, 60, 300, 3_600] });

    private static readonly ConcurrentDictionary<FailedEvents, long> s_failed = [];

    static ProviderMetrics() => s_meter.CreateObservableGauge(
        "orleansgeo.provider.failed_events",
        static () => s_failed.Select(static one => new Measurement<long>(one.Value, [new("provider", one.Key.Provider)])),
        "{event}", "Batches in the table of failed events. The silo that reads the first queue of the stream provider reports them.");

    public static void NoteTick(TimeSpan lateness) => s_lateness.Record(Math.Max(0, lateness.TotalSeconds));

    public static void SetFailed(FailedEvents events, long count) => s_failed[events] = count;

    public static void Remove(FailedEvents events) => s_failed.TryRemove(events, out _);
}
