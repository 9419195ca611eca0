using System.Diagnostics;
using System.Globalization;

namespace OrleansGeo.Benchmarks;

/// <summary>Measures what other callers and consensus notice while one caller sends many of the largest requests.</summary>
internal static class FloodBench
{
    private static readonly TableRef s_other = BenchCluster.Table with { Table = "other" };
    private static readonly RequestOptions s_victim = new(TimeSpan.FromMinutes(1)) { Source = new("other", null, null, null) };

    public static async Task RunAsync(BenchOptions options)
    {
        var clients = options.Clients[0];
        Report.Title("flood", options, $"Three nodes in one process. One caller has {clients} requests at a time in a table of "
            + $"{options.Rows:N0} rows, and another one sends {options.Rate} puts a second to its own table.");
        Console.WriteLine(
            "| requests | answered | failed | put p50 ms | p99 | failed puts | heartbeat waits p99 ms | max | a node seemed dead |");
        Console.WriteLine("|---|---:|---:|---:|---:|---:|---:|---:|---:|");
        await using var cluster = await EmbeddedBenchCluster.StartAsync(options);
        await cluster.SplitAsync(3, options.Rows);
        var spec = BenchCluster.SpecOf(new TableLocality.Regional()) with { Name = s_other.Table };
        _ = (await cluster.Stores[0].CreateTableAsync(BenchCluster.Database, spec, s_victim, default)).Value
            ?? throw new BenchFailedException("the table was not created");
        var floods = new Floods(cluster.Stores[0], options.Rows);
        await floods.FillAsync();
        foreach (var (word, name, send) in floods.All().Where(flood => options.Only is null || flood.Word == options.Only))
        {
            await MeasureAsync(cluster, options, name, send, word == "large" ? Math.Min(clients, Floods.LargeAtOnce) : clients);
            cluster.ThrowIfFailed();
        }
    }

    private static async Task MeasureAsync(
        EmbeddedBenchCluster cluster, BenchOptions options, string name, Func<Prng, Task<bool>> send, int clients)
    {
        var (silent, answered, failed, failedPuts) = (0, 0, 0, 0);
        var (warmup, duration) = (TimeSpan.FromSeconds(options.WarmupSeconds), TimeSpan.FromSeconds(options.Seconds));
        var puts = new OpenLoop(options.Rate, warmup, duration).RunAsync(PutAsync);
        var probes = new OpenLoop(options.Rate, warmup, duration).RunAsync(
            async (number, _) => Interlocked.Add(ref silent, await cluster.ProbeAsync(number) ? 0 : 1));
        var began = Stopwatch.GetTimestamp();
        await Task.WhenAll(Enumerable.Range(1, clients).Select(client => Task.Run(() => FloodAsync(new((ulong)client)))));
        var (put, probe) = (await puts, await probes);
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"| {name} | {answered:N0} | {failed:N0} | {put.Micros(0.5) / 1000:N1} | {put.Micros(0.99) / 1000:N0} | {failedPuts} "
            + $"| {probe.Micros(0.99) / 1000:N0} | {probe.Micros(1) / 1000:N0} | {(silent > 0 ? "yes" : "no")} |"));

        async Task FloodAsync(Prng prng)
        {
            while (Stopwatch.GetElapsedTime(began) < warmup + duration)
            {
                _ = await send(prng) ? Interlocked.Increment(ref answered) : Interlocked.Increment(ref failed);
            }
        }

        async Task PutAsync(int number, Prng prng)
        {
            var written = await cluster.Stores[number % 3].WriteRowAsync(s_other, Floods.PutOf(prng.Below(10_000)), s_victim, default);
            Interlocked.Add(ref failedPuts, written.IsOk ? 0 : 1);
        }
    }
}
