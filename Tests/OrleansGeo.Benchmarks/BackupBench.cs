using System.Diagnostics;

namespace OrleansGeo.Benchmarks;

/// <summary>Measures how fast a table is backed up, verified and restored, and what a backup costs the writers of the table.</summary>
internal static class BackupBench
{
    private const int RowsPerBatch = 100;
    private const int Loaders = 4;
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(60));
    private static readonly BackupRef s_first = new(BenchCluster.BackupLocation, "first");

    public static async Task RunAsync(BenchOptions options)
    {
        Report.Title("backup", options, $"{options.Rows:N0} rows of {options.ValueBytes:N0} bytes in {options.Ranges[0]} ranges on three "
            + "nodes. The backup goes to a folder on the disk of the nodes; nodes and writers share the processor.");
        await using var cluster = await EmbeddedBenchCluster.StartAsync(options);
        Directory.CreateDirectory(cluster.BackupFolder);
        await cluster.SplitAsync(options.Ranges[0], options.Rows);
        await LoadAsync(cluster, options);
        await MeasureSpeedsAsync(cluster);
        Console.WriteLine();
        Console.WriteLine("| writers | backup | puts per second | p50 ms | p99 ms |");
        Console.WriteLine("|---:|---|---:|---:|---:|");
        foreach (var writers in options.Clients)
        {
            foreach (var isRunning in new[] { false, true })
            {
                var result = await MeasurePutsAsync(cluster, options, writers, isRunning);
                Console.WriteLine($"| {writers} | {(isRunning ? "running" : "none")} | {result.PerSecond:N0} "
                    + $"| {result.Micros(0.5) / 1000:F2} | {result.Micros(0.99) / 1000:F2} |");
            }
        }
    }

    private static async Task MeasureSpeedsAsync(BenchCluster cluster)
    {
        var store = cluster.Stores[0];
        var backup = await RunAsync(cluster, store.BackUpAsync(new(s_first, new(BenchCluster.Database)), s_patient, default));
        var bytes = (await store.ListBackupsAsync(s_first.Location, s_patient, default)).Value!.Items[0].Bytes;
        (string What, TimeSpan Took)[] lines =
        [
            ("the disk alone, files of 4 MiB with a sync each", WriteFiles(cluster.BackupFolder, bytes)),
            ("backup", backup),
            ("verify", await RunAsync(cluster, store.VerifyBackupAsync(s_first, s_patient, default))),
            ("restore", await RunAsync(cluster, store.RestoreBackupAsync(new(s_first, "restored"), s_patient, default))),
        ];
        Console.WriteLine();
        Console.WriteLine($"| {bytes / 1e6:N0} MB | seconds | MB per second |");
        Console.WriteLine("|---|---:|---:|");
        foreach (var (what, took) in lines)
        {
            Console.WriteLine($"| {what} | {took.TotalSeconds:F1} | {bytes / 1e6 / took.TotalSeconds:N0} |");
        }
    }

    // The puts use keys before the loaded rows, so that the table stays as large. The warm-up covers the pause with which a backup begins.
    private static async Task<LoadResult> MeasurePutsAsync(BenchCluster cluster, BenchOptions options, int writers, bool withBackups)
    {
        var loop = new ClosedLoop(writers, TimeSpan.FromSeconds(options.WarmupSeconds), TimeSpan.FromSeconds(options.Seconds));
        var puts = loop.RunAsync((client, prng) => KvBench.PutAsync(cluster, client, -1 - prng.Below(10_000L)));
        for (var round = 0; withBackups && !puts.IsCompleted; round++)
        {
            var spec = new BackupSpec(s_first with { Name = $"beside-{writers}-{round}" }, new(BenchCluster.Database));
            await RunAsync(cluster, cluster.Stores[0].BackUpAsync(spec, s_patient, default));
        }

        return await puts;
    }

    private static async Task<TimeSpan> RunAsync(BenchCluster cluster, Task<GeoResult<OperationInfo>> begin)
    {
        var began = Stopwatch.GetTimestamp();
        var result = await begin;
        while (result.Value is { State: OperationState.Running, Id: var id })
        {
            cluster.ThrowIfFailed();
            await Task.Delay(20);
            result = await cluster.Stores[0].GetOperationAsync(id, s_patient, default);
        }

        return result.Value?.State == OperationState.Done
            ? Stopwatch.GetElapsedTime(began)
                : throw new BenchFailedException($"an operation failed: {result.Error}{result.Value?.Failure}");
    }

    private static Task LoadAsync(BenchCluster cluster, BenchOptions options) => Parallel.ForEachAsync(
        Enumerable.Range(0, options.Rows).Chunk(RowsPerBatch), new ParallelOptions { MaxDegreeOfParallelism = Loaders },
        async (keys, cancellation) =>
        {
            var prng = new Prng((ulong)keys[0]);
            var written = await cluster.Stores[0].WriteRowsAsync(BenchCluster.Table, [.. keys.Select(Put)], s_patient, cancellation);
            if ((written.Error ?? written.Value!.Items.FirstOrDefault(static row => !row.IsOk)?.Error) is { } error)
            {
                throw new BenchFailedException($"the rows were not loaded: {error}");
            }

            RowWrite Put(int key)
            {
                var value = new byte[options.ValueBytes];
                prng.Fill(value);
                return new(WriteKind.Put, [Datum.FromInt64(key)], [new("v", Datum.FromBytes(value))], Precondition.None);
            }
        });

    private static TimeSpan WriteFiles(string folder, long bytes)
    {
        var content = new byte[4 << 20];
        new Prng(1).Fill(content);
        var disk = Directory.CreateDirectory(Path.Combine(folder, ".disk"));
        var began = Stopwatch.GetTimestamp();
        for (var written = 0L; written < bytes; written += content.Length)
        {
            using var file = File.OpenHandle(Path.Combine(disk.FullName, $"{written}"), FileMode.Create, FileAccess.Write);
            RandomAccess.Write(file, content, 0);
            RandomAccess.FlushToDisk(file);
        }

        var took = Stopwatch.GetElapsedTime(began);
        disk.Delete(recursive: true);
        return took;
    }
}
