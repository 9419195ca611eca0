using System.Diagnostics;
using OrleansGeo.Ranges;
using OrleansGeo.Storage;
using OrleansGeo.Storage.RocksDb;
using OrleansGeo.Transactions;

namespace OrleansGeo.Benchmarks.Peers.Silos;

/// <summary>Measures how a silo catches up with a range that cannot split: the history of one row.</summary>
internal static class CatchUpBench
{
    private const int ValueBytes = 100_000;
    private const int Values = 64;
    private const double Mebibyte = 1 << 20;

    /// <summary>Returns false if the silo has not caught up.</summary>
    public static async Task<bool> RunAsync(SiloBenchOptions options, CancellationToken cancellation)
    {
        Console.WriteLine($"## bench catch-up\n\nThree silos with a heap of {options.MemoryMb / 2} MiB each. One row is written "
            + $"{options.Writes} times with 100 kB while a silo is down.");
        Report.FigureHead();
        using var folder = new BenchFolder(options.Dir);
        bool hasCaughtUp;
        using (var cluster = new SiloCluster(folder.Path, options.Silo, options.MemoryMb))
        {
            await cluster.StartAsync(cancellation);
            cluster.Silos[^1].Kill();
            await WriteAsync(cluster.Silos[0].Client.Store, options.Writes, cancellation);
            hasCaughtUp = await MeasureAsync(cluster, options.Seconds, cancellation);
        }

        if (options.Silo is null)
        {
            MeasureStorage(Path.Combine(folder.Path, "storage"), options.Writes);
        }

        return hasCaughtUp;
    }

    private static async Task WriteAsync(IGeoStore store, int writes, CancellationToken cancellation)
    {
        var values = RandomValues();
        await Parallel.ForAsync(0, writes, new ParallelOptions { MaxDegreeOfParallelism = 4, CancellationToken = cancellation },
            async (i, token) => SiloCluster.Of(
                await store.WriteRowAsync(BenchCluster.Table, KvBench.PutOf(1, values[i % Values], i), SiloCluster.Patient, token)));
    }

    private static async Task<bool> MeasureAsync(SiloCluster cluster, int seconds, CancellationToken cancellation)
    {
        var ranges = await cluster.Silos[0].Client.Store.ListRangesAsync(BenchCluster.Table, SiloCluster.Patient, cancellation);
        var range = SiloCluster.Of(ranges).Items.MaxBy(static range => range.SizeBytes)!;
        var (sender, receiver) = (cluster.Silos.Single(silo => silo.Name == range.Leaseholder), cluster.Silos[^1]);
        var (before, clock) = (sender.ResidentBytes() ?? 0, Stopwatch.StartNew());
        var (senderPeak, receiverPeak, hasCaughtUp) = (before, 0L, false);
        cluster.Start(receiver);
        for (var step = 1; !hasCaughtUp && clock.Elapsed.TotalSeconds < seconds; step++)
        {
            await Task.Delay(20, cancellation);
            senderPeak = Math.Max(senderPeak, sender.ResidentBytes() ?? 0);
            if (receiver.ResidentBytes() is not { } resident)
            {
                Console.Error.WriteLine($"{receiver.Name} has ended:\n{receiver.LogTail}");
                break;
            }

            receiverPeak = Math.Max(receiverPeak, resident);
            hasCaughtUp = step % 10 == 0 && await receiver.MetricAsync("orleansgeo_snapshot_applied_total", "", cancellation) > 0
                && await sender.MetricAsync("orleansgeo_peer_entries_behind", $"peer=\"{receiver.Name}\"", cancellation) == 0;
        }

        Report.Figure(
            hasCaughtUp ? "time from its start until it has caught up" : "not caught up after", clock.Elapsed.TotalSeconds, "s");
        Report.Figure("peak memory of the receiver", receiverPeak / Mebibyte, "MiB");
        Report.Figure("memory of the sender before", before / Mebibyte, "MiB");
        Report.Figure("peak memory of the sender", senderPeak / Mebibyte, "MiB");
        if (await receiver.MetricAsync("orleansgeo_node_turn_longest_seconds", "", cancellation) is { } turn)
        {
            Report.Figure("longest turn of the receiver, its start included", turn * 1000, "ms");
        }

        return hasCaughtUp;
    }

    // The steps of an installation and of a removal that run on the node's thread, without the rest of a node.
    private static void MeasureStorage(string folder, int writes)
    {
        using var engine = NodeStorage.Open(folder);
        var values = RandomValues();
        var removals = new List<WriteBatch>();

        // The first installation also loads and compiles its code.
        foreach (var (pairs, bytes) in new[] { (10, ValueBytes), (writes, ValueBytes), (1_000_000, 50) })
        {
            byte[] start = [MvccKey.Prefix, (byte)removals.Count], end = [MvccKey.Prefix, (byte)(removals.Count + 1)];
            using var writer = engine.CreateRun(start, end);
            for (var i = 0; i < pairs; i++)
            {
                writer.Add([([.. start, (byte)(i >> 24), (byte)(i >> 16), (byte)(i >> 8), (byte)i], values[i % Values][..bytes])]);
            }

            var (run, batch) = (writer.Finish(), new WriteBatch());
            SpinWait.SpinUntil(() => engine.PrepareFor(run));
            batch.Replace(run);
            Report.Figure($"storage alone: write that installs {pairs} pairs of {bytes} bytes", TimeMs(engine, batch), "ms");
            batch.DeleteRange(start, end);
            removals.Add(batch);
        }

        Report.Figure("longest write that removes one of these", removals.Max(batch => TimeMs(engine, batch)), "ms");
    }

    private static double TimeMs(RocksDbEngine engine, WriteBatch batch)
    {
        var began = Stopwatch.GetTimestamp();
        engine.Write(batch);
        batch.Clear();
        return Stopwatch.GetElapsedTime(began).TotalMilliseconds;
    }

    // Storage compresses each of these values alone, and gains nothing.
    private static byte[][] RandomValues() => [.. Enumerable.Range(0, Values).Select(static seed =>
    {
        var value = new byte[ValueBytes];
        new Prng((ulong)seed).Fill(value);
        return value;
    })];
}
