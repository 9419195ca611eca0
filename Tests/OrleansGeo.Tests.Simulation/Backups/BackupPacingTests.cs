using OrleansGeo.Schema.Backups;
using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Backups;

/// <summary>The speed at which a node reads for backups, in virtual time.</summary>
public sealed class BackupPacingTests
{
    [Fact]
    public void Reads_are_small_and_slow_only_while_the_node_applies_writes()
    {
        var host = new ScenarioHost(19, syncMicros: 200);
        var node = host.LeaseholderOf(ScenarioHost.Zonal);
        var throttle = OnNode(() => Task.FromResult(new ExportThrottle(host.NodeOf(node))));
        host.RunFor(2_000);
        Assert.Equal((PageSize.Small, true), NextPage());
        Wait(150);
        Assert.Equal((PageSize.Full, false), NextPage());

        for (var i = 0; i < 30; i++)
        {
            Ok(host.Write(node.Value, ScenarioHost.Zonal, "a", "x"));
        }

        Wait(150);
        Assert.Equal((PageSize.Small, true), NextPage());
        Assert.Equal((PageSize.Full, true), NextPage(isIncremental: true));

        // Two reads of storage take turns, and the first is followed by a rest of nine times its length, in whole milliseconds.
        var (bothMs, firstMs) = TwoReads();
        Assert.InRange(bothMs - firstMs - Math.Floor(9 * firstMs), 10, 15);

        // Writes that stall for a moment must not meet a backup at full speed afterwards.
        Wait(400);
        Assert.Equal((PageSize.Small, true), NextPage());
        Wait(600);
        Assert.Equal((PageSize.Full, false), NextPage());
        Assert.InRange(TwoReads().BothMs, 10, 15);

        (double BothMs, double FirstMs) TwoReads()
        {
            var (lengths, ms) = host.Measure(() =>
                OnNode(() => Task.WhenAll(throttle.TakeTurnAsync(ReadAsync), throttle.TakeTurnAsync(ReadAsync))));
            return (ms, lengths[0]);
        }

        // Other work of the node makes a read a little longer than its 10 ms.
        async Task<double> ReadAsync()
        {
            var time = host.NodeOf(node).Time;
            var began = time.GetTimestamp();
            await Task.Delay(TimeSpan.FromMilliseconds(10), time);
            return time.GetElapsedTime(began).TotalMilliseconds;
        }

        T OnNode<T>(Func<Task<T>> work) => host.World.RunTask(host.Cluster.Cluster.Nodes[node].Scheduler!, work, 1_000_000);

        (PageSize Size, bool HasWaited) NextPage(bool isIncremental = false)
        {
            var (size, ms) = host.Measure(() => OnNode(async () => await throttle.NextPageAsync(isIncremental)));
            return (size, ms >= (isIncremental ? 40 : 5));
        }

        void Wait(int ms)
        {
            for (var waited = 0; waited < ms; waited += 50)
            {
                host.RunFor(50);
                NextPage();
            }
        }
    }
}
