using OrleansGeo.Protocol;
using OrleansGeo.Ranges;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// A node is replaced: a new one joins in its zone, and it is decommissioned. At the end it must have no replica of a table.
/// </summary>
internal sealed class LeavingNode : SwarmFeature
{
    private const string Left = "nodes left";
    private const int JoinerNumber = 9;
    private const int AttemptsMax = 10;
    private NodeId _leaving;

    public override double Chance => 0.12;

    public override IEnumerable<string> Events => [Left];

    public override async Task RunAsync()
    {
        await DelayAsync(1, 8_000);
        var node = Cluster.Cluster.Nodes[Pick(Cluster.Network.Topology.Nodes).Id].Record;
        await new NodeJoiner(Run, JoinerNumber).JoinAsync(node.Region, node.Zone);

        // The request is refused while the new node is not live. A member that stays down would also keep its ranges from being merged.
        NodeInfo? leaving = null;
        for (var attempt = 0; attempt < AttemptsMax && leaving is null; attempt++)
        {
            await DelayAsync(1_000, 3_000);
            leaving = await TryAsync(
                $"{node.Name} leaves",
                (store, options) => store.ChangeNodeAsync(node.Name, NodeLifecycleAction.Leave, true, options, default));
        }

        _leaving = node.Id;
    }

    public override string? FirstUnsettled()
    {
        var view = Cluster.View;
        if (Run.Lost.Contains(_leaving) || (view.Nodes.ContainsKey(_leaving) && !view.IsLeaving(_leaving)))
        {
            return null;
        }

        if (StillNeeded(_leaving, view) is { } held)
        {
            return held;
        }

        // The operator stops the node.
        Run.Lose(_leaving);
        Run.World.Count(Left);
        return null;
    }

    /// <summary>Says that a range still needs a node; null if none does.</summary>
    public static string? StillNeeded(NodeId node, SystemView view) => view.HoldsReplicas(node) ? $"{node} still has replicas" : null;
}

/// <summary>
/// A seed node loses its disk. It restarts as a seed, which must be refused, and its silo joins as a new node. No operator acts. If the
/// seed votes again and a range loses a write, the checkers of the clients report it.
/// </summary>
internal sealed class LostDisk : SwarmFeature
{
    private const string Replaced = "disks replaced";
    private const int JoinerNumber = 9;
    private NodeId _wiped;

    public override double Chance => 0.12;

    public override IEnumerable<string> Events => [Replaced];

    // A range cannot lose a voter if churn has left it two, or if the disk of another stays full.
    public override SimRunOptions? Configure(SimRunOptions options) =>
        options.Churn || options.Features.Any(static one => one is LeavingNode or DiskFullOfOtherFiles or DiskFullOfRows) ? null : options;

    public override async Task RunAsync()
    {
        await DelayAsync(1, 8_000);
        var node = Cluster.Cluster.Nodes[Pick(Cluster.Network.Topology.Nodes).Id].Record;
        Run.Note($"{node.Id} loses its disk");
        _wiped = node.Id;
        Cluster.Crash(_wiped);
        Cluster.Cluster.LoseDisk(_wiped);
        Cluster.Restart(_wiped);
        await new NodeJoiner(Run, JoinerNumber).ReplaceAsync(node);
        Run.World.Count(Replaced);
    }

    public override Task AfterFaultsAsync()
    {
        Run.Lose(_wiped);
        return Task.CompletedTask;
    }

    public override string? FirstUnsettled() => Cluster.View is var view && view.Nodes.ContainsKey(_wiped) && !view.IsLeaving(_wiped)
        ? $"{_wiped} was not decommissioned"
        : LeavingNode.StillNeeded(_wiped, view);
}

/// <summary>Several nodes ask for the restart permit at once, as they do when they are told to stop. At most one gets it.</summary>
internal sealed class RestartPermitRaces : SwarmFeature
{
    private const string Granted = "restart permits";
    private const long PermitMs = 600_000;

    public override double Chance => 0.12;

    public override IEnumerable<string> Events => [Granted];

    public override Task RunAsync() => RepeatAsync(3_000, async () =>
    {
        if (Running is not [_, ..] running)
        {
            return;
        }

        Node[] nodes = [.. Enumerable.Range(0, 3).Select(_ => Pick(running)).Distinct()];
        var answers = Array.ConvertAll(nodes, node => Cluster.Cluster.Nodes[node.Id].Store!.ChangeRestartPermitAsync(
            node.Identity.Name, true, new(TimeSpan.FromSeconds(3)), default));

        // Task.WhenAll would continue outside the simulation.
        var holders = new List<Node>();
        foreach (var (node, answer) in nodes.Zip(answers))
        {
            if ((await answer).Value?.Id == node.Id.Value)
            {
                holders.Add(node);
            }
        }

        Run.World.Count(Granted, holders.Count);
        if (holders.Count > 1 && holders.All(StillHolds))
        {
            Fail($"{string.Join(" and ", holders.Select(static node => node.Id))} have the restart permit");
        }

        // An answer may have been lost.
        foreach (var node in nodes)
        {
            await AskAsync((store, options) => store.ChangeRestartPermitAsync(node.Identity.Name, false, options, default));
        }
    });

    // A permit ends with a restart, a decommissioning, or a jump of the clocks.
    private bool StillHolds(Node node) => Running.Contains(node) && !Cluster.View.IsLeaving(node.Id) && Cluster.ClockJumpsMs < PermitMs / 2;
}
