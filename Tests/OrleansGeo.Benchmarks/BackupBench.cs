using System.Diagnostics;

namespace OrleansGeo.Benchmarks;

/// <summary>Measures how fast a table is backed up, restored, copied and indexed, and what a backup costs its writers.</summary>
internal static class BackupBench
{
    private const int RowsPerBatch = 100;
    private const int Loaders = 4;
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(60));
    private static readonly BackupRef s_first = new(BenchCluster.BackupLocation, "first");

    public static async Task RunAsync(BenchOptions options)
    {
        Report.Title("backup", options, $"{options.Rows:N0} rows of {options.ValueBytes:N0} bytes in {options.Ranges[0]} ranges on three "
            + "nodes. The backup goes to a folder on the disk of the nodes; nodes and writers share the processor. Medians "
            + $"(lowest–highest) of {options.Rounds} rounds.");
        await using var cluster = await EmbeddedBenchCluster.StartAsync(options);
        Directory.CreateDirectory(cluster.BackupFolder);
        await cluster.SplitAsync(options.Ranges[0], options.Rows);
        await LoadAsync(cluster, options);
        await AwaitCompactionsAsync();
        await RunAsync(cluster, BeginAsync(cluster, s_first.Name));

        // Repeated tasks leave extra files, so the size comes from the manifest.
        var listed = await cluster.Stores[0].ListBackupsAsync(s_first.Location, s_patient, default);
        KvBench.Check(listed);
        var bytes = listed.Value!.Items[0].Bytes;
        if (options.Only is not ("put" or "restore"))
        {
            await CompareWithDiskAsync(cluster, options, bytes);
        }

        if (options.Only is not ("speed" or "restore"))
        {
            await ComparePutsAsync(cluster, options);
        }

        if (options.Only is null or "restore")
        {
            await MeasureRestoreAsync(cluster, options, bytes);
        }
    }

    private static async Task MeasureRestoreAsync(BenchCluster cluster, BenchOptions options, long bytes)
    {
        var (store, table) = (cluster.Stores[0], BenchCluster.Table);
        (string What, Func<Task<GeoResult<OperationInfo>>> Begin)[] cases =
        [
            ("verify", () => store.VerifyBackupAsync(s_first, s_patient, default)),
            ("restore", () => store.RestoreBackupAsync(new(s_first, "restored"), s_patient, default)),
            ("copy of the table", () => store.CopyTableAsync(table, "copy", null, s_patient, default)),
            ("index build", () => store.WorkOnIndexAsync(table, new IndexWork.Add(new("byN", ["n"])), s_patient, default)),
            ("unique index build", () => store.WorkOnIndexAsync(
                table with { Table = "copy" }, new IndexWork.Add(new("byN", ["n"], Unique: true)), s_patient, default)),
        ];
        Console.WriteLine();
        Console.WriteLine("| one run each | seconds | MB per second | rows per second | CPU us a row |");
        Console.WriteLine("|---|---:|---:|---:|---:|");
        foreach (var (what, begin) in cases)
        {
            await AwaitCompactionsAsync();
            var before = Environment.CpuUsage.TotalTime;
            var seconds = (await RunAsync(cluster, begin())).TotalSeconds;
            var micros = (Environment.CpuUsage.TotalTime - before).TotalMicroseconds / options.Rows;
            Console.WriteLine($"| {what} | {seconds:F1} | {bytes / 1e6 / seconds:N0} | {options.Rows / seconds:N0} | {micros:F1} |");
        }
    }

    private static async Task CompareWithDiskAsync(BenchCluster cluster, BenchOptions options, long bytes)
    {
        (string What, Func<string, Task<TimeSpan>> Write)[] cases =
        [
            ("the disk alone, synced files of 4 MiB", name => Task.Run(() => WriteFiles(Path.Combine(cluster.BackupFolder, name), bytes))),
            ("backup, from its request to its end", name => RunAsync(cluster, BeginAsync(cluster, name))),
        ];
        var round = 0;
        var results = await Rounds.RunAsync(options.Rounds, cases, async one =>
        {
            var name = $"round-{++round}";
            var took = await one.Write(name);

            // A late task may still write to the folder, so only its files are deleted.
            var files = Directory.GetFiles(Path.Combine(cluster.BackupFolder, name), "*.rows", SearchOption.AllDirectories);
            Array.ForEach(files, File.Delete);
            await Task.Delay(TimeSpan.FromSeconds(options.WarmupSeconds));
            return took.TotalSeconds;
        });
        Console.WriteLine();
        Console.WriteLine($"| {bytes / 1e6:N0} MB | seconds | MB per second |");
        Console.WriteLine("|---|---:|---:|");
        foreach (var (one, rounds) in cases.Zip(results))
        {
            Console.WriteLine(
                $"| {one.What} | {rounds.Median(static took => took):F1} | {rounds.Spread(took => bytes / 1e6 / took, "N0")} |");
        }
    }

    private static async Task ComparePutsAsync(BenchCluster cluster, BenchOptions options)
    {
        Console.WriteLine();
        Console.WriteLine("| puts | backup, MB per second | puts per second | p50 ms | p99 ms |");
        Console.WriteLine("|---|---:|---:|---:|---:|");
        foreach (var writers in Writers.Of(options))
        {
            foreach (var rounds in await Rounds.RunAsync(
                options.Rounds, [false, true], withBackup => MeasurePutsAsync(cluster, options, writers, withBackup)))
            {
                var backup = rounds.Median(static round => round.BackupBytes / 1e6 / round.Puts.Seconds);
                Console.WriteLine($"| {writers} | {(backup == 0 ? "none" : $"{backup:N0}")} | {rounds.PutCells(static one => one.Puts)} |");
            }
        }
    }

    // The puts use keys before the loaded rows, so that the table stays as large. The warm-up covers the pause with which a backup begins.
    private static async Task<(LoadResult Puts, long BackupBytes)> MeasurePutsAsync(
        BenchCluster cluster, BenchOptions options, Writers writers, bool withBackup)
    {
        var puts = writers.RunAsync(options, (client, prng) => KvBench.PutAsync(cluster, client, -1 - prng.Below(10_000L)));
        if (!withBackup)
        {
            return (await puts, 0);
        }

        var warmup = Task.Delay(TimeSpan.FromSeconds(options.WarmupSeconds));
        var backup = await BeginAsync(cluster, "beside");
        KvBench.Check(backup);
        await warmup;
        var before = BytesIn(cluster.BackupFolder);
        var result = (await puts, BytesIn(cluster.BackupFolder) - before);
        var store = cluster.Stores[0];
        if ((await store.GetOperationAsync(backup.Value!.Id, s_patient, default)).Value?.State != OperationState.Running)
        {
            throw new BenchFailedException("the backup has ended before the puts; use more --rows or fewer --seconds");
        }

        var cancel = store.SteerOperationAsync(backup.Value.Id, OperationCommand.Cancel, s_patient, default);
        await RunAsync(cluster, cancel, OperationState.Cancelled);
        return result;
    }

    private static Task<GeoResult<OperationInfo>> BeginAsync(BenchCluster cluster, string name) =>
        cluster.Stores[0].BackUpAsync(new(s_first with { Name = name }, new(BenchCluster.Database)), s_patient, default);

    private static long BytesIn(string folder) =>
        new DirectoryInfo(folder).EnumerateFiles("*.rows", SearchOption.AllDirectories).Sum(static file => file.Length);

    private static async Task AwaitCompactionsAsync()
    {
        for (var before = TimeSpan.Zero; Environment.CpuUsage.TotalTime - before > TimeSpan.FromMilliseconds(300);)
        {
            before = Environment.CpuUsage.TotalTime;
            await Task.Delay(TimeSpan.FromSeconds(1));
        }
    }

    private static async Task<TimeSpan> RunAsync(
        BenchCluster cluster, Task<GeoResult<OperationInfo>> begin, OperationState end = OperationState.Done)
    {
        var began = Stopwatch.GetTimestamp();
        var result = await begin;
        while (result.Value is { Ended: null, Id: var id })
        {
            cluster.ThrowIfFailed();
            await Task.Delay(20);
            result = await cluster.Stores[0].GetOperationAsync(id, s_patient, default);
        }

        return result.Value?.State == end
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

                // An odd factor gives each row another number for the indexes, and not in the order of the keys.
                return KvBench.PutOf(key, value, unchecked((uint)key * 2_654_435_761));
            }
        });

    private static TimeSpan WriteFiles(string folder, long bytes)
    {
        var content = new byte[4 << 20];
        new Prng(1).Fill(content);
        Directory.CreateDirectory(folder);
        var began = Stopwatch.GetTimestamp();
        for (var written = 0L; written < bytes; written += content.Length)
        {
            using var file = File.OpenHandle(Path.Combine(folder, $"{written}.rows"), FileMode.CreateNew, FileAccess.Write);
            RandomAccess.Write(file, content, 0);
            RandomAccess.FlushToDisk(file);
        }

        return Stopwatch.GetElapsedTime(began);
    }
}
