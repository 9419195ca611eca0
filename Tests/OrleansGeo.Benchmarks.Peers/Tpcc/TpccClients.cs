using System.Diagnostics;
using OrleansGeo.Benchmarks.Peers.Clients;

namespace OrleansGeo.Benchmarks.Peers.Tpcc;

/// <summary>A transaction that has ended.</summary>
/// <param name="Kind">Its kind.</param>
/// <param name="Cost">Its work.</param>
/// <param name="Ms">Its duration, with all attempts.</param>
/// <param name="EndedAt">The time of its end, since the clients began.</param>
internal sealed record TpccSample(TpccKind Kind, TransactionCost Cost, double Ms, TimeSpan EndedAt);

/// <summary>Runs clients without pauses. They take the warehouses in turns, and each draws its transactions from a shuffled deck.</summary>
internal sealed class TpccClients(TpccOptions options)
{
    private ulong _lastSeed = 1;

    /// <summary>The mix of TPC-C: ten new orders, ten payments, and one of each other kind.</summary>
    public static ImmutableArray<TpccKind> Deck { get; } =
    [
        .. Enumerable.Repeat(TpccKind.NewOrder, 10), .. Enumerable.Repeat(TpccKind.Payment, 10), TpccKind.OrderStatus, TpccKind.Delivery,
        TpccKind.StockLevel,
    ];

    /// <summary>The transactions of all runs so far.</summary>
    public List<TpccSample> All { get; } = [];

    /// <summary>Runs clients, and returns their transactions.</summary>
    /// <param name="count">The number of clients.</param>
    /// <param name="addressOf">Returns the connection string for the clients of a warehouse.</param>
    /// <param name="continues">Tells if a client begins another transaction, after so many and at this time.</param>
    /// <param name="cancellation">Interrupts the run.</param>
    public async Task<List<TpccSample>> RunAsync(
        int count, Func<int, string> addressOf, Func<int, TimeSpan, bool> continues, CancellationToken cancellation)
    {
        var clock = Stopwatch.StartNew();
        var clients = await Task.WhenAll(Enumerable.Range(0, count).Select(i => RunClientAsync(1 + (i % options.Warehouses), ++_lastSeed)));
        List<TpccSample> samples = [.. clients.SelectMany(static client => client)];
        All.AddRange(samples);
        return samples;

        async Task<List<TpccSample>> RunClientAsync(int warehouse, ulong seed)
        {
            await using var session = await CountingSession.OpenAsync(addressOf(warehouse), cancellation);
            if (options.IsOptimistic)
            {
                await BecomeOptimisticAsync(session);
            }

            var (random, own) = (new TpccRandom(options, seed), new List<TpccSample>());
            var (terminal, deck) = (new TpccTerminal(session, options, warehouse, random), Array.Empty<TpccKind>());
            while (continues(own.Count, clock.Elapsed))
            {
                deck = own.Count % Deck.Length == 0 ? random.Shuffled(Deck) : deck;
                var (kind, began) = (deck[own.Count % Deck.Length], clock.Elapsed);
                var cost = await terminal.RunAsync(kind);
                own.Add(new(kind, cost, (clock.Elapsed - began).TotalMilliseconds, clock.Elapsed));
            }

            return own;
        }
    }

    // Optimistic transactions read an older state, which may lack the end of the load. But it includes what their connection has read.
    private async Task BecomeOptimisticAsync(CountingSession session)
    {
        await session.RowAsync(
            "SELECT 1 FROM order_line WHERE ol_w_id = $1 AND ol_d_id = $2 AND ol_o_id = $3 AND ol_number = 1", options.Warehouses,
            TpccOptions.Districts, options.Customers);
        await session.QueryAsync("SET geo.optimistic_transactions = on");
    }
}
