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
