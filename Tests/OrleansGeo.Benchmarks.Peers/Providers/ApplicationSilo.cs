using System.Diagnostics;
using System.Globalization;
using System.Net.Http.Json;
using System.Text.Json;
using OrleansGeo.Benchmarks.Application;
using OrleansGeo.Benchmarks.Peers.Servers;
using OrleansGeo.Testing;

namespace OrleansGeo.Benchmarks.Peers.Providers;

/// <summary>The process of the application's silo. Disposing it kills the process.</summary>
internal sealed class ApplicationSilo : IDisposable
{
    private static readonly TimeSpan s_pollPeriod = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_stallLimit = TimeSpan.FromMinutes(2);

    private readonly string _log;
    private readonly ServerProcess _process;
    private readonly HttpClient _http;

    private ApplicationSilo(ApplicationSettings settings, string log)
    {
        _log = log;
        _http = new() { BaseAddress = new($"http://127.0.0.1:{settings.HttpPort}"), Timeout = Timeout.InfiniteTimeSpan };
        _process = new(
            "the application", log, [ServerProcess.Dotnet, "exec", typeof(Calls).Assembly.Location, JsonSerializer.Serialize(settings)]);
    }

    public int Id => _process.Id;

    /// <summary>The resident memory in MiB.</summary>
    public long Memory => ReadMebibytes("VmRSS:");

    /// <summary>The most resident memory since the start, in MiB.</summary>
    public long PeakMemory => ReadMebibytes("VmHWM:");

    /// <summary>The warnings and errors that the silo has logged, except Orleans' advice to use the server GC.</summary>
    public IEnumerable<string> Warnings => File.ReadLines(_log).Where(static line => !line.Contains("ServerGC", StringComparison.Ordinal));

    public static async Task<ApplicationSilo> StartAsync(ProviderStore store, string service, string folder, CancellationToken cancellation)
    {
        var settings = new ApplicationSettings(store.UsesAdoNet, store.Connection, service, FreePorts.Next(), FreePorts.Next());
        var silo = new ApplicationSilo(settings, Path.Combine(folder, $"{service}.log"));
        try
        {
            await silo._process.UntilAsync(() => silo.IsReadyAsync(cancellation), cancellation);
            return silo;
        }
        catch
        {
            silo.Dispose();
            throw;
        }
    }

    /// <summary>Makes calls, and returns when all have ended. Their ticks or events can arrive later.</summary>
    public async Task<CallOutcome> CallAsync(Calls calls, CancellationToken cancellation)
    {
        using var answer = await _http.PostAsJsonAsync("/calls", calls, cancellation);
        return (await answer.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<CallOutcome>(cancellation))!;
    }

    public async Task<CallOutcome> ReadOutcomeAsync(CancellationToken cancellation) =>
        (await _http.GetFromJsonAsync<CallOutcome>("/outcome", cancellation))!;

    /// <summary>Waits until each call has arrived or failed, or until none has arrived for two minutes.</summary>
    public async Task WaitForArrivalsAsync(int count, CancellationToken cancellation)
    {
        var (stalled, arrived) = (Stopwatch.StartNew(), 0);
        while (await ReadOutcomeAsync(cancellation) is var now && now.Arrived + now.Failed < count && stalled.Elapsed < s_stallLimit)
        {
            if (now.Arrived > arrived)
            {
                (stalled, arrived) = (Stopwatch.StartNew(), now.Arrived);
            }

            await Task.Delay(s_pollPeriod, cancellation);
        }
    }

    public void Dispose()
    {
        _process.Dispose();
        _http.Dispose();
    }

    private async Task<bool> IsReadyAsync(CancellationToken cancellation)
    {
        try
        {
            return await _http.GetFromJsonAsync<bool>("/ready", cancellation);
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private long ReadMebibytes(string field)
    {
        var line = File.ReadLines($"/proc/{Id}/status").First(line => line.StartsWith(field, StringComparison.Ordinal));
        return long.Parse(line[field.Length..^"kB".Length], CultureInfo.InvariantCulture) >> 10;
    }
}
