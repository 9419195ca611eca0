using System.Diagnostics;
using Orleans.Runtime;
using OrleansGeo.Demo;

namespace OrleansGeo.Tests.Orleans.Nine;

/// <summary>
/// Kills, pauses and cuts off nine silo processes and three PostgreSQL servers. No acknowledged write may be lost, histories must be
/// linearizable, and all clients that the goals cover must be served again. With -diagnostics the tests print the length of each outage.
/// </summary>
[Collection(NineSiloCluster.Name)]
[Long]
public sealed class NineSiloTests(NineSilosFixture fixture)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("kill-zone")]
    [InlineData("kill-region")]
    [InlineData("pause-zone")]
    [InlineData("pause-region")]
    public Task No_write_is_lost_and_requests_recover_after_kills_and_pauses(string plan) =>
        fixture.RunAsync(silos => RunAsync(plan, silos));

    [Theory]
    [InlineData("cut-region")]
    [InlineData("cut-region-in")]
    [InlineData("cut-region-out")]
    public Task Region_that_is_cut_off_serves_stale_reads_and_recovers_by_itself(string plan)
    {
        Assert.SkipWhen(RegionNetwork.Missing is not null, RegionNetwork.Missing ?? "");
        return fixture.RunAsync(async silos =>
        {
            await RunAsync(plan, silos);

            // Only silos of the region that was cut off may be evicted.
            var others = silos.Silos.Where(slot => slot.Settings.Region != silos.Nodes[0].Region);
            Assert.Empty(others.SelectMany(static slot => slot.Ends.Select(said => $"{slot.Settings.Name} ended: {said}")));
        });
    }

    [Fact]
    public Task Paused_leader_serves_no_stale_read_and_acknowledges_no_lost_write() => fixture.RunAsync(async silos =>
    {
        const int Naps = 4;
        const int Volley = 16;
        using var client = new DemoClient();
        var history = new HistoryLoad(client, silos, "naps");
        await history.PrepareAsync(Cancellation);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var load = history.RunAsync(ending.Token);
        for (var nap = 0; nap < Naps; nap++)
        {
            var sleeper = await silos.LeaderOfAsync(client, "naps.registers", Cancellation);
            silos.Pause(sleeper);

            // The leader receives these requests while it is paused and answers them when it continues. By then another node has led the
            // range and acknowledged writes.
            var asked = history.VolleyAsync(sleeper.Settings.Name!, Volley, Cancellation);
            var served = history.Served;
            var other = silos.Silos.First(slot => slot != sleeper);
            await other.Process!.UntilAsync(
                "the others are served",
                async () => await history.WriteOnceAsync(other.Settings.Name!, Cancellation) && history.Served > served + Volley);
            await silos.RepairAsync(Cancellation);
            await asked;
            await silos.ReadyAsync();
        }

        await ending.CancelAsync();
        await load;
        history.CheckLinearizability();
        TestContext.Current.SendDiagnosticMessage(
            $"{Naps} naps: {history.Served} requests in a linearizable history; silos that ended by themselves: {silos.Revived}");
    });

    [Fact]
    public Task Region_that_was_evicted_while_cut_off_recovers_by_itself()
    {
        Assert.SkipWhen(RegionNetwork.Missing is not null, RegionNetwork.Missing ?? "");
        return fixture.RunAsync(async silos =>
        {
            await silos.BreakAsync(new(OutageFaultKind.CutRegion, silos.Nodes[0].Region), Cancellation);
            await silos.Silos[^1].Process!.UntilAsync("the majority evicted the region", async () =>
                (await silos.MembersAsync()).Count(row => row.Status == (int)SiloStatus.Active) == 6);
            Assert.Equal(0, silos.Revived);
            var healed = Stopwatch.GetTimestamp();
            await silos.RepairAsync(Cancellation);
            await silos.Silos[^1].Process!.UntilAsync("evicted silos have restarted", () => Task.FromResult(silos.Revived == 3));
            await silos.ReadyAsync();
            TestContext.Current.SendDiagnosticMessage(
                $"evicted silos were ready again {Stopwatch.GetElapsedTime(healed).TotalSeconds:F1} s after the network was");
            Assert.Equal(["n1", "n2", "n3"], silos.Silos.Where(slot => slot.Ends.Count > 0).Select(slot => slot.Settings.Name));
        });
    }

    private static async Task RunAsync(string name, NineSilos silos)
    {
        using var client = new DemoClient();
        var history = new HistoryLoad(client, silos, name);
        await history.PrepareAsync(Cancellation);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var load = history.RunAsync(ending.Token);
        using var said = new StringWriter();
        var plan = OutagePlan.All.First(plan => plan.Name == name);
        var isGood = await new OutageScript(plan, silos, client, DemoOutput.ForWriter(said)).RunAsync(Cancellation);
        await history.ContinuesAsync();
        await ending.CancelAsync();
        await load;
        history.CheckLinearizability();
        TestContext.Current.SendDiagnosticMessage(
            $"{name}\n{said}\n{history.Served} requests in a linearizable history; silos that ended by themselves: {silos.Revived}");
        Assert.True(isGood, said.ToString());
    }
}
