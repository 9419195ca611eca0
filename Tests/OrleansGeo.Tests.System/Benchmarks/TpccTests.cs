using System.Data;
using OrleansGeo.Benchmarks.Peers;
using OrleansGeo.Benchmarks.Peers.Clients;
using OrleansGeo.Benchmarks.Peers.Tpcc;
using OrleansGeo.Hosting;
using OrleansGeo.Tests.Engine;
using static OrleansGeo.Tests.Benchmarks.SqlListeners;

namespace OrleansGeo.Tests.Benchmarks;

/// <summary>The options, the transactions and the checks of <c>./geo bench peers --only tpcc</c>.</summary>
public sealed class TpccTests
{
    private const string Delivered = "ol_w_id = 1 AND ol_d_id = 1 AND ol_o_id = 1 AND ol_number = 1";

    // Each change, and the conditions that it violates.
    private static readonly (string Change, string Violated)[] s_differences =
    [
        ("UPDATE warehouse SET w_ytd = w_ytd + 1 WHERE w_id = 2", "1 8"),
        ("UPDATE district SET d_ytd = d_ytd + 1, d_next_o_id = 1 WHERE d_w_id = 1 AND d_id = 3", "1 2 9"),
        ("DELETE FROM new_order WHERE no_w_id = 2 AND no_d_id = 1 AND no_o_id = 28", "3 5 11"),
        ($"DELETE FROM order_line WHERE {Delivered}", "4 6"),
        ($"UPDATE order_line SET ol_delivery_d = NULL WHERE {Delivered}", "7"),
        ($"UPDATE order_line SET ol_amount = 1 WHERE {Delivered}", "10 12"),
        ("INSERT INTO history (h_w_id, h_amount) VALUES (1, 0)", "13"),
    ];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("--only tpcc", "6 5 ReadCommitted  8,64")]
    [InlineData("--only tpcc --tpcc-warehouses 2 --tpcc-percent 100 --tpcc-isolation serializable --clients 3", "2 100 Serializable  3")]
    [InlineData("--only tpcc --tpcc-demo 7501,7504,7507", "6 5 ReadCommitted 7501,7504,7507 8,64")]
    [InlineData("--only tpcc --tpcc-demo 7501", null)]
    [InlineData("--only tpcc --tpcc-demo 7501,x", null)]
    [InlineData("--only tpcc --tpcc-percent 101", null)]
    [InlineData("--only tpcc --clients 101", null)]
    [InlineData("--only tpcc,etcd", null)]
    public void Options_have_defaults_or_are_refused(string args, string? expected) => Assert.Equal(
        expected,
        PeerOptions.Parse(args.Split(' '), TextWriter.Null) is { RunsTpcc: true, Tpcc: var tpcc, Bench: var bench }
            ? $"{tpcc.Warehouses} {tpcc.Percent} {tpcc.Isolation} {string.Join(',', tpcc.DemoPorts)} {string.Join(',', bench.Clients)}"
            : null);

    [Fact]
    [Long]
    public async Task Transactions_keep_the_conditions_and_each_condition_finds_a_difference()
    {
        using var cluster = await VirtualCluster.StartAsync(VirtualCluster.OneRegion);
        var options = RequestOptions.Default;
        Assert.Null((await cluster.StoreOf(1).CreateDatabaseAsync(new("tpcc", "us-east1", ["us-east1"]), options, Cancellation)).Error);
        await using var server = await ListenAsync(cluster.StoreOf(1));
        var address = $"Host=127.0.0.1;Port={PortOf(server)};Username=bench;Database=tpcc";
        await using var session = await CountingSession.OpenAsync(address, Cancellation);
        var size = new TpccOptions(Warehouses: 2, Percent: 1);
        await new TpccLoader(session, size).LoadAsync(regions: []);
        var clients = new TpccClients(size);
        await clients.RunAsync(3, _ => address, static (done, _) => done < TpccClients.Deck.Length, Cancellation);

        var consistency = new TpccConsistency(size, clients.All);
        Assert.Equal(5, clients.All.Where(static one => one.Cost.IsCommitted).DistinctBy(static one => one.Kind).Count());
        await consistency.CheckAsync(session, "the cluster");
        foreach (var (change, violated) in s_differences)
        {
            await session.TransactAsync(IsolationLevel.Serializable, async () =>
            {
                await session.QueryAsync(change);
                Assert.Equal((change, violated), (change, string.Join(' ', await consistency.FindViolatedAsync(session))));
                return false;
            });
        }
    }

    [Theory]
    [Long]
    [InlineData("read-committed", "[1-9]", @"[1-9]\d")]
    [InlineData("optimistic", @"\d", "[12]")]
    public async Task Three_regions_report_the_round_trips_of_each_kind(string isolation, string ofAllFromAfar, string ofNewOrderFromAfar)
    {
        using var cluster = await VirtualCluster.StartAsync(WanTopology.Demo);
        await using var east = await ListenAsync(cluster.StoreOf(1));
        await using var west = await ListenAsync(cluster.StoreOf(4));
        await using var europe = await ListenAsync(cluster.StoreOf(7));
        await using var output = new StringWriter();
        var options = new TpccOptions(Warehouses: 3, Percent: 1) { DemoPorts = [PortOf(east), PortOf(west), PortOf(europe)] };
        await new TpccOnDemo(options.With("--tpcc-isolation", isolation)!, decks: 1).RunAsync(output, Cancellation);

        var table = output.ToString();
        TestContext.Current.TestOutputHelper!.WriteLine(table);
        Assert.All(Enum.GetValues<TpccKind>(), kind =>
        {
            Assert.Matches($@"\| {kind} \| home \| \d+ \| [\d.]+ \| 0 \|", table);
            Assert.Matches($@"\| {kind} \| afar \| \d+ \| [\d.]+ \| {ofAllFromAfar}", table);
        });
        Assert.Matches($@"\| NewOrder \| afar \| \d+ \| [\d.]+ \| {ofNewOrderFromAfar} \|", table);
    }
}
