namespace OrleansGeo.Benchmarks;

/// <summary>Measures what readers of a change feed cost the writers of its table. Rounds with and without readers take turns.</summary>
internal static class FeedBench
{
    private const int Rounds = 3;
    private static readonly (string Through, int Readers)[] s_cases = [("gateway", 0), ("gateway", 1), ("gateway", 100), ("REST", 100)];

    public static async Task RunAsync(BenchOptions options)
    {
        Report.Title("feeds", options, $"Puts of {BenchCluster.ValueBytes}-byte values on three nodes, while readers on one node follow "
            + $"the table's change feed; nodes, writers and readers share the processor. Medians of {Rounds} rounds.");
        await using var cluster = await EmbeddedBenchCluster.StartAsync(options);
        await cluster.SplitAsync(options.Ranges[0], options.Rows);
        await KvBench.LoadAsync(cluster, options.Rows);
        await using var edge = await RestEdge.StartAsync(cluster.Stores);
        Console.WriteLine();
        Console.WriteLine("| writers | readers | through | puts per second | p99 ms | CPU us for a put |");
        Console.WriteLine("|---:|---:|---|---:|---:|---:|");
        foreach (var writers in options.Clients)
        {
            var results = s_cases.Select(_ => new List<LoadResult>()).ToArray();
            for (var i = 0; i < Rounds * s_cases.Length; i++)
            {
                results[i % s_cases.Length].Add(await MeasureAsync(cluster, edge, options, writers, s_cases[i % s_cases.Length]));
            }

            foreach (var ((through, readers), rounds) in s_cases.Zip(results))
            {
                var median = rounds.OrderBy(static round => round.PerSecond).ElementAt(Rounds / 2);
                Console.WriteLine($"| {writers} | {readers} | {through} | {median.PerSecond:N0} | {median.Micros(0.99) / 1000:F2} "
                    + $"| {median.CpuMicrosPerOperation:F0} |");
            }
        }
    }

    private static async Task<LoadResult> MeasureAsync(
        BenchCluster cluster, RestEdge edge, BenchOptions options, int writers, (string Through, int Readers) feed)
    {
        using var stop = new CancellationTokenSource();
        Task[] readers = [.. Enumerable.Range(0, feed.Readers).Select(_ => Task.Run(
            () => feed.Through == "REST" ? edge.FollowAsync(stop.Token) : FollowAsync(cluster.Stores[0], stop.Token)))];
        var loop = new ClosedLoop(writers, TimeSpan.FromSeconds(options.WarmupSeconds), TimeSpan.FromSeconds(options.Seconds));
        var result = await loop.RunAsync((client, prng) => KvBench.PutAsync(cluster, client, prng.Below((long)options.Rows)));
        if (readers.FirstOrDefault(static reader => reader.IsCompleted) is { } ended)
        {
            await ended;
            throw new BenchFailedException("a change feed has ended");
        }

        await stop.CancelAsync();
        await Task.WhenAll(readers).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cluster.ThrowIfFailed();
        return result;
    }

    // A reader that falls behind would make the result look better than it is.
    private static async Task FollowAsync(IGeoStore store, CancellationToken stop)
    {
        var request = new ChangeRequest(BenchCluster.Database, BenchCluster.Table.Table, ChangeStart.Now);
        while (!stop.IsCancellationRequested)
        {
            var page = await store.ReadChangesAsync(request, RequestOptions.Default, CancellationToken.None);
            KvBench.Check(page);
            request = page.Meta.StalenessMs < 3_000
                ? request with { Start = new ChangeStart.After(page.Value!.Cursor) }
                : throw new BenchFailedException($"a reader is {page.Meta.StalenessMs} ms behind");
        }
    }
}
