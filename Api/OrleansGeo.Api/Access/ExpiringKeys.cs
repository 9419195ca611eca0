using System.Diagnostics.Metrics;
using OrleansGeo.Security;

namespace OrleansGeo.Api.Access;

/// <summary>Warns of API keys that expire soon: with a metric, and by name in the log at the start and once a day.</summary>
internal sealed partial class ExpiringKeys(
    Reloaded<ApiKeyRing> keys, IMeterFactory meters, TimeProvider time, ILogger<ExpiringKeys> log) : IHostedService, IDisposable
{
    /// <summary>The time between two warnings in the log.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromDays(1);

    private static readonly TimeSpan s_notice = TimeSpan.FromDays(14);

    private ITimer? _timer;

    /// <summary>Creates the metric of the first of these times.</summary>
    public static void AddMetric(Meter meter, Func<IEnumerable<TimeSpan>> remaining) => meter.CreateObservableGauge(
        "orleansgeo.api_key.remaining", () => remaining().Order().Take(1).Select(static left => new Measurement<double>(left.TotalSeconds)),
        "s", "Time until the first API key of the key file expires; negative while the file has a key that has expired.");

    public Task StartAsync(CancellationToken cancellationToken)
    {
        AddMetric(meters.Create(GeoDiagnostics.MeterName + ".Keys"), () => Expiring().Select(key => key.End - time.GetUtcNow()));
        Warn();
        _timer = time.CreateTimer(static self => ((ExpiringKeys)self!).Warn(), this, Period, Period);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose() => _timer?.Dispose();

    private IEnumerable<(string Name, DateTimeOffset End)> Expiring() =>
        from key in keys.Current.All where key.Expires is not null select (key.Name, key.Expires!.Value);

    private void Warn()
    {
        var now = time.GetUtcNow();
        foreach (var (name, end) in Expiring().Where(key => key.End - now < s_notice).OrderBy(static key => key.End))
        {
            LogExpiry(log, name, end > now ? "expires" : "expired", KeyExpiry.Text(end));
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "The API key {Key} {State} at {Expires}. Give its callers a new key, and remove its line from the "
        + "key file.")]
    private static partial void LogExpiry(ILogger logger, string key, string state, string expires);
}
