using OrleansGeo.Embedded;
using OrleansGeo.Hosting;
using OrleansGeo.Protocol;

namespace OrleansGeo.Simulation;

/// <summary>
/// Changes the nodes of a cluster for hours while clients work: nodes die permanently, join, drain and leave, and whole regions fail. After
/// each change it waits, as an operator would, until every range can again survive the failures of its goal. The test is that this happens,
/// and within a time limit.
/// </summary>
internal sealed class FleetChurn(SimRun run)
{
    // The time until a node counts as dead, and some time to move replicas.
    private const long RecoveryMicrosMax = 600_000_000;
    private const int NodesMin = 11;
    private const int NodesMax = 16;
    private static readonly RequestOptions s_options = new(TimeSpan.FromSeconds(30));

    private readonly Prng _prng = run.World.Prng.Fork(79);
    private int _joined;

    private EmbeddedCluster Cluster => run.Cluster.Cluster;

    private ImmutableArray<EmbeddedNode> Running => [.. Cluster.Nodes.Values.Where(node => node.Store is not null)];

    /// <summary>Runs until the workload ends and the current change is complete.</summary>
    public async Task RunAsync()
    {
        while (!run.IsOver)
        {
            await Task.Delay(TimeSpan.FromSeconds(_prng.Between(5, 60)), run.Time);
            var node = Running[_prng.Below(Running.Length)].Record;
            switch (_prng.Below(7))
            {
                case 0 or 1 when MayRemove(node):
                    await DieAsync(node);
                    break;
                case 2 when MayRemove(node):
                    await LeaveAsync(node);
                    break;
                case 3:
                    await DrainAsync(node);
                    break;
                case 4:
                    await LoseRegionAsync(node.Region);
                    break;
                case 5 when Running.Length < NodesMax:
                    await new NodeJoiner(run, ++_joined).JoinAsync(node.Region, node.Zone);
                    break;
                default:
                    await new RangeChurn(run).ChangeOneAsync(RandomStore());
                    break;
            }

            await AwaitAsync(() => SimWatch.FirstInDanger(run.Cluster), $"after a change of {node.Id}");
        }

        // In the end every zone has a node again, so that every replica has a permitted place.
        foreach (var (region, zone) in run.Cluster.Network.Topology.Nodes.Select(node => (node.Region, node.Zone)).Distinct())
        {
            if (!Running.Any(node => node.Record.Region == region && node.Record.Zone == zone))
            {
                await new NodeJoiner(run, ++_joined).JoinAsync(region, zone);
            }
        }
    }

    // If a region had no nodes, ranges that must survive a region failure could not be placed.
    private bool MayRemove(NodeRecord node) => Running.Length > NodesMin && Running.Count(other => other.Record.Region == node.Region) > 1;

    private IGeoStore RandomStore() => Running[_prng.Below(Running.Length)].Store!;

    // The operator knows that the node will not return, and decommissions it.
    private async Task DieAsync(NodeRecord node)
    {
        run.Lose(node.Id);
        if (_prng.Chance(0.5))
        {
            await Task.Delay(TimeSpan.FromSeconds(_prng.Between(1, 120)), run.Time);
        }

        // The node still counts as live for a moment, and then it cannot be removed.
        while (!await ChangeAsync(node, NodeLifecycleAction.Leave, true))
        {
            await Task.Delay(TimeSpan.FromSeconds(5), run.Time);
        }
    }

    private async Task LeaveAsync(NodeRecord node)
    {
        if (!await ChangeAsync(node, NodeLifecycleAction.Leave, true))
        {
            return;
        }

        await AwaitAsync(
            () => Running[0].Node!.System.RangesByStart.Values.FirstOrDefault(range => range.Configuration.IsVoter(node.Id)
                    || (range.Id != SystemKeys.RangeId && range.Configuration.IsMember(node.Id))) is { } left
                ? $"{left.Id} has not left {node.Id}" : null,
            "after a node was decommissioned");
        run.Lose(node.Id);
    }

    private async Task DrainAsync(NodeRecord node)
    {
        if (await ChangeAsync(node, NodeLifecycleAction.Drain, true))
        {
            await Task.Delay(TimeSpan.FromSeconds(_prng.Between(2, 20)), run.Time);
        }

        run.Cluster.Crash(node.Id);
        await Task.Delay(TimeSpan.FromSeconds(_prng.Between(1, 30)), run.Time);
        run.Cluster.Restart(node.Id);
    }

    private async Task LoseRegionAsync(string region)
    {
        NodeId[] lost = [.. Running.Where(node => node.Record.Region == region).Select(node => node.Record.Id)];
        Array.ForEach(lost, run.Cluster.Crash);
        await Task.Delay(TimeSpan.FromSeconds(_prng.Between(5, 300)), run.Time);
        Array.ForEach(lost, run.Cluster.Restart);
    }

    // Returns false if the cluster needs the node or the node does not answer.
    private async Task<bool> ChangeAsync(NodeRecord node, NodeLifecycleAction action, bool isWanted)
    {
        for (var attempt = 0; attempt < 20; attempt++)
        {
            var answer = await RandomStore().ChangeNodeAsync(node.Name, action, isWanted, s_options, CancellationToken.None);
            if (answer.IsOk || answer.Error.Kind is GeoErrorKind.Unprocessable or GeoErrorKind.NotFound)
            {
                return answer.IsOk;
            }

            await Task.Delay(TimeSpan.FromSeconds(2), run.Time);
        }

        run.World.Fail($"the request to {action} {node.Name} was not answered");
        return false;
    }

    private async Task AwaitAsync(Func<string?> problem, string when)
    {
        var until = run.World.NowMicros + RecoveryMicrosMax;
        while (Running.Length == 0 || problem() is not null)
        {
            if (run.World.NowMicros > until)
            {
                run.World.Fail($"ten minutes {when}, the cluster has not recovered: {problem()}");
            }

            await Task.Delay(TimeSpan.FromSeconds(1), run.Time);
        }
    }
}
