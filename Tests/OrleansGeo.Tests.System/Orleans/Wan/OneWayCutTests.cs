using System.Diagnostics;
using OrleansGeo.Demo;
using OrleansGeo.Rest;
using OrleansGeo.Tests.Api.Demo;
using OrleansGeo.Tests.Orleans.Nine;

namespace OrleansGeo.Tests.Orleans.Wan;

/// <summary>Silos with a simulated WAN, which loses all messages in one direction under load.</summary>
[Long]
public sealed class OneWayCutTests
{
    private const string Rows = "/v1/databases/histories/tables/registers/rows";
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(3);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>
    /// Cuts off the home region of the table, which has the leader: either all its outgoing or all its incoming messages are lost.
    /// </summary>
    [Theory]
    [InlineData(OutageFaultKind.CutRegionOut)]
    [InlineData(OutageFaultKind.CutRegionIn)]
    public async Task Other_regions_keep_working_during_a_one_way_cut_and_all_recover(OutageFaultKind kind)
    {
        await using var host = await DemoFixture.StartAsync(null);
        using var client = new DemoClient();
        var silos = new DemoStage(host, client, DemoOutput.ForWriter(TextWriter.Null));
        var history = new HistoryLoad(client, silos, "histories");
        await history.PrepareAsync(Cancellation);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var load = history.RunAsync(ending.Token);
        var home = silos.Nodes[0].Region;
        var callers = silos.Nodes.Select(node => new Caller(client, node, home)).ToArray();
        await ServeAsync(callers, "before");
        await IsLedFromHomeAsync(callers[^1]);
        await history.ContinuesAsync();

        // A follower serves reads only up to the closed timestamp, which is behind the current time.
        var atHome = callers.Where(static caller => caller.IsAtHome).ToArray();
        foreach (var (caller, row) in atHome.SelectMany(caller => atHome.Select(row => (caller, row))))
        {
            await UntilAsync(caller, "reads a stale row", async () => (await caller.StaleAsync(row)).Status == 200);
        }

        await silos.BreakAsync(new(kind, home), Cancellation);
        await ServeAsync(callers.Except(atHome), "meanwhile");
        await history.ContinuesAsync();
        foreach (var caller in atHome)
        {
            await ReportsTheCutAsync(caller);
        }

        await silos.RepairAsync(Cancellation);
        await ServeAsync(callers, "after");
        await history.ContinuesAsync();
        await ending.CancelAsync();
        await load;
        history.CheckLinearizability();
        TestContext.Current.SendDiagnosticMessage($"{kind}: {history.Served} requests in a linearizable history");
    }

    // Writes through each node and reads the value with a strong read. Retries until both succeed.
    private static async Task ServeAsync(IEnumerable<Caller> callers, string value)
    {
        foreach (var caller in callers)
        {
            await UntilAsync(caller, $"writes '{value}'", async () => (await caller.PutAsync(value)).Status is 200 or 201);
            await UntilAsync(caller, $"reads '{value}'", async () =>
            {
                var read = await caller.GetAsync();
                if (read.Status == 200)
                {
                    Assert.Equal(value, read.Json.GetProperty("v").GetString());
                }

                return read.Status == 200;
            });
        }
    }

    // Waits until the leader is in the region that will be cut off. Requests from another region then need a round trip to it.
    private static Task<bool> IsLedFromHomeAsync(Caller far) => UntilAsync(far, "is served by the home region", async () =>
    {
        var began = Stopwatch.GetTimestamp();
        var read = await far.GetAsync();
        var took = Stopwatch.GetElapsedTime(began);
        return read.Status == 200 && far.IsServedAtHome(read) && took > TimeSpan.FromMilliseconds(64);
    });

    // Nodes of the region cannot reach a leaseholder and report that. They still serve local stale reads. When they learn that the others
    // have declared them dead, they restart, and they reject requests until the others receive their messages again.
    private static async Task ReportsTheCutAsync(Caller caller)
    {
        await UntilAsync(caller, "notices the cut", async () =>
        {
            var read = await caller.GetAsync();
            Assert.Contains(read.Status, new[] { 200, 503, 0 });
            return read.Status != 200;
        });
        Assert.Contains((await caller.PutAsync("lost")).Status, new[] { 503, 504, 0 });
        var stale = await caller.StaleAsync(caller);
        Assert.Contains(stale.Status, new[] { 200, 0 });
        if (stale.Status == 200)
        {
            Assert.Equal("before", stale.Json.GetProperty("v").GetString());
            Assert.True(caller.IsServedAtHome(stale), stale.ServedBy);
        }
    }

    private static Task<bool> UntilAsync(Caller caller, string what, Func<Task<bool>> holds) =>
        Eventually.GetAsync($"{caller.Name} {what}", holds, static isSo => isSo, _ => $"{caller.Last}");

    /// <summary>Sends requests to one node for the node's own row.</summary>
    private sealed class Caller(DemoClient client, OutageNode node, string home)
    {
        public bool IsAtHome => node.Region == home;

        public string Name => node.Name;

        /// <summary>The last response.</summary>
        public RestReply? Last { get; private set; }

        private string Row => $"{Rows}/own-{node.Name}";

        public Task<RestReply> GetAsync() => AskAsync(HttpMethod.Get, Row, null);

        public Task<RestReply> PutAsync(string value) => AskAsync(HttpMethod.Put, Row, $$"""{"v":"{{value}}"}""");

        /// <summary>Reads local data of any age.</summary>
        public Task<RestReply> StaleAsync(Caller row) =>
            AskAsync(HttpMethod.Get, row.Row, null, ("Geo-Consistency", "bounded;max-ms=3600000;local-only"));

        public bool IsServedAtHome(RestReply reply) => reply.ServedBy!.EndsWith($";region={home}", StringComparison.Ordinal);

        private async Task<RestReply> AskAsync(
            HttpMethod method, string path, string? json, params (string Name, string Value)[] headers) =>
            Last = await client.SendAsync(method, node.Address, path, json, s_timeout, Cancellation, headers);
    }
}
