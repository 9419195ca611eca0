using System.Globalization;
using OrleansGeo.Benchmarks.Peers.Clients;
using OrleansGeo.Benchmarks.Peers.Pgbench;
using OrleansGeo.Benchmarks.Peers.Servers;
using OrleansGeo.Benchmarks.Peers.Tpcc;
using OrleansGeo.Benchmarks.Peers.Tpch;

namespace OrleansGeo.Benchmarks.Peers;

/// <summary>Measures the systems in turns, and prints a table when all rounds have succeeded.</summary>
internal static class PeerBench
{
    public static async Task RunAsync(PeerOptions options, CancellationToken cancellation)
    {
        using var folder = new BenchFolder(options.Bench.Folder);
        Directory.CreateDirectory(folder.Path);
        var sync = DiskSync.Measure(folder.Path);
        var (results, imports) = (new PeerResults(), new ImportBench(options.ImportRows));
        var (sql, pgbench) = (new SqlBench(options.Bench, options.ImportRows), new PgbenchComparison(options.Bench, options.Pgbench));
        var (tpcc, tpch) = (new TpccComparison(options.Bench, options.Tpcc), new TpchComparison(options.Tpch));
        var versions = new SortedSet<string>(StringComparer.OrdinalIgnoreCase);
        for (var round = 1; round <= options.Rounds; round++)
        {
            foreach (var system in options.Interfaces.GroupBy(static one => (one.System, one.HasTls)))
            {
                var data = Path.Combine(folder.Path, $"{system.Key.System}{(system.Key.HasTls ? "-tls" : "")}-{round}");
                Directory.CreateDirectory(data);
                using (var servers = await PeerServers.StartAsync(system.First(), options.Silo, data, cancellation))
                {
                    versions.Add($"{system.Key.System} {servers.Version}");
                    foreach (var one in system.Where(_ => !options.Loads.IsEmpty))
                    {
                        await Console.Error.WriteLineAsync($"round {round} of {options.Rounds}: {one}", cancellation);
                        var job = new ClientJob(
                            one.Word, servers.AddressesOf(one), servers.Processes, options.Loads, options.Bench, servers.ClientCertificate)
                        {
                            Silos = servers.Silos,
                        };
                        results.Add(one, await ClientProcess.RunAsync(job, cancellation));
                    }

                    await MeasureIfAsync(options.Imports, "import into", one => imports.MeasureAsync(one, servers, cancellation));
                    await MeasureIfAsync(options.Sql, "SQL on", one => sql.MeasureAsync(one, servers, cancellation));
                    await MeasureIfAsync(options.RunsPgbench, "pgbench on", one => pgbench.MeasureAsync(one.System, servers, cancellation));
                    await MeasureIfAsync(options.RunsTpcc, "tpcc on", one => tpcc.MeasureAsync(one.System, servers, cancellation));
                    await MeasureIfAsync(options.RunsTpch, "tpch on", one => tpch.MeasureAsync(one.System, servers, cancellation));
                }

                Directory.Delete(data, true);

                async Task MeasureIfAsync(bool isChosen, string what, Func<PeerInterface, Task> measure)
                {
                    foreach (var one in system.Where(one => isChosen && ImportBench.RunsOn(one)))
                    {
                        await Console.Error.WriteLineAsync($"round {round} of {options.Rounds}: {what} {one.System}", cancellation);
                        await measure(one);
                    }
                }
            }
        }

        WriteTitle(options, versions, sync);
        if (!options.Loads.IsEmpty)
        {
            PeerReport.Write(results.Rows, Console.Out);
        }

        imports.Write(Console.Out);
        sql.Write(Console.Out);
        pgbench.Write(Console.Out);
        tpcc.Write(Console.Out);
        tpch.Report.Write(Console.Out);
        if (options.Plot is { } plot && !options.Loads.IsEmpty)
        {
            PeerChart.Create(results.Rows).Save(plot);
        }
    }

    private static void WriteTitle(PeerOptions options, SortedSet<string> versions, (TimeSpan Median, TimeSpan P99) sync)
    {
        var rounds = options.Rounds == 1 ? "One round." : $"Medians of {options.Rounds} rounds, the systems in turns.";
        Report.Title("peers", options.Bench, string.Create(
            CultureInfo.InvariantCulture,
            $"{string.Join(", ", versions)}; three servers each, every commit synced by a majority. {options.Bench.Rows:N0} rows with "
            + $"{BenchCluster.ValueBytes}-byte values. The disk syncs in {sync.Median.TotalMilliseconds:F2} ms (p99 "
            + $"{sync.P99.TotalMilliseconds:F2} ms). {rounds}"));
    }
}
