using OrleansGeo.Hosting;

namespace OrleansGeo.Simulation;

/// <summary>
/// Pauses all nodes at once for minutes up to a day. All data that is kept for a limited time expires. The network holds back the messages
/// of one node to the leaseholder until after the pause. Before the pause the leases move away, so that the sender retries elsewhere. They
/// move back before the messages arrive.
/// </summary>
internal sealed class LongSleep(SimRun run)
{
    /// <summary>Counts pauses after which delayed messages arrived.</summary>
    public const string Passed = "long sleeps";

    private static readonly RequestOptions s_options = new(TimeSpan.FromSeconds(2));
    private readonly Prng _prng = run.World.Prng.Fork(79);

    /// <summary>How long all nodes are paused in the run of a seed.</summary>
    public static long DrawMicros(ulong seed, long maxMicros)
    {
        var prng = new Prng(seed ^ 0x51EE9);
        return prng.Chance(0.3) ? maxMicros : prng.Between(7 * 60_000_000L, 90 * 60_000_000L);
    }

    /// <summary>Pauses all nodes once.</summary>
    public async Task RunAsync()
    {
        await DelayAsync(2_000, 8_000);
        var nodes = run.Cluster.Cluster.Nodes.Keys.ToArray();
        var leader = nodes[_prng.Below(nodes.Length)];
        NodeId[] others = [.. nodes.Where(node => node != leader)];
        await MoveLeasesAsync(leader, leader);
        var beganAt = run.World.NowMicros;
        var heldUntil = beganAt + run.Options.SleepMicros + (_prng.Between(5_000, 12_000) * 1_000);
        run.Cluster.Network.Clog(WanSide.Nodes(others[_prng.Below(others.Length)]), WanSide.Nodes(leader), new(heldUntil));
        await DelayAsync(100, 1_000);
        await MoveLeasesAsync(leader, others[_prng.Below(others.Length)]);

        // Callers whose requests are held back retry elsewhere and get answers.
        await DelayAsync(500, 4_000);
        var leftMicros = run.Options.SleepMicros - (run.World.NowMicros - beganAt);
        foreach (var node in nodes)
        {
            run.Cluster.Pause(node, leftMicros);
        }

        await Task.Delay(TimeSpan.FromMicroseconds(leftMicros), run.Time);
        await DelayAsync(2_000, 3_000);
        await MoveLeasesAsync(leader, leader);
        run.World.Count(Passed);
    }

    private async Task MoveLeasesAsync(NodeId through, NodeId to)
    {
        var store = run.Cluster.Cluster.Nodes[through].Store!;
        foreach (var table in run.Keys.Select(key => key.Table).Distinct())
        {
            var ranges = await store.ListRangesAsync(table, s_options, CancellationToken.None);
            foreach (var range in ranges.Value?.Items ?? [])
            {
                await store.TransferLeaderAsync(range.Id, $"{to}", s_options, CancellationToken.None);
            }
        }
    }

    private Task DelayAsync(long fromMs, long toMs) => Task.Delay(TimeSpan.FromMilliseconds(_prng.Between(fromMs, toMs)), run.Time);
}
