using OrleansGeo.Protocol;
using OrleansGeo.Schema;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Tables change between all localities. A change often begins before the previous one has ended, and some are cancelled.
/// </summary>
internal sealed class LocalityChanges : SwarmFeature
{
    private const string Changed = "localities changed";
    private int _columns;

    public override double Chance => 0.45;

    public override IEnumerable<string> Events => [Changed];

    public override SimRunOptions Configure(SimRunOptions options) => options with { ThreeRegions = true };

    public override Task RunAsync() => RepeatAsync(5_000, async () =>
    {
        var table = Pick(Run.Tables);
        var move = new TableMove(Draw(table));
        var change = $"{table.Table}: {TableLocalityChanges.Describe(move)}";
        var operation = await TryAsync(change, (store, options) => store.MoveTableAsync(table, move, options, default));
        Run.World.Count(Changed, operation is null ? 0 : 1);
        if (operation is not null && Prng.Chance(0.15))
        {
            await DelayAsync(1, 1_000);
            await TryAsync(
                "cancel", (store, options) => store.SteerOperationAsync(operation.Id, OperationCommand.Cancel, options, default));
        }
    });

    // The operator asks for nothing that would take marked rows out of their super region.
    private TableLocality Draw(TableRef table)
    {
        var homes = Run.Keys.Where(key => key.Table == table)
            .Aggregate(Run.Regions, (all, key) => Run.Domiciles.HomesOf(key.Key) is { IsEmpty: false } own ? [.. all.Intersect(own)] : all);
        var byRow = RecordOf(table).Spec.Locality as TableLocality.RegionalByRow;
        return homes.IsEmpty || Prng.Chance(byRow is null ? 0.5 : 0.1) ? byRow ?? new($"home{++_columns}")
            : homes.Length == Run.Regions.Length && Prng.Chance(0.3) ? new TableLocality.Global()
            : new TableLocality.Regional(Pick(homes));
    }
}

/// <summary>The database changes its regions, its primary region, its goal and its placement.</summary>
internal sealed class RegionChanges : SwarmFeature
{
    private const string Changed = "regions changed";

    public override double Chance => 0.2;

    public override IEnumerable<string> Events => [Changed];

    public override SimRunOptions Configure(SimRunOptions options) => options with { ThreeRegions = true };

    public override Task RunAsync() => RepeatAsync(5_000, async () =>
    {
        var region = Pick(Run.Regions);
        var change = Pick<DatabaseChange>(
        [
            new DatabaseChange.Set(PrimaryRegion: region), new DatabaseChange.Set(Survive: Pick(Enum.GetValues<SurvivalGoal>())),
            new DatabaseChange.Set(Placement: Pick(Enum.GetValues<PlacementPolicy>())), new DatabaseChange.DropRegion(region),
            new DatabaseChange.AddRegion(region),
        ]);
        if (change is DatabaseChange.DropRegion)
        {
            // A table that must survive a region needs all three.
            var goal = new TableMove(Survive: new(SurvivalGoal.Zone));
            await TryAsync("the goal becomes zone", (store, options) => store.MoveTableAsync(Run.Tables[^1], goal, options, default));
        }

        var operation = await TryAsync(
            $"{change}", (store, options) => store.ChangeDatabaseAsync(SimRun.Database, change, options, default));
        Run.World.Count(Changed, operation is null ? 0 : 1);
    });
}

/// <summary>
/// A node is replaced: a new one joins in its zone, and it is decommissioned. At the end it must have no replica of a table.
/// </summary>
internal class LeavingNode : SwarmFeature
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
        Damage(node.Id);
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

        if (view.RangesByStart.Values.FirstOrDefault(IsHeld) is { } held)
        {
            return $"{held.Id} has not left {_leaving}";
        }

        // The operator stops the node.
        Run.Lose(_leaving);
        Run.World.Count(Left);
        return null;
    }

    /// <summary>Gives the operator a reason to replace a node.</summary>
    protected virtual void Damage(NodeId node)
    {
    }

    private bool IsHeld(RangeDescriptor range) =>
        range.Id == SystemKeys.RangeId ? range.Configuration.IsVoter(_leaving) : range.Configuration.IsMember(_leaving);
}

/// <summary>
/// A seed node loses its disk, and restarts with an empty one until the operator replaces it. If the node votes again and a range loses a
/// write, the checkers of the clients report it.
/// </summary>
internal sealed class LostDisk : LeavingNode
{
    private NodeId _wiped;

    // A range cannot lose a voter if churn has left it two, or if the disk of another stays full. Two replacements would give their new
    // nodes the same name.
    public override SimRunOptions? Configure(SimRunOptions options) =>
        options.Churn || options.Features.Any(static one => one is LeavingNode or DiskFullOfOtherFiles or DiskFullOfRows) ? null : options;

    public override Task AfterFaultsAsync()
    {
        Run.Lose(_wiped);
        return Task.CompletedTask;
    }

    protected override void Damage(NodeId node)
    {
        Run.Note($"{node} loses its disk");
        _wiped = node;
        Cluster.Crash(node);
        Cluster.Cluster.LoseDisk(node);
        Cluster.Restart(node);
    }
}
