using System.Diagnostics;
using System.Globalization;
using OrleansGeo.Benchmarks.Peers.Clients;
using OrleansGeo.Benchmarks.Peers.Servers;

namespace OrleansGeo.Benchmarks.Peers.Tpcc;

/// <summary>Measures OrleansGeo and PostgreSQL with the same statements, which are derived from TPC-C.</summary>
internal sealed class TpccComparison(BenchOptions bench, TpccOptions options)
{
    /// <summary>The word of <c>--only</c> for this load.</summary>
    public const string Name = "tpcc";

    private readonly List<(string System, double Seconds)> _loads = [];
    private readonly List<Result> _results = [];

    /// <summary>Creates and fills the tables, measures one round, and checks the consistency conditions.</summary>
    public async Task MeasureAsync(string system, PeerServers servers, CancellationToken cancellation)
    {
        await using var session = await CountingSession.OpenAsync(servers.SqlConnection, cancellation);
        var clock = Stopwatch.StartNew();
        await new TpccLoader(session, options).LoadAsync(regions: []);
        _loads.Add((system, clock.Elapsed.TotalSeconds));
        foreach (var table in TpccSchema.Tables)
        {
            await servers.LeadOnFirstAsync(table.Name, cancellation);
        }

        var clients = new TpccClients(system == PeerInterface.OrleansGeo ? options : options with { IsOptimistic = false });
        var (from, to) = (TimeSpan.FromSeconds(bench.WarmupSeconds), TimeSpan.FromSeconds(bench.WarmupSeconds + bench.Seconds));
        foreach (var count in bench.Clients)
        {
            var samples = await clients.RunAsync(count, _ => servers.SqlConnection, (_, now) => now < to, cancellation);
            _results.Add(new(count, system, samples.FindAll(one => one.EndedAt >= from && one.EndedAt < to)));
        }

        await new TpccConsistency(options, clients.All).CheckAsync(session, system);
    }

    /// <summary>Writes the median rounds as a markdown table, if there are any.</summary>
    public void Write(TextWriter output)
    {
        if (_results.Count == 0)
        {
            return;
        }

        output.WriteLine();
        output.WriteLine(
            $"| derived from TPC-C, {options.Warehouses} warehouses at {options.Percent}%, {options.IsolationName} | clients | system "
            + "| per second | p50 ms | retries each | × PostgreSQL |");
        output.WriteLine("|---|---:|---|---:|---:|---:|---:|");
        foreach (var load in _results.GroupBy(static one => one.Clients))
        {
            var medians = load.GroupBy(static one => one.System)
                .Select(static rounds => Rounds.Middle(rounds, static one => one.Samples.Count)).ToList();
            WriteRows(output, medians, "all", static _ => true);
            foreach (var kind in Enum.GetValues<TpccKind>())
            {
                WriteRows(output, medians, $"{kind}", one => one.Kind == kind);
            }
        }

        output.WriteLine();
        foreach (var rounds in _loads.GroupBy(static one => one.System, static one => one.Seconds))
        {
            output.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"{rounds.Key} loaded the tables in {Rounds.Middle(rounds, static seconds => seconds):F1} s, and stayed consistent."));
        }
    }

    private void WriteRows(TextWriter output, List<Result> systems, string name, Predicate<TpccSample> counts)
    {
        var postgres = systems.Find(static one => one.System == PeerInterface.PostgreSql)?.Samples.FindAll(counts).Count;
        foreach (var (clients, system, all) in systems)
        {
            var samples = all.FindAll(counts);
            var ms = samples.Count == 0 ? default(double?) : Rounds.Middle(samples, static one => one.Ms).Ms;
            output.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"| {name} | {clients} | {system} | {(double)samples.Count / bench.Seconds:N1} | {ms:F1} "
                + $"| {samples.Average(static one => (int?)one.Cost.Retries):F2} "
                + $"| {(postgres > 0 ? (double)samples.Count / postgres : null):F2} |"));
        }
    }

    private sealed record Result(int Clients, string System, List<TpccSample> Samples);
}
