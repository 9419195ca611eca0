using System.Diagnostics;
using OrleansGeo.Benchmarks.Peers.Servers;

namespace OrleansGeo.Benchmarks.Peers.Tpch;

/// <summary>Measures OrleansGeo and PostgreSQL with the same data and queries, which are derived from TPC-H.</summary>
internal sealed class TpchComparison(TpchOptions options)
{
    /// <summary>The word of <c>--only</c> for this load.</summary>
    public const string Name = "tpch";

    private static readonly TimeSpan s_putPause = TimeSpan.FromMilliseconds(20);

    public TpchReport Report { get; } = new(options);

    /// <summary>Creates and fills the tables, and measures one round.</summary>
    public async Task MeasureAsync(string system, PeerServers servers, CancellationToken cancellation)
    {
        await using var session = await TpchSession.OpenAsync(servers.SqlConnection, cancellation);
        await using var writer = await TpchSession.OpenAsync(servers.SqlConnection, cancellation);
        var clock = Stopwatch.StartNew();
        await session.LoadAsync(options);
        var round = new TpchRound(system, clock.Elapsed.TotalSeconds);
        await writer.ExecuteAsync("CREATE TABLE beside (k int PRIMARY KEY, n int)");
        await session.ExecuteAsync("SET statement_timeout = '10min'");
        if (system == PeerInterface.PostgreSql)
        {
            await session.ExecuteAsync("VACUUM");
        }

        foreach (var table in new TpchData(options).Tables)
        {
            await servers.LeadOnFirstAsync(table.Name, cancellation);
        }

        await new ProcessTimes(servers.Processes).WaitForRestAsync(cancellation);
        await RunAsync(session, writer, servers, new(system, LoadSeconds: 0));
        for (var run = 0; run < options.Runs; run++)
        {
            await RunAsync(session, writer, servers, round);
        }

        Report.Add(round);
    }

    private static async Task PutUntilAsync(Task end, TpchSession writer, PeerServers servers, TpchRound round)
    {
        for (var count = 0; !end.IsCompleted; count++)
        {
            var start = Stopwatch.GetTimestamp();
            await writer.ExecuteAsync($"INSERT INTO beside VALUES ({count % 100}, {count}) ON CONFLICT (k) DO UPDATE SET n = excluded.n");
            round.PutMs.Add(Stopwatch.GetElapsedTime(start).TotalMilliseconds);
            if (round.System == PeerInterface.OrleansGeo)
            {
                round.PeakBytes = Math.Max(round.PeakBytes, servers.Processes.Max(ProcessMemory.ResidentBytes) ?? 0);
            }

            await Task.WhenAny(end, Task.Delay(s_putPause));
        }
    }

    private async Task RunAsync(TpchSession session, TpchSession writer, PeerServers servers, TpchRound round)
    {
        var queries = QueryAllAsync();
        await Task.WhenAll(queries, PutUntilAsync(queries, writer, servers, round));

        async Task QueryAllAsync()
        {
            foreach (var (index, text) in TpchScripts.Queries(options).Index())
            {
                round.Answers.Add((index + 1, await session.QueryAsync(text)));
            }
        }
    }
}
