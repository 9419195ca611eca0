using System.Globalization;
using OrleansGeo.Benchmarks.Peers.Clients;

namespace OrleansGeo.Benchmarks.Peers.Tpcc;

/// <summary>
/// Counts the round trips of the transactions on a running demo, in a database of its own. Each warehouse has one client, which connects
/// first in the region of the warehouse, and then in the next one.
/// </summary>
/// <param name="options">The size, and the ports.</param>
/// <param name="decks">How often each client plays the mix at each place.</param>
internal sealed class TpccOnDemo(TpccOptions options, int decks)
{
    private const string DefaultDatabase = "postgres";

    private readonly string _database = $"tpcc_{Environment.ProcessId}";

    public async Task RunAsync(TextWriter output, CancellationToken cancellation)
    {
        var regions = await FindRegionsAsync(cancellation);

        // An interrupted run must still drop its database.
        await using var admin = await CountingSession.OpenAsync(AddressOf(0, DefaultDatabase), CancellationToken.None);
        await admin.QueryAsync($"CREATE DATABASE {_database} PRIMARY REGION \"{regions[0]}\" "
            + $"REGIONS {string.Join(", ", regions.Select(static region => $"\"{region}\""))}");
        try
        {
            await MeasureAsync(output, regions, cancellation);
        }
        finally
        {
            await admin.QueryAsync($"DROP DATABASE {_database} WITH (FORCE)");
        }
    }

    private static void WriteRows(TextWriter output, string place, List<TpccSample> all)
    {
        foreach (var kind in all.Where(static one => one.Cost.IsCommitted).GroupBy(static one => one.Kind).OrderBy(static one => one.Key))
        {
            output.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"| {kind.Key} | {place} | {kind.Count()} | {kind.Average(static one => one.Cost.Exchanges):F1} "
                + $"| {Rounds.Middle(kind, static one => one.Cost.RoundTrips).Cost.RoundTrips} "
                + $"| {kind.Average(static one => one.Cost.RoundTrips):F1} | {Rounds.Middle(kind, static one => one.Ms).Ms:F0} "
                + $"| {kind.Average(static one => one.Cost.Retries):F2} |"));
        }
    }

    private string AddressOf(int region, string database) =>
        $"Host=127.0.0.1;Port={options.DemoPorts[region % options.DemoPorts.Length]};Username=bench;Database={database}";

    private async Task<ImmutableArray<string>> FindRegionsAsync(CancellationToken cancellation)
    {
        var regions = new List<string>();
        for (var i = 0; i < options.DemoPorts.Length; i++)
        {
            await using var session = await CountingSession.OpenAsync(AddressOf(i, DefaultDatabase), cancellation);
            regions.Add((string)(await session.RowAsync("SELECT gateway_region()"))[0]);
        }

        return regions.Distinct(StringComparer.Ordinal).Count() == regions.Count
            ? [.. regions]
            : throw new BenchFailedException($"--tpcc-demo needs one port of each region, but these are in {string.Join(", ", regions)}");
    }

    private async Task MeasureAsync(TextWriter output, ImmutableArray<string> regions, CancellationToken cancellation)
    {
        await using var session = await CountingSession.OpenAsync(AddressOf(0, _database), cancellation);
        await new TpccLoader(session, options).LoadAsync(regions);
        var clients = new TpccClients(options);
        var (home, afar) = (await RunClientsAsync(distance: 0), await RunClientsAsync(distance: 1));
        await new TpccConsistency(options, clients.All).CheckAsync(session, "the demo");

        await output.WriteLineAsync(
            $"| derived from TPC-C, {options.Warehouses} warehouses in {regions.Length} regions, {options.IsolationName} | from "
            + "| committed | statements | round trips, median | average | p50 ms | retries each |", cancellation);
        await output.WriteLineAsync("|---|---|---:|---:|---:|---:|---:|---:|", cancellation);
        WriteRows(output, "home", home);
        WriteRows(output, "afar", afar);

        Task<List<TpccSample>> RunClientsAsync(int distance) => clients.RunAsync(
            options.Warehouses, warehouse => AddressOf(TpccSchema.RegionOf(warehouse, regions.Length) + distance, _database),
            (done, _) => done < decks * TpccClients.Deck.Length, cancellation);
    }
}
