using System.Diagnostics.Metrics;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace OrleansGeo.Api.Observability;

/// <summary>
/// Lists the telemetry that a node exports, for all hosts: the meters that the metrics page shows, and the spans of the node and the web
/// server.
/// </summary>
public static class GeoTelemetry
{
    /// <summary>The name of the service unless <c>OTEL_SERVICE_NAME</c> is set.</summary>
    public const string ServiceName = "orleansgeo";

    private const string RequestDuration = "http.server.request.duration";

    // The usual bounds have nothing between 100 ms and 250 ms, where the round trips between regions are. So these bounds are close
    // together from 1 to 300 ms.
    private static readonly double[] s_secondsBounds =
        [0.001, 0.002, 0.003, 0.005, 0.0075, 0.01, 0.02, 0.035, 0.05, 0.065, 0.08, 0.1, 0.13, 0.16, 0.2, 0.25, 0.3, 0.5, 1, 2.5, 5, 10, 60];

    internal static string[] Meters =>
        [GeoDiagnostics.MeterName, GeoDiagnostics.MeterName + ".*", "Microsoft.AspNetCore.Hosting", "System.Runtime"];

    /// <summary>Adds the meters of a node.</summary>
    public static MeterProviderBuilder AddGeoMeters(this MeterProviderBuilder metrics) =>
        metrics.AddMeter(Meters).AddView(RequestDuration, new ExplicitBucketHistogramConfiguration { Boundaries = s_secondsBounds });

    /// <summary>Adds the sources of a node's spans.</summary>
    public static TracerProviderBuilder AddGeoSources(this TracerProviderBuilder traces) =>
        traces.AddSource(GeoDiagnostics.SourceName, "Microsoft.AspNetCore");

    /// <summary>Sets the name and attributes of the process. Attributes in <c>OTEL_RESOURCE_ATTRIBUTES</c> are added.</summary>
    public static ResourceBuilder AddGeoService(
        this ResourceBuilder resource, string instance, params KeyValuePair<string, object>[] labels) =>
        resource.AddService(ServiceName, serviceInstanceId: instance).AddAttributes(labels).AddEnvironmentVariableDetector();

    /// <summary>Returns the buckets of a histogram: its own if it has any, except for the web server's requests.</summary>
    internal static ExplicitBucketHistogramConfiguration BucketsOf(Instrument instrument) => new()
    {
        Boundaries = instrument is Histogram<double> { Name: not RequestDuration, Advice.HistogramBucketBoundaries: { } own }
            ? [.. own]
            : s_secondsBounds,
    };
}
