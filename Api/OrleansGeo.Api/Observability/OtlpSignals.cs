using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.Metrics;
using OpenTelemetry;
using OpenTelemetry.Logs;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;

namespace OrleansGeo.Api.Observability;

/// <summary>The signals that are exported to a collector over OTLP.</summary>
internal readonly record struct OtlpSignals(bool Traces, bool Metrics, bool Logs)
{
    /// <summary>The environment variable with one collector for all signals.</summary>
    public const string EndpointVariable = "OTEL_EXPORTER_OTLP_ENDPOINT";

    /// <summary>All signals.</summary>
    public static OtlpSignals All { get; } = new(true, true, true);

    /// <summary>True if at least one signal is exported.</summary>
    public bool Any => Traces || Metrics || Logs;

    /// <summary>Reads which signals have a collector: a common one, or one of their own.</summary>
    /// <param name="variable">Returns the value of one of OpenTelemetry's environment variables.</param>
    public static OtlpSignals Of(Func<string, string?> variable)
    {
        return IsSet(EndpointVariable)
            ? All
            : new(
                IsSet("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT"),
                IsSet("OTEL_EXPORTER_OTLP_METRICS_ENDPOINT"),
                IsSet("OTEL_EXPORTER_OTLP_LOGS_ENDPOINT"));

        bool IsSet(string name) => !string.IsNullOrWhiteSpace(variable(name));
    }
}

/// <summary>Limits OpenTelemetry's exporter to some signals.</summary>
internal static class OtlpSignalsExtensions
{
    /// <summary>
    /// Disables the export of the other signals. Call it after <c>UseOtlpExporter</c>. That method is the only one that reads the variables
    /// of single signals. But it also exports signals without a collector, to a default address on this machine.
    /// </summary>
    public static IOpenTelemetryBuilder SendOnly(this IOpenTelemetryBuilder telemetry, OtlpSignals signals)
    {
        if (!signals.Traces)
        {
            telemetry.Services.RemoveAll<TracerProvider>();
        }

        if (!signals.Metrics)
        {
            telemetry.Services.RemoveAll<MeterProvider>();

            // The host creates its listeners when it starts, and OpenTelemetry's listener needs the provider.
            foreach (var listener in telemetry.Services.Where(IsMetricsListener).ToArray())
            {
                telemetry.Services.Remove(listener);
            }
        }

        if (!signals.Logs)
        {
            telemetry.Services.AddLogging(static logs => logs.AddFilter<OpenTelemetryLoggerProvider>(null, LogLevel.None));
        }

        return telemetry;
    }

    private static bool IsMetricsListener(ServiceDescriptor service) =>
        service.ServiceType == typeof(IMetricsListener) && service.ImplementationType?.Assembly == typeof(OpenTelemetrySdk).Assembly;
}
