using OrleansGeo.Hosting;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// The wall clock of one node jumps forward or back by milliseconds or decades: while it runs, while it is cut off, or before it starts.
/// The clocks of the other nodes must stay right, and no version may get a wrong time. <see cref="ExpiringRows"/> and
/// <see cref="PastReads"/> find what is expired or collected early.
/// </summary>
internal sealed class WrongClock : SwarmFeature
{
    // Elections move timestamps ahead by seconds, and small jumps are followed.
    private const long AheadMsMax = 60_000;
    private NodeId _node;
    private long _wrongByMs;

    public override SimRunOptions Configure(SimRunOptions options) => options.Without(FaultKind.JumpClock) with { IsBadlyTimed = true };

    public override Task RunAsync()
    {
        _node = Pick(Cluster.Network.Topology.Nodes).Id;
        return Task.WhenAll(RepeatAsync(5_000, JumpAsync), RepeatAsync(400, CheckAsync));
    }

    public override Task CheckAsync()
    {
        var limitMs = Run.Time.GetUtcNow().ToUnixTimeMilliseconds() + AheadMsMax;
        var clocks = Run.World.Observe(() => Running.Where(node => node.Id != _node)
            .Select(static node => (What: $"the clock of {node.Id}", Time: node.Clock.Peek())).ToList());
        foreach (var (what, time) in clocks.Append(("a stored version", Run.Versions.Highest)).Where(one => one.Item2.WallMillis > limitMs))
        {
            var ahead = TimeSpan.FromMilliseconds(time.WallMillis - limitMs + AheadMsMax);
            Fail($"{what} is {ahead} ahead; only the clock of {_node} was wrong");
        }

        return Task.CompletedTask;
    }

    private async Task JumpAsync()
    {
        var cut = Prng.Chance(0.4) ? Cluster.Network.Partition(WanSide.Nodes(_node), CutDirection.Both) : (int?)null;
        var sizeMs = Prng.Between(1, 1L << (int)Prng.Between(8, 40));
        SetClock(Prng.Chance(0.7) ? sizeMs : -sizeMs);
        await DelayAsync(100, 4_000);

        // Sometimes the clock stays wrong, also to the end of the run.
        if (Prng.Chance(0.8))
        {
            SetClock(0);
        }

        if (cut is { } rule)
        {
            Cluster.Network.Heal(rule);
            Run.Note($"{_node} was cut off since its clock jumped");
        }
    }

    private void SetClock(long wrongByMs)
    {
        var restarts = Prng.Chance(0.4) && Cluster.Cluster.Nodes[_node].IsRunning;
        Run.Note($"the wall clock of {_node} is wrong by {TimeSpan.FromMilliseconds(wrongByMs)}{(restarts ? ", and it restarts" : "")}");
        Cluster.JumpClock(_node, wrongByMs - _wrongByMs);
        _wrongByMs = wrongByMs;
        if (restarts)
        {
            Cluster.Crash(_node);
            Cluster.Restart(_node);
        }
    }
}
