namespace OrleansGeo.Simulation;

/// <summary>
/// Makes single replicas throw. Each of them has many messages to process at that moment, because its node was paused before.
/// </summary>
internal sealed class ReplicaFailures(SimRun run)
{
    /// <summary>Counts replicas that failed.</summary>
    public const string Failed = "replicas failed";

    // The restart delay doubles with each failure, and all replicas must run again before the run ends.
    private const int TimesMax = 2;
    private const long CalmMicros = 8_000_000;
    private const int AsleepMs = 60;
    private readonly Prng _prng = run.World.Prng.Fork(79);
    private readonly Dictionary<(NodeId Node, RangeId Range), int> _times = [];

    /// <summary>Runs until shortly before the workload ends.</summary>
    public async Task RunAsync()
    {
        for (var until = run.World.NowMicros + run.Options.EndMicros - CalmMicros; run.World.NowMicros < until;)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(_prng.Between(100, 2_000)), run.Time);
            var nodes = run.Cluster.Cluster.Nodes.Values.Where(node => node.Store is not null).ToArray();
            if (nodes.Length > 0)
            {
                await FailOneAsync(nodes[_prng.Below(nodes.Length)].Record.Id);
            }
        }
    }

    private async Task FailOneAsync(NodeId node)
    {
        run.Cluster.Pause(node, AsleepMs * 1_000);
        await Task.Delay(TimeSpan.FromMilliseconds(_prng.Between(1, AsleepMs - 1)), run.Time);
        RangeId[] ranges = [.. run.Cluster.Cluster.Nodes[node].Node?.ReplicasHere() ?? []];
        if (ranges.Length == 0)
        {
            return;
        }

        var range = ranges[_prng.Below(ranges.Length)];
        var times = _times.GetValueOrDefault((node, range));
        if (times < TimesMax)
        {
            _times[(node, range)] = times + 1;
            run.Cluster.FailReplica(node, range);
            run.World.Count(Failed);
        }
    }
}
