using System.Diagnostics;
using OrleansGeo.Demo;

namespace OrleansGeo.Tests.Api.Demo;

/// <summary>Kills a whole demo that keeps its data with kill -9, repeatedly and under load.</summary>
[Long]
public sealed class KillProcessTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("geo-kill-").FullName;
    private readonly int _port = DemoFixture.NextPort();

    private string Data => Path.Combine(_folder, "data");

    public void Dispose() => Directory.Delete(_folder, true);

    [Fact]
    public async Task Kill_9_under_load_loses_no_acknowledged_write()
    {
        var kills = 2 * TestSeeds.Factor;
        var prng = new Prng(TestSeeds.First);
        using var client = new DemoClient();
        var load = new KillLoad(client);

        // The first kill interrupts the creation of the cluster.
        using (var begun = DemoProcess.Start(_port, Data))
        {
            await begun.UntilAsync("a few nodes were made", () => Task.FromResult(Directory.Exists(Path.Combine(Data, "n4"))));
            await begun.KillAsync();
        }

        for (var kill = 1; kill <= kills; kill++)
        {
            using var demo = DemoProcess.Start(_port, Data);
            var ready = await CheckAsync(demo, client, load, 1 + (kill % KillLoad.Nodes));
            await load.PrepareAsync(demo);
            await load.RunAndKillAsync(demo, 200 + (int)prng.Below(1_000), prng);
            Print(
                $"kill {kill}: ready after {ready.TotalSeconds:F1} s; so far {load.Rows} rows acknowledged, "
                + $"{load.Changes} splits and leader transfers");

            // Another kill interrupts the recovery.
            using var recovering = DemoProcess.Start(_port, Data);
            await recovering.PortsTakenAsync();
            await recovering.KillAsync();
        }

        using var last = DemoProcess.Start(_port, Data);
        await CheckAsync(last, client, load, 1);
        Print($"{kills} kills under load, {load.Rows} rows acknowledged, lost: 0");
    }

    [Fact]
    public async Task Demo_rejects_data_and_ports_that_a_running_demo_uses()
    {
        using var client = new DemoClient();
        using (var first = DemoProcess.Start(_port, Data))
        {
            await first.ReadyAsync(client);
            using var sameData = DemoProcess.Start(DemoFixture.NextPort(), Data);
            Assert.Equal(2, await sameData.EndAsync());
            Assert.Contains("in use by another node", sameData.Output, StringComparison.Ordinal);
            using var samePorts = DemoProcess.Start(_port, Path.Combine(_folder, "other"));
            Assert.Equal(2, await samePorts.EndAsync());
            Assert.Contains($"Port {_port}", samePorts.Output, StringComparison.Ordinal);
            await first.KillAsync();
        }

        using var second = DemoProcess.Start(_port, Data);
        await second.ReadyAsync(client);
    }

    // Waits until the demo is ready and checks every acknowledged write. Returns the time until it was ready.
    private static async Task<TimeSpan> CheckAsync(DemoProcess demo, DemoClient client, KillLoad load, int node)
    {
        var began = Stopwatch.GetTimestamp();
        await demo.ReadyAsync(client);
        var took = Stopwatch.GetElapsedTime(began);
        if (load.Rows > 0)
        {
            var lost = await load.LostAsync(demo, node);
            Assert.True(
                lost.Count == 0, $"{lost.Count} of {load.Rows} differ from the acknowledged writes:\n{string.Join('\n', lost.Take(20))}");
        }

        return took;
    }

    // The option -diagnostics shows these messages.
    private static void Print(string text) => TestContext.Current.SendDiagnosticMessage(text);
}
