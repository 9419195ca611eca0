using System.Diagnostics;

namespace OrleansGeo.Benchmarks;

/// <summary>
/// Measures what readers of a change feed cost the writers of its table. Each case has a cluster of its own, because a replica notes its
/// writes for two minutes after the last reader has left.
/// </summary>
internal static class FeedBench
{
    private static readonly (int Readers, bool OverRest)[] s_cases = [(0, false), (100, false), (1, true), (100, true)];

    public static async Task RunAsync(BenchOptions options)
    {
        Report.Title("feeds", options, $"Puts of {BenchCluster.ValueBytes}-byte values on three nodes, while readers on one node follow "
            + "the table's change feed. Readers over REST run in a second process, and all share the processor. Every reader must "
            + $"receive every change. Medians (lowest–highest) of {options.Rounds} rounds.");
        await using var process = new ReaderProcess();
        var cases = new List<Case>();
        try
        {
            foreach (var (readers, overRest) in s_cases)
            {
                var cluster = await EmbeddedBenchCluster.StartAsync(options);
                cases.Add(new(cluster, await RestEdge.StartAsync(cluster.Stores.Take(1)), readers, overRest));
                await cluster.SplitAsync(options.Ranges[0], options.Rows);
                await KvBench.LoadAsync(cluster, options.Rows);

                // The code is compiled while it runs.
                await MeasureAsync(cases[^1], process, options, Writers.Of(options).Last());
            }

            await CompareAsync([.. cases], process, options);
        }
        finally
        {
            foreach (var one in cases)
            {
                await one.Edge.DisposeAsync();
                await one.Cluster.DisposeAsync();
            }
        }
    }

    private static async Task CompareAsync(Case[] cases, ReaderProcess process, BenchOptions options)
    {
        Console.WriteLine();
        Console.WriteLine("| puts | readers | puts per second | p50 ms | p99 ms | CPU us a put, nodes | CPU us a put, readers | lag s |");
        Console.WriteLine("|---|---|---:|---:|---:|---:|---:|---:|");
        foreach (var writers in Writers.Of(options))
        {
            var results = await Rounds.RunAsync(options.Rounds, cases, one => MeasureAsync(one, process, options, writers));
            foreach (var (one, rounds) in cases.Zip(results))
            {
                var readers = one.Readers == 0 ? "none" : $"{one.Readers} {(one.OverRest ? "over REST" : "in the process")}";
                Console.WriteLine($"| {writers} | {readers} | {rounds.PutCells(static round => round.Puts)} "
                    + $"| {rounds.Median(static round => round.Puts.CpuMicrosPerOperation):F0} "
                    + $"| {rounds.Median(static round => round.Puts.ServerCpuSeconds * 1e6 / round.Puts.Operations):F0} "
                    + $"| {rounds.Max(static round => round.Lag.TotalSeconds):F1} |");
            }
        }
    }

    // The lag is the time from the last put until all readers have it. Readers that fall behind would make the puts look faster.
    private static async Task<(LoadResult Puts, TimeSpan Lag)> MeasureAsync(
        Case one, ReaderProcess process, BenchOptions options, Writers writers)
    {
        using var readers = await FeedReaders.StartAsync(one.Cluster.Stores[0], one.OverRest ? 0 : one.Readers);
        await (one.OverRest ? process.StartAsync(new(new(one.Edge.Rows[0]), "../changes"), one.Readers) : Task.CompletedTask);

        // Each reader reads its first window alone, because it has begun at its own timestamp. The measurement is of the time after that.
        await Task.Delay(TimeSpan.FromSeconds(one.Readers > 1 ? 1 : 0));
        var puts = 0L;
        var result = await writers.RunAsync(options, PutAsync, process.ProcessorTime);
        var ended = Stopwatch.GetTimestamp();
        await (one.OverRest ? process.FinishAsync(puts) : one.Readers > 0 ? readers.FinishAsync(puts) : Task.CompletedTask);
        one.Cluster.ThrowIfFailed();
        return (result, Stopwatch.GetElapsedTime(ended));

        Task PutAsync(int client, Prng prng)
        {
            Interlocked.Increment(ref puts);
            return KvBench.PutAsync(one.Cluster, client, prng.Below((long)options.Rows));
        }
    }

    private sealed record Case(BenchCluster Cluster, RestEdge Edge, int Readers, bool OverRest);
}
