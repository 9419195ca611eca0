using System.Diagnostics;

namespace OrleansGeo.Demo;

/// <summary>
/// Loads ISO 3166 through REST from three regions concurrently. Then reads every row back in another region than the one that wrote it.
/// </summary>
internal static class IsoLoad
{
    private const string Database = "/v1/databases/world";
    private const int BatchRows = 50;
    private const int BatchesAtOnce = 4;
    private const int ReadsAtOnce = 24;

    /// <summary>Loads and verifies all rows. Returns true if every row was read as it was written.</summary>
    public static async Task<bool> RunAsync(DemoHost host, DemoOutput output, CancellationToken stop)
    {
        var rows = IsoRows.Read();
        using var client = new DemoClient();
        await client.CreateDatabaseAsync(host.Url, "world", host.Cluster.Regions, "region", stop);
        foreach (var (_, body) in IsoRows.Tables)
        {
            await client.CreateAsync(host.Url, Database + "/tables", body, stop);
        }

        var nodes = host.Cluster.Regions
            .Select(region => host.Cluster.Nodes.First(node => node.IsUp && node.Record.Region == region)).ToArray();

        // The position of a row determines the region that writes it, so that another region can read it.
        var shares = nodes.Select((_, i) => rows.Where((_, at) => at % nodes.Length == i).ToImmutableArray()).ToArray();
        var began = Stopwatch.GetTimestamp();
        await output.ProgressAsync(
            "writing from three regions", rows.Length,
            done => Task.WhenAll(nodes.Select((node, i) => WriteAsync(client, node, shares[i], done, stop))));
        PrintRate(output, "written", rows.Length, began);

        began = Stopwatch.GetTimestamp();
        var mismatches = 0;
        await output.ProgressAsync(
            "reading each row back in another region", rows.Length,
            done => Task.WhenAll(nodes.Select((_, i) => VerifyAsync(
                client, nodes[(i + 1) % nodes.Length], shares[i], done, row =>
                {
                    Interlocked.Increment(ref mismatches);
                    output.Line($"  differs from what was written: {row.Table} {row.Path}");
                },
                stop))));
        PrintRate(output, "read back", rows.Length, began);
        output.Line($"{mismatches} mismatches.");
        return mismatches == 0;
    }

    private static Task WriteAsync(DemoClient client, DemoNode node, ImmutableArray<IsoRow> rows, Action<int> done, CancellationToken stop)
    {
        var batches = rows.GroupBy(row => row.Table).SelectMany(table => table.Chunk(BatchRows));
        var options = new ParallelOptions { MaxDegreeOfParallelism = BatchesAtOnce, CancellationToken = stop };
        return Parallel.ForEachAsync(batches, options, async (batch, cancellation) =>
        {
            var writes = batch.Select(static row => new DemoRow(row.Key, row.Columns));
            await client.WriteRowsAsync(node.Address, $"{Database}/tables/{batch[0].Table}", writes, cancellation);
            done(batch.Length);
        });
    }

    private static Task VerifyAsync(
        DemoClient client, DemoNode node, ImmutableArray<IsoRow> rows, Action<int> done, Action<IsoRow> mismatch, CancellationToken stop)
    {
        var options = new ParallelOptions { MaxDegreeOfParallelism = ReadsAtOnce, CancellationToken = stop };
        return Parallel.ForEachAsync(rows, options, async (row, cancellation) =>
        {
            var path = $"{Database}/tables/{row.Table}/rows/{row.Path}";
            if (await client.FindAsync(node.Address, path, cancellation) is not { } reply || !row.Matches(reply.Json))
            {
                mismatch(row);
            }

            done(1);
        });
    }

    private static void PrintRate(DemoOutput output, string what, int rows, long began)
    {
        var seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        output.Line($"{rows} rows {what} in {seconds:F1} s, {rows / seconds:F0} rows/s.");
    }
}
