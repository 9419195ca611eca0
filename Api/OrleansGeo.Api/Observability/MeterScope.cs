using System.Diagnostics.Metrics;
using OpenTelemetry.Metrics;

namespace OrleansGeo.Api.Observability;

/// <summary>A <see cref="Meter.Scope"/> whose meters belong to this host. One process can have several hosts, as the demo does.</summary>
/// <param name="Scope">The scope.</param>
public sealed record MeterScope(object Scope)
{
    /// <summary>
    /// Begins a provider for the meters of these scopes, and for the meters without a scope, which belong to the whole process.
    /// </summary>
    internal static MeterProviderBuilder Listen(IEnumerable<MeterScope> scopes, Func<Instrument, MetricStreamConfiguration> viewOf)
    {
        var own = scopes.Select(static scope => scope.Scope).ToHashSet(ReferenceEqualityComparer.Instance);
        return OpenTelemetry.Sdk.CreateMeterProviderBuilder()
            // The empty configuration hides variables such as OTEL_SDK_DISABLED, which are meant for the export over OTLP.
            .ConfigureServices(static services => services.AddSingleton<IConfiguration>(new ConfigurationBuilder().Build()))
            .AddMeter(GeoTelemetry.Meters)
            .AddView(instrument =>
                instrument.Meter.Scope is { } scope && !own.Contains(scope) ? MetricStreamConfiguration.Drop : viewOf(instrument));
    }
}
