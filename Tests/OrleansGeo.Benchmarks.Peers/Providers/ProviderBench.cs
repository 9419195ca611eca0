using System.Globalization;
using OrleansGeo.Benchmarks.Application;
using OrleansGeo.Benchmarks.Peers.Servers;

namespace OrleansGeo.Benchmarks.Peers.Providers;

/// <summary>Measures one Orleans application on the providers of OrleansGeo, and on Orleans' AdoNet providers with PostgreSQL.</summary>
internal sealed class ProviderBench(ProviderBenchOptions options, CancellationToken cancellation)
{
    private const int IdleReminders = 1_000_000;

    // Orleans reads all reminders again every five minutes.
    private const int IdleSeconds = 310;
    private const int EmptyIdleSeconds = 30;
    private const int WarningsShown = 3;
    private const int WarningLengthMax = 400;

    private static readonly (string Workload, CallKind Kind)[] s_runs =
    [
        (ProviderBenchOptions.Ticks, CallKind.Register), (ProviderBenchOptions.Events, CallKind.Publish),
        (ProviderBenchOptions.Activations, CallKind.Load), (ProviderBenchOptions.Activations, CallKind.Ping),
        (ProviderBenchOptions.Writes, CallKind.Write),
    ];

    private readonly List<string> _stores = [];
    private readonly List<ProviderResult> _results = [];
    private readonly List<IdleResult> _idle = [];
    private readonly List<string> _failures = [];

    /// <summary>Runs the systems one after the other, and prints the tables. Returns whether all workloads were correct.</summary>
    public async Task<bool> RunAsync()
    {
        using var folder = new BenchFolder(options.Dir);
        Directory.CreateDirectory(folder.Path);
        var sync = DiskSync.Measure(folder.Path).Median;
        foreach (var system in options.Systems)
        {
            var data = Directory.CreateDirectory(Path.Combine(folder.Path, system)).FullName;
            using var servers = await PeerServers.StartAsync(CreateServers(system), data, cancellation);
            await MeasureAsync(new(servers), data);
        }

        WriteMethod(sync);
        WriteTable(
            ProviderResult.Head,
            [.. _results.GroupBy(static one => one.Workload, StringComparer.Ordinal).SelectMany(static same => same)
                .Select(static one => one.ToRow())]);
        WriteTable(IdleResult.Head, [.. _idle.OrderBy(static one => one.Reminders).Select(static one => one.ToRow())]);
        _failures.AddRange(_results.Where(static one => !one.IsCorrect).Select(static one => one.DescribeFailure()));
        _failures.ForEach(Console.Error.WriteLine);
        return _failures.Count == 0;
    }

    private static void WriteTable(string head, string[] rows)
    {
        if (rows.Length > 0)
        {
            Console.WriteLine($"\n{head}\n{string.Join('\n', rows)}");
        }
    }

    private PeerServers CreateServers(string system) =>
        system == ProviderBenchOptions.AdoNet ? new PostgresServers()
        : options.Nodes == 1 ? new GeoDevServer()
        : new GeoServers(hasTls: false);

    private async Task MeasureAsync(ProviderStore store, string folder)
    {
        _stores.Add($"- {store.Name}: {store.Description}");
        await store.CreateTablesAsync(cancellation);
        foreach (var (_, kind) in s_runs.Where(run => options.Workloads.Contains(run.Workload)))
        {
            await OnNewSiloAsync(store, kind.ToString(), folder, async workloads => _results.AddRange(await workloads.RunAsync(kind)));
        }

        if (options.Workloads.Contains(ProviderBenchOptions.Million))
        {
            await MeasureIdleAsync(store, folder);
        }
    }

    private async Task MeasureIdleAsync(ProviderStore store, string folder)
    {
        const string Service = "Million";
        var count = options.Reduced(IdleReminders);
        await OnNewSiloAsync(store, "Idle", folder, async workloads =>
        {
            // The first registration creates the table of OrleansGeo, which the import needs.
            await workloads.PrepareAsync(new(CallKind.Register, 0, 1, DateTimeOffset.UtcNow.AddDays(2)));
            _idle.Add(await workloads.MeasureIdleAsync(1, TimeSpan.FromSeconds(Math.Max(2, options.Reduced(EmptyIdleSeconds)))));
        });
        await Console.Error.WriteLineAsync($"{store.Name}: import");
        await store.ImportRemindersAsync(Service, count, cancellation);
        await OnNewSiloAsync(store, Service, folder, async workloads =>
        {
            await workloads.PrepareAsync(new(CallKind.FindReminder, count - 1, 1));
            _idle.Add(await workloads.MeasureIdleAsync(count, TimeSpan.FromSeconds(Math.Max(2, options.Reduced(IdleSeconds)))));
        });
    }

    // With a silo and a service of its own, a workload has its own peak of memory, and finds no grains or reminders of another.
    private async Task OnNewSiloAsync(ProviderStore store, string service, string folder, Func<ProviderWorkloads, Task> run)
    {
        await Console.Error.WriteLineAsync($"{store.Name}: {service}");
        using var silo = await ApplicationSilo.StartAsync(store, service, folder, cancellation);
        try
        {
            await run(new(options, store, silo, cancellation));
        }
        catch (BenchFailedException failure)
        {
            _failures.Add(failure.Message);
        }
        finally
        {
            var lines = silo.Warnings.Count();
            foreach (var line in silo.Warnings.Take(WarningsShown))
            {
                await Console.Error.WriteLineAsync($"  of {lines} in the log: {line[..Math.Min(line.Length, WarningLengthMax)]}");
            }
        }
    }

    private void WriteMethod(TimeSpan sync) => Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"""
        ## bench orleans

        {Report.Machine()}. The disk syncs in {sync.TotalMilliseconds:F2} ms.
        The same application runs on both kinds of providers, with their default options, one after the other:

        {string.Join('\n', _stores)}

        Each workload has a new silo with the workstation GC, and a warm-up of up to {ProviderWorkloads.WarmUpMax:N0} calls. The silo has
        {Calls.Callers} callers. States and events have {Calls.PayloadBytes} bytes; events and writes go to {Calls.SharedGrains} grains.
        All reminders are registered before they are due, and their grains are deactivated. The seconds of ticks count from the due time.
        CPU is the processor time of the silo and all servers of the store, until they are quiet again. The peak includes the warm-up.
        """));
}
