using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;
using Microsoft.Extensions.Options;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;
using OrleansGeo.Api;
using OrleansGeo.Grains;
using OrleansGeo.Silo;
using OrleansGeo.Tests.Api.Metrics;

namespace OrleansGeo.Tests.Orleans;

/// <summary>The settings of a silo for logs and for the export of its signals.</summary>
public sealed class TelemetrySettingsTests
{
    [Theory]
    [InlineData("json", "warning", false)]
    [InlineData("text", "debug", true)]
    public void Logs_have_the_requested_format_and_level(string format, string level, bool saysDetails)
    {
        var settings = new SiloSettings { LogFormat = format, LogLevel = level };
        Assert.DoesNotContain(settings.Wrong(), static line => line.StartsWith("--log", StringComparison.Ordinal));
        using var services = new ServiceCollection().AddLogging(logging => SiloLogging.Add(logging, settings)).BuildServiceProvider();
        Assert.StartsWith(format == "json" ? "{" : "warn: test[0] message", Format(services, "message", null), StringComparison.Ordinal);
        var loggers = services.GetRequiredService<ILoggerFactory>();
        Assert.Equal(saysDetails, loggers.CreateLogger("OrleansGeo.Grains.NodeLifecycle").IsEnabled(LogLevel.Debug));
        Assert.False(loggers.CreateLogger("Orleans.Runtime.Silo").IsEnabled(LogLevel.Information));
        Assert.True(loggers.CreateLogger("Orleans.Runtime.Silo").IsEnabled(LogLevel.Warning));
    }

    [Theory]
    [InlineData("text")]
    [InlineData("json")]
    public void Log_entry_is_one_line_without_control_characters(string format)
    {
        using var services = new ServiceCollection()
            .AddLogging(logging => SiloLogging.Add(logging, new() { LogFormat = format })).BuildServiceProvider();
        var line = Format(services, "a\rb\u001B[2J", new InvalidOperationException("c\nd\u009Be")).TrimEnd();
        Assert.Matches("a.+b.+2J.+c.+d.+e", line);
        Assert.DoesNotContain(line, char.IsControl);
    }

    [Fact]
    public void Audit_log_is_written_to_its_file_at_every_log_level()
    {
        var folder = Directory.CreateTempSubdirectory("geo-audit-");
        var settings = new SiloSettings { LogLevel = "error", AuditLog = Path.Combine(folder.FullName, "audit.log") };
        using (var services = new ServiceCollection().AddLogging(logging => SiloLogging.Add(logging, settings)).BuildServiceProvider())
        {
            new RequestLog(services.GetRequiredService<ILoggerFactory>(), "n1", 0, TimeProvider.System)
                .Changed(new("dropTable", "shop/orders", "ok", null));
        }

        Assert.EndsWith(
            "\"operation\":\"dropTable\",\"target\":\"shop/orders\",\"outcome\":\"ok\",\"node\":\"n1\"}",
            Assert.Single(File.ReadAllLines(settings.AuditLog)), StringComparison.Ordinal);
        folder.Delete(recursive: true);
    }

    [Fact]
    public void Invalid_log_settings_are_refused()
    {
        var wrong = new SiloSettings { LogFormat = "xml", LogLevel = "loud" }.Wrong().ToArray();
        Assert.Contains("--log-format is xml; it must be text or json.", wrong);
        Assert.Single(wrong, static line => line.StartsWith("--log-level is loud;", StringComparison.Ordinal));
    }

    [Fact]
    public void Watchdog_warnings_are_logged_only_after_the_silo_has_started()
    {
        var started = () => { };
        using var services = new ServiceCollection()
            .AddLogging(logging => started = SiloLogging.Add(logging, new())).BuildServiceProvider();
        var watchdog = services.GetRequiredService<ILoggerFactory>().CreateLogger("Orleans.Runtime.Watchdog");
        Assert.Equal((false, true), (watchdog.IsEnabled(LogLevel.Warning), watchdog.IsEnabled(LogLevel.Error)));
        started();
        Assert.True(watchdog.IsEnabled(LogLevel.Warning));
    }

    [Theory]
    [InlineData("", true, true, true)]
    [InlineData("TRACES_", true, false, false)]
    [InlineData("METRICS_", false, true, false)]
    [InlineData("LOGS_", false, false, true)]
    public async Task Collector_receives_only_the_signals_whose_endpoint_is_set(string signal, bool traces, bool metrics, bool logs)
    {
        const string Source = "Microsoft.Orleans.Storage";
        await using var receiver = await OtlpReceiver.StartAsync();
        var path = signal.Length == 0 ? "/" : $"/v1/{signal.TrimEnd('_').ToLowerInvariant()}";
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddGeoApi();
        builder.Configuration.AddInMemoryCollection(new Dictionary<string, string?>
        {
            [$"OTEL_EXPORTER_OTLP_{signal}ENDPOINT"] = new Uri(receiver.Address, path).ToString(),
            ["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf",
            ["OTEL_BSP_SCHEDULE_DELAY"] = "50",
            ["OTEL_BLRP_SCHEDULE_DELAY"] = "50",
            ["OTEL_METRIC_EXPORT_INTERVAL"] = "50",
        });
        SiloTelemetry.Add(builder, new() { Name = "n1", Region = "r1", Zone = "r1-a" });

        // A signal that is not configured must have no provider, which would send it to the default address of the exporter.
        Assert.Equal((traces, metrics), (IsProvided<TracerProvider>(), IsProvided<MeterProvider>()));
        await using (var host = builder.Build())
        {
            await host.StartAsync(TestContext.Current.CancellationToken);
            var logger = host.Services.GetRequiredService<ILoggerFactory>().CreateLogger("OrleansGeo.Tests");
            Assert.Equal(logs, logger.IsEnabled(LogLevel.Warning));
            using var source = new ActivitySource(Source);
            using var meter = new Meter("OrleansGeo.Tests");
            var sent = meter.CreateCounter<int>("orleansgeo.tests.sent");

            // The exporter drops what it cannot send in time.
            await Eventually.HoldsAsync("the collector has the signals", () =>
            {
                logger.Log(LogLevel.Warning, "Node {Name} sends this", "n1");
                source.StartActivity("read a state")?.Dispose();
                sent.Add(1);
                return Received() == (traces, metrics, logs);
            });
            await host.StopAsync(TestContext.Current.CancellationToken);
        }

        Assert.Equal((traces, metrics, logs), Received());

        (bool Traces, bool Metrics, bool Logs) Received() => (
            receiver.Spans.ContainsKey("read a state"), receiver.Metrics.ContainsKey("orleansgeo.tests.sent"),
            receiver.Logs.ContainsKey("Node n1 sends this"));

        bool IsProvided<T>() => builder.Services.Any(static service => service.ServiceType == typeof(T));
    }

    private static string Format(IServiceProvider services, string message, Exception? exception)
    {
        var name = services.GetRequiredService<IOptions<ConsoleLoggerOptions>>().Value.FormatterName;
        services.GetRequiredService<IOptionsMonitor<SimpleConsoleFormatterOptions>>().CurrentValue.ColorBehavior =
            LoggerColorBehavior.Disabled;
        using var output = new StringWriter();
        services.GetServices<ConsoleFormatter>().Single(formatter => formatter.Name == name)
            .Write(new LogEntry<string>(LogLevel.Warning, "test", 0, message, exception, static (text, _) => text), null, output);
        return output.ToString();
    }
}
