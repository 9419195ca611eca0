using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;

namespace OrleansGeo.Api.Observability;

/// <summary>
/// Exports the metrics and spans of this process to a collector over OTLP, for hosts without a host builder. OpenTelemetry's exporter also
/// reads its own environment variables, which set the address, the protocol and the interval.
/// </summary>
internal sealed class OtlpExport(OpenTelemetrySdk sdk) : IDisposable
{
    private const int FlushTimeoutMs = 3_000;

    /// <summary>Starts the export. Returns null if no collector is configured.</summary>
    /// <param name="endpoint">The collector, for OTLP over HTTP; null to use the environment variables.</param>
    /// <param name="instance">The name of this process within the service.</param>
    public static OtlpExport? Start(Uri? endpoint, string instance)
    {
        var signals = endpoint is null ? OtlpSignals.Of(Environment.GetEnvironmentVariable) : OtlpSignals.All;
        return signals.Any
            ? new(OpenTelemetrySdk.Create(telemetry => UseExporter(
                telemetry
                    .ConfigureResource(resource => resource.AddGeoService(instance))
                    .WithMetrics(static metrics => metrics.AddGeoMeters())
                    .WithTracing(static traces => traces.AddGeoSources()),
                endpoint).SendOnly(signals)))
            : null;
    }

    /// <summary>Exports the collected data. Gives up after a few seconds.</summary>
    public bool Flush() => sdk.MeterProvider.ForceFlush(FlushTimeoutMs) & sdk.TracerProvider.ForceFlush(FlushTimeoutMs);

    /// <summary>Exports the remaining data and stops.</summary>
    public void Dispose()
    {
        Flush();
        sdk.Dispose();
    }

    private static IOpenTelemetryBuilder UseExporter(IOpenTelemetryBuilder telemetry, Uri? endpoint) => endpoint is null
        ? telemetry.UseOtlpExporter()
        : telemetry.UseOtlpExporter(OtlpExportProtocol.HttpProtobuf, new(endpoint.GetLeftPart(UriPartial.Path)));
}
