using System.Diagnostics;
using System.Globalization;
using OrleansGeo.Benchmarks.Peers.Servers;

namespace OrleansGeo.Benchmarks.Peers.Pgbench;

/// <summary>Measures OrleansGeo and PostgreSQL with the same calls of pgbench.</summary>
internal sealed class PgbenchComparison(BenchOptions bench, PgbenchOptions options)
{
    /// <summary>The word of <c>--only</c> for these loads.</summary>
    public const string Name = "pgbench";

    private static readonly string[] s_tables = ["pgbench_accounts", "pgbench_tellers", "pgbench_branches", "pgbench_history"];

    private readonly List<(string System, double FirstSeconds, double SecondSeconds)> _initializations = [];
    private readonly List<Result> _results = [];

    /// <summary>Creates and fills the tables, measures one round, and checks the sums.</summary>
    public async Task MeasureAsync(string system, PeerServers servers, CancellationToken cancellation)
    {
        var (program, cpu) = (new PgbenchProgram(servers.SqlConnection), new ProcessTimes(servers.Processes));
        _initializations.Add((system, await InitializeAsync(), await InitializeAsync()));
        foreach (var table in s_tables)
        {
            await servers.LeadOnFirstAsync(table, cancellation);
        }

        var written = 0L;
        foreach (var script in options.Scripts)
        {
            foreach (var clients in bench.Clients)
            {
                if (bench.WarmupSeconds > 0)
                {
                    await RunAsync(script, clients, bench.WarmupSeconds);
                }

                var (before, first) = (cpu.Total(), await MeasureFirstAsync(servers));
                var run = await RunAsync(script, clients, bench.Seconds);
                var (cpuMicros, last) = ((cpu.Total() - before).TotalMicroseconds, await MeasureFirstAsync(servers));
                var shares = last?.Threads.SharesSince(first!.Value.Threads, last.Value.Process - first.Value.Process);
                _results.Add(new(script, clients, system, run, cpuMicros / Math.Max(1, run.Transactions), shares));
            }
        }

        (await PgbenchTotals.ReadAsync(servers.SqlConnection, cancellation)).Check(system, written);

        async Task<double> InitializeAsync()
        {
            var clock = Stopwatch.StartNew();
            await program.RunAsync(["-i", "-q", "-s", $"{options.Scale}"], cancellation);
            return clock.Elapsed.TotalSeconds;
        }

        // Without -n, each run would empty the history.
        async Task<PgbenchRun> RunAsync(string script, int clients, int seconds)
        {
            var run = PgbenchRun.Parse(await program.RunAsync(
                ["-n", "-b", script, "-M", options.Mode, "-c", $"{clients}", "-T", $"{seconds}"], cancellation));
            written += script == PgbenchOptions.TpcB ? run.Transactions : 0;
            return run;
        }
    }

    /// <summary>Writes the medians as a markdown table, if there are any.</summary>
    public void Write(TextWriter output)
    {
        if (_results.Count == 0)
        {
            return;
        }

        output.WriteLine();
        output.WriteLine(
            $"| pgbench -s {options.Scale} -M {options.Mode} | clients | system | per second | average ms | server CPU us each "
            + "| × PostgreSQL | on the node's thread | on the gateway's |");
        output.WriteLine("|---|---:|---|---:|---:|---:|---:|---:|---:|");
        foreach (var load in _results.GroupBy(static one => (one.Script, one.Clients)))
        {
            var medians = load.GroupBy(static one => one.System)
                .Select(static rounds => Rounds.Middle(rounds, static one => one.Run.PerSecond)).ToList();
            var postgres = medians.Find(static one => one.System == PeerInterface.PostgreSql);
            foreach (var (script, clients, system, run, cpuMicros, shares) in medians)
            {
                output.WriteLine(string.Create(
                    CultureInfo.InvariantCulture,
                    $"| {script} | {clients} | {system} | {run.PerSecond:N0} | {run.AverageMs:F2} | {cpuMicros:N0} "
                    + $"| {run.PerSecond / postgres?.Run.PerSecond:F2} | {shares?.Node:0%} | {shares?.Gateway:0%} |"));
            }
        }

        output.WriteLine();
        foreach (var rounds in _initializations.GroupBy(static one => one.System))
        {
            output.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"pgbench -i took {Rounds.Middle(rounds, static one => one.FirstSeconds).FirstSeconds:F1} s on {rounds.Key}, and "
                + $"{Rounds.Middle(rounds, static one => one.SecondSeconds).SecondSeconds:F1} s when it was repeated."));
        }
    }

    // The processor time of the silo to which the clients connect, and of its two threads; null for other servers.
    private static async Task<(NodeThreads Threads, TimeSpan Process)?> MeasureFirstAsync(PeerServers servers) =>
        servers.Silos is [var first, ..] ? (await NodeThreads.ReadAsync([first]), new ProcessTimes([servers.Processes[0]]).Total()) : null;

    private sealed record Result(string Script, int Clients, string System, PgbenchRun Run, double CpuMicros, NodeThreads? Shares);
}
