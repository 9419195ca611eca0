using System.Diagnostics;

namespace OrleansGeo.Benchmarks;

/// <summary>Measures tables that are large or old: counts beside puts, and the first row of a queue.</summary>
internal static class AgedBench
{
    private const int BatchRows = 1_000;
    private const int RangeRows = 250_000;
    private const int Kinds = 10;
    private const int Repeats = 200;
    private const int SlowMs = 100;
    private static readonly RequestOptions s_patient = new(TimeSpan.FromMinutes(1));
    private static readonly ScanRequest s_first = new([], null, null, [], false, 1, null);
    private static readonly TableRef s_other = BenchCluster.Table with { Table = "other" };

    public static async Task RunAsync(BenchOptions options)
    {
        Report.Title("aged", options, $"Three nodes in one process, and a table of {options.Rows:N0} rows.");
        Report.FigureHead();
        await using var cluster = await EmbeddedBenchCluster.StartAsync(options);
        await cluster.SplitAsync(Math.Max(1, options.Rows / RangeRows), options.Rows);
        var spec = BenchCluster.SpecOf(new TableLocality.Regional()) with { Name = s_other.Table };
        Ok(await cluster.Stores[0].CreateTableAsync(BenchCluster.Database, spec, s_patient, default));
        await WriteAsync(cluster, 0, options.Rows, PutOf);
        await MeasureCountsAsync(cluster, options);

        // The queue keeps a quarter of its rows at each end of the deleted ones.
        var (from, to) = (options.Rows / 4, options.Rows / 4 * 3);
        var (forward, backward) =
            (s_first with { From = [Datum.FromInt64(from)] }, s_first with { To = [Datum.FromInt64(to)], Descending = true });
        Report.Figure("first row, before any was deleted, p50", Median(await RepeatAsync(cluster, forward, from)), "ms");
        await WriteAsync(cluster, from, to, static key => new(WriteKind.Delete, [Datum.FromInt64(key)], [], Precondition.None));

        // Each replica steps over the deleted rows once. A long scan changes from the leaseholders to local replicas on its way.
        var times = await RepeatAsync(cluster, forward, to);
        Report.Figure($"first row after {to - from:N0} deleted ones, first scan", times[0], "ms");
        Report.Figure($"scans of {Repeats} that took more than {SlowMs} ms", times.Count(static ms => ms > SlowMs), "");
        Report.Figure("the same row, p50", Median(times), "ms");
        Report.Figure("the same in descending order, p50", Median(await RepeatAsync(cluster, backward, from - 1)), "ms");
        cluster.ThrowIfFailed();
    }

    private static async Task MeasureCountsAsync(EmbeddedBenchCluster cluster, BenchOptions options)
    {
        var load = new OpenLoop(options.Rate, TimeSpan.FromSeconds(options.WarmupSeconds), TimeSpan.FromSeconds(options.Seconds));
        var failed = 0;
        Report.Figure("put to another table, alone, p99", (await load.RunAsync(PutAsync)).Micros(0.99) / 1000, "ms");
        var terms = await cluster.TermsAsync();
        var (puts, counts) = (load.RunAsync(PutAsync), new List<double>());
        do
        {
            counts.Add(await Task.Run(() => CountMsAsync(cluster, options.Rows / Kinds)));
        }
        while (!puts.IsCompleted);
        Report.Figure("count with a condition, p50", Median(counts), "ms");
        Report.Figure("put to another table beside the counts, p99", (await puts).Micros(0.99) / 1000, "ms");
        Report.Figure("failed puts", failed, "");
        Report.Figure("elections", await cluster.TermsAsync() - terms, "");

        async Task PutAsync(int number, Prng prng)
        {
            var written = await cluster.Stores[number % 3].WriteRowAsync(s_other, PutOf(prng.Below(10_000)), s_patient, default);
            Interlocked.Add(ref failed, written.IsOk ? 0 : 1);
        }
    }

    private static async Task<double> CountMsAsync(BenchCluster cluster, long expected)
    {
        var (began, count) = (Stopwatch.GetTimestamp(), new RowCount(0, null));
        var scan = s_first with { Limit = GeoLimits.PageRowsMax, Where = [new("n", ScanOperator.Equal, Datum.FromInt64(Kinds - 1))] };
        do
        {
            count = Ok(await cluster.Stores[0].CountRowsAsync(
                BenchCluster.Table, scan with { PageToken = count.Next }, ReadBound.Strong, s_patient, default));
        }
        while (count.Next is not null);
        return count.Rows == expected
            ? Stopwatch.GetElapsedTime(began).TotalMilliseconds
            : throw new BenchFailedException($"{count.Rows} rows were counted instead of {expected}");
    }

    private static double Median(List<double> times) => times.Order().ElementAt(times.Count / 2);

    private static async Task<List<double>> RepeatAsync(BenchCluster cluster, ScanRequest scan, long expected)
    {
        var times = new List<double>();
        while (times.Count < Repeats)
        {
            times.Add(await TimeMsAsync(cluster, scan, expected));
        }

        return times;
    }

    private static async Task<double> TimeMsAsync(BenchCluster cluster, ScanRequest scan, long expected)
    {
        var began = Stopwatch.GetTimestamp();
        var page = Ok(await cluster.Stores[0].ScanAsync(BenchCluster.Table, scan, ReadBound.Strong, s_patient, default));
        return page.Rows is [{ Key: [var key] }] && key.AsInt64() == expected
            ? Stopwatch.GetElapsedTime(began).TotalMilliseconds
            : throw new BenchFailedException($"the first row was not {expected}");
    }

    private static RowWrite PutOf(long key) => new(
        WriteKind.Put, [Datum.FromInt64(key)], [new("v", Datum.FromBytes(new byte[64])), new("n", Datum.FromInt64(key % Kinds))],
        Precondition.None);

    // A transaction in one range is one log entry, so this is the fastest way to write many rows.
    private static Task WriteAsync(BenchCluster cluster, int from, int to, Func<long, RowWrite> writeOf) => Parallel.ForEachAsync(
        Enumerable.Range(from, to - from).Chunk(BatchRows), new ParallelOptions { MaxDegreeOfParallelism = 4 },
        async (keys, cancellation) =>
        {
            var writes = keys.Select(key => new TransactionWrite(BenchCluster.Table.Table, writeOf(key)));
            var request = new TransactionRequest(TransactionIsolation.Serializable, [], [], [.. writes]);
            Ok(await cluster.Stores[0].TransactAsync(BenchCluster.Database, request, s_patient, cancellation));
        });

    private static T Ok<T>(GeoResult<T> result)
        where T : class => result.Value ?? throw new BenchFailedException($"a request failed: {result.Error}");
}
