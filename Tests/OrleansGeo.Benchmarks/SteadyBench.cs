using System.Diagnostics;
using System.Globalization;

namespace OrleansGeo.Benchmarks;

/// <summary>Measures what rows and writes cost on disk, and whether garbage collection keeps up and gives the space back.</summary>
internal static class SteadyBench
{
    private const int ValueBytes = 100;
    private const int BatchRows = 500;
    private const int HistoryBytes = 100_000;
    private const int HistoryWrites = 6_000;
    private static readonly RequestOptions s_patient = new(TimeSpan.FromMinutes(1));
    private static readonly TimeSpan s_line = TimeSpan.FromSeconds(5);

    public static async Task RunAsync(BenchOptions options)
    {
        Report.Title("steady", options, "Three nodes in one process. All sizes and counts are those of one node.");
        foreach (var (name, run) in new (string, Func<BenchOptions, Task>)[]
        {
            ("bytes", MeasureBytesAsync), ("overwrites", MeasureOverwritesAsync), ("history", MeasureHistoryAsync),
        })
        {
            await ((options.Only ?? name) == name ? run(options) : Task.CompletedTask);
        }
    }

    // Values are random, so that compression saves only what the database adds to them.
    private static async Task MeasureBytesAsync(BenchOptions options)
    {
        await using var cluster = await EmbeddedBenchCluster.StartAsync(options with { KeepVersionsSeconds = null });
        Report.FigureHead();
        var rows = Math.Max(1, options.Rows / BatchRows) * BatchRows;
        var sizes = new List<long> { await FlushAsync(cluster) };
        for (var round = 0; round < 2; round++)
        {
            await Parallel.ForAsync(0, rows / BatchRows, async (batch, _) => await WriteBatchAsync(cluster, batch * BatchRows));
            sizes.Add(await FlushAsync(cluster));
        }

        await Parallel.ForAsync(0, rows, new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (key, _) =>
            KvBench.Check(await cluster.Stores[0].WriteRowAsync(BenchCluster.Table, PutOf(key, ValueBytes), s_patient, default)));
        sizes.Add(await FlushAsync(cluster));
        string[] steps = [$"new row with {ValueBytes} bytes", "further version of it", "the same as a put, with the record of its request"];
        foreach (var (i, step) in steps.Index())
        {
            Report.Figure(step, (sizes[i + 1] - sizes[i]) / (double)rows, "bytes");
        }
    }

    // Transactions of many rows make garbage faster than any other request.
    private static async Task MeasureOverwritesAsync(BenchOptions options)
    {
        await using var cluster = await EmbeddedBenchCluster.StartAsync(options);
        var written = 0L;
        var load = new ClosedLoop(4, TimeSpan.Zero, TimeSpan.FromSeconds(options.Seconds)).RunAsync(async (_, prng) =>
        {
            await WriteBatchAsync(cluster, prng.Below(Math.Max(1, options.Rows / BatchRows)) * BatchRows);
            Interlocked.Add(ref written, BatchRows);
        });
        await WatchAsync(cluster, () => Interlocked.Read(ref written), () => load.IsCompleted);
        await load;
    }

    private static async Task MeasureHistoryAsync(BenchOptions options)
    {
        await using var cluster = await EmbeddedBenchCluster.StartAsync(options with { KeepVersionsSeconds = options.Seconds / 3 });
        var (written, clock) = (0L, Stopwatch.StartNew());
        var load = Task.Run(async () =>
        {
            for (; written < HistoryWrites; Interlocked.Increment(ref written))
            {
                KvBench.Check(await cluster.Stores[0].WriteRowAsync(BenchCluster.Table, PutOf(0, HistoryBytes), s_patient, default));
            }
        });
        await WatchAsync(
            cluster, () => Interlocked.Read(ref written), () => load.IsCompleted && clock.Elapsed.TotalSeconds >= options.Seconds);
        await load;
    }

    private static async Task WatchAsync(EmbeddedBenchCluster cluster, Func<long> written, Func<bool> isOver)
    {
        Console.WriteLine("\n| second | versions written | versions stored | MB in tables | longest wait for the node's thread, ms |");
        Console.WriteLine("|---:|---:|---:|---:|---:|");
        var (node, folder) = cluster.First;
        var clock = Stopwatch.StartNew();
        for (var time = s_line; !isOver(); time += s_line)
        {
            var waitMs = 0.0;
            for (; clock.Elapsed < time; await Task.Delay(5))
            {
                var posted = Stopwatch.GetTimestamp();
                waitMs = Math.Max(waitMs, await cluster.OnFirstAsync(() => Stopwatch.GetElapsedTime(posted).TotalMilliseconds));
            }

            cluster.ThrowIfFailed();
            var megabytes = TableBytes(folder) / 1e6;
            var all = written();
            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"| {time.TotalSeconds} | {all:N0} | {all - node.Counters.VersionsCollected:N0} | {megabytes:N0} | {waitMs:N0} |"));
        }
    }

    // A compaction may delete a file at any time.
    private static long TableBytes(string folder) =>
        new DirectoryInfo(folder).EnumerateFiles("*.sst", SearchOption.AllDirectories).Sum(static file => file.Exists ? file.Length : 0);

    // Lets storage write its memory to tables, and returns their size.
    private static async Task<long> FlushAsync(EmbeddedBenchCluster cluster)
    {
        await cluster.OnFirstAsync(() =>
        {
            cluster.First.Node.Storage.ReclaimSpace();
            return true;
        });
        await Task.Delay(TimeSpan.FromSeconds(2));
        return TableBytes(cluster.First.Folder);
    }

    private static async Task WriteBatchAsync(BenchCluster cluster, int first)
    {
        var writes = Enumerable.Range(first, BatchRows)
            .Select(static key => new TransactionWrite(BenchCluster.Table.Table, PutOf(key, ValueBytes)));
        var request = new TransactionRequest(TransactionIsolation.Serializable, [], [], [.. writes]);
        KvBench.Check(await cluster.Stores[0].TransactAsync(BenchCluster.Database, request, s_patient, default));
    }

    private static RowWrite PutOf(long key, int bytes)
    {
        var value = new byte[bytes];
        Random.Shared.NextBytes(value);
        return new(WriteKind.Put, [Datum.FromInt64(key)], [new("v", Datum.FromBytes(value))], Precondition.None);
    }
}
